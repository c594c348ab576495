/** Counts what the network has sent, received and refused, for the metrics. */
export type DropReason =
  /** The member reads more slowly than we send. */
  | 'queue-full'
  /** No address of the member is known, or none answers. */
  | 'unreachable'
  | 'too-large'
  | 'malformed'
  /** The other side has another cluster key or none, speaks another protocol, or did not answer in time. */
  | 'handshake-refused'
  /** Too many handshakes or connections at the same time. */
  | 'connection-limit'
  /** A stream on a connection that has not proven to be a member's. */
  | 'not-linked'
  /** A connection whose other end did not answer a ping. */
  | 'silent'
  | 'publish-failed'
  /** A link had no gossip stream, and gets a new one. */
  | 'gossip-lost'
  /** Too many queries or services for the DHT. */
  | 'dht-busy'
  | 'dht-failed'
  /** A member has sent more than its allowance, and is not read for a moment. Nothing is lost. */
  | 'slowed'
  /** Gossip or a request to the DHT beyond the allowance of its sender. */
  | 'over-allowance'
  /** A member has too many streams to the API. */
  | 'stream-limit'
  /** A request to the DHT that no agent makes. */
  | 'dht-refused'
  /** A member has stored too many entries or addresses in the DHT. */
  | 'dht-full'
  /** A member has used up its score, and is refused for a while. */
  | 'shut-out'
  /** A reservation, a circuit or its buffer beyond the limits of this relay. */
  | 'relay-full'

export type NetworkCounters = ReturnType<Counters['snapshot']>

export class Counters {
  sent = 0
  received = 0
  bytesSent = 0
  bytesReceived = 0
  published = 0
  /** How many copies of them were sent to neighbours. */
  publishedCopies = 0
  gossipReceived = 0
  readonly #dropped = new Map<DropReason, number>()

  drop(reason: DropReason, count = 1): void {
    if (count > 0) this.#dropped.set(reason, (this.#dropped.get(reason) ?? 0) + count)
  }

  snapshot(links: number) {
    return {
      links,
      sent: this.sent,
      received: this.received,
      bytesSent: this.bytesSent,
      bytesReceived: this.bytesReceived,
      published: this.published,
      publishedCopies: this.publishedCopies,
      gossipReceived: this.gossipReceived,
      dropped: Object.fromEntries(this.#dropped),
    }
  }
}
