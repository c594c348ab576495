/** The limits of the ingress. Those of numbers hold in each of its processes. */
export const ingressLimits = {
  /** At each address for HTTP. With one to an instance for each, two addresses take 40,000 of 65,536 files. */
  connections: 10_000,
  /** Requests and WebSockets that are under way. Each holds at most 64 KiB for a retry and as much in buffers. */
  requests: 10_000,
  /** So one service that hangs leaves room for the others. */
  requestsPerRule: 5000,
  /** At once in one connection of HTTP/2. */
  streams: 128,
  headerBytes: 32 * 1024,
  /** In HTTP/2 each cookie is a field, and counts 32 bytes more than its length. So `headerBytes` is reached first. */
  headerFields: 1024,
  /** For the handshake of TLS, and for the head of a request. */
  headMs: 15_000,
  /** It is longer than the 60 s of most load balancers, so that those close a connection first. */
  keepAliveMs: 75_000,
  /** An answer that has begun, or a WebSocket, ends after so much silence, unless its route has a longer `timeout`. */
  idleMs: 600_000,
  /** How often an idempotent request is sent again after an instance has taken it and hung up. */
  retries: 2,
  /** A longer body is not kept, so its request is not sent again. */
  replayBytes: 64 * 1024,
  /** How long a request waits for one of its instances to take a connection. */
  patienceMs: 10_000,
} as const
