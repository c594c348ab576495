/**
 * Upper bounds of the agent, each with the arithmetic behind it. Those that all members must agree on are in
 * protocol/base/limits.ts.
 */
const kib = 1024
const mib = 1024 * kib

export const agentLimits = {
  /** Events that wait for the core. When there are more, messages are dropped and local requests refused. */
  queuedEvents: 20_000,
  /**
   * What may wait of one sender, for which all gossip counts, and of all together, by `weightOf`. A member has two
   * comparisons, two rounds of copies and 256 placements under way: 4 × 1 MiB + 256 × 16 KiB = 8 MiB, doubled.
   */
  queuedWeightOfOne: 16 * mib,
  queuedWeight: 48 * mib,
  /** Beyond this weight of all that comes, garbage is collected sooner. An idle agent gets some KiB a second. */
  calmWeight: { perSecond: 2 * mib, burst: 8 * mib },
  /** Records that the core has crashed over and that are remembered: 256 × 400 B in a file. */
  suspects: 256,
  /** Decoded public keys that are kept for verifying records: 4,096 × about 1 KiB, outside the heap. */
  publicKeys: 4096,
  /** Steps kept in memory for a crash: the last minutes of a quiet cluster, or seconds of a busy one. */
  recordedSteps: 2048,
  recordedBytes: 16 * mib,
  /** Journal entries kept with them until the first step is forgotten: 10,000 × 1 KiB. */
  recordedJournal: 10_000,
} as const

export const networkLimits = {
  /** 2 × 10 kept links, 64 on demand, as many opened by others, all doubled: 200 × about 150 KiB = 30 MiB. */
  connections: 200,
  /** One, a second if both sides dial at once, and two more while dead ones have not been noticed yet. */
  connectionsPerMember: 4,
  /** Links that were opened to send something and are not kept: 64 × 150 KiB = 10 MiB. The least used is closed. */
  onDemandLinks: 64,
  /**
   * Members that are being dialled or backed off from: kept links, and all candidates of a placement that was
   * declined.
   */
  diallingTargets: 256,
  /** Twenty agents that start on one machine make some 200 handshakes of 20 ms of CPU. More at once would time out. */
  parallelDials: 6,
  /** More than the 32 a second × 5 s that one address may begin, so that no address can take all the places. */
  pendingHandshakes: 192,
  handshakesPerSecondAndAddress: 32,
  /** What waits for one member while its link opens or is slow: four of the largest messages, or 2,000 of 1 KiB. */
  sendQueueMessages: 2000,
  sendQueueBytes: 2 * mib,
  /** What a stream holds for a slow reader. Its flow-control window is half of this. */
  streamBufferBytes: 2 * mib,
  /** HTTP requests that are under way on one link. */
  httpStreamsPerLink: 64,
  /** So many members store what another one provides. */
  dhtCopies: 8,
  /** Lookups in the DHT, and announcements to it, that run at the same time. Each asks about `dhtCopies` members. */
  dhtQueries: 8,
  dhtProvides: 2,
} as const

/** Circuits, by which agents reach a node that they cannot dial. */
export const relayLimits = {
  /** So many relays are kept by a node that cannot be dialled. */
  relays: 2,
  /** So many are measured to choose one. */
  candidates: 4,
  /** Nodes that one relay serves. Each takes one of its `networkLimits.connections`. */
  reservations: 128,
  /** Circuits through one relay: 20 kept links for each of its nodes. */
  circuits: 2560,
  /** Circuits of one member through one relay: 20 kept links, 64 on demand, and some that are being replaced. */
  circuitsPerLink: 128,
  /** What a relay holds for a slow end of a circuit: the windows of 32 streams. Beyond that it closes the circuit. */
  circuitBufferBytes: 32 * mib,
  /** Circuits that an agent opens at the same time. As with TCP, more handshakes at once would time out. */
  dials: 6,
  /** Open questions on one link, such as whether a relay is connected to a silent node. */
  questions: 32,
} as const

/** What one member may use of this agent. docs/security/threat-model.md says what happens beyond it. */
export const peerLimits = {
  /**
   * Direct messages. A steward places 800 slots a second, with a request and an answer each. The burst is twice what
   * a sender queues for one member.
   */
  messages: { perSecond: 4000, burst: 4000 },
  /** A replica takes in 10,000 records of 1 KiB a second, if it does nothing but check their signatures. */
  bytes: { perSecond: 10 * mib, burst: 16 * mib },
  /**
   * Frames of gossip, and the broadcasts in them. A broadcast costs each member 1.6 ms, so one core passes on 600 a
   * second, which are 1,200 items.
   */
  gossipItems: { perSecond: 1200, burst: 2400 },
  /**
   * An author sends 128 KiB in 100 ms at most, and less when others broadcast. Gossipsub keeps each frame for 15 s:
   * 8 + 15 × 2 = 38 MiB.
   */
  gossipBytes: { perSecond: 2 * mib, burst: 8 * mib },
  /** Each request has a stream of its own, of which 700 a second can be opened. The burst is 1,000 services × 4. */
  dhtRequests: { perSecond: 1000, burst: 4000 },
  /** A request has a key and the addresses of its sender: 64 × 300 B = 19 KiB. */
  dhtStreamBytes: 64 * kib,
  /** A member provides 1,000 services, which may all be replaced thrice before they expire. 50,000 × 400 B = 20 MB. */
  dhtEntries: { each: 4000, all: 50_000 },
  /** The record of a node has 64 addresses at most. */
  dhtAddresses: { each: 64, all: 50_000 },
  /** Streams to the API. A member uses one link for them, or two while one replaces the other. */
  httpStreams: 2 * networkLimits.httpStreamsPerLink,
  /**
   * A message that cannot be decoded costs a point, and one more for each 4 KiB. A member with a bug in one kind of
   * message stays far below 100 a second. It takes 16 of the largest at once to be shut out.
   */
  penalties: { perSecond: 100, burst: 2000 },
  bytesPerPenalty: 4 * kib,
  shutOutMs: 30_000,
  /** Members whose use is remembered: five times as many as can be connected, of 400 B each. */
  remembered: 1000,
} as const

export const metricLimits = {
  /**
   * Jobs and running tasks that one agent tells Prometheus of, and tasks that it has counters for: 2,000 × 7 + 1,000 +
   * 2,000 × 2 = 19,000 series, which are 1.9 MB. Each job is told by one agent, so 10,000 jobs have
   * 70,000 series, however many agents there are.
   */
  jobs: 2000,
  tasks: 1000,
  /** Those that run, and as many that have ended: 2,000 × 300 B = 0.6 MiB. Who has been gone for longest goes first. */
  taskTotals: 2000,
  /** Nodes that are down. All agents tell of them: 20 × 1,000 agents = 20,000 series, in the worst moment. */
  nodesDown: 20,
} as const

export const usageLimits = {
  /** Sampling takes about 0.2 ms for each task: 100 tasks × 0.2 ms / 30 s = 0.07 % of a core. */
  intervalMs: 30_000,
  /** 2,880 of a day × 100 tasks × 16 B = 4.4 MiB. With more tasks the history is shorter: 2.4 hours for 1,000. */
  samples: 288_000,
  /** Tasks whose names are kept, running or not: 1,000 × 250 B = 0.25 MiB. */
  tasks: 1000,
  /** Steps in which a node tells what it has used: a day in steps of 5 minutes, in 18 kB. */
  steps: 288,
  /** Nodes that one agent asks what their tasks use, and how many at a time. Each answers within some milliseconds. */
  nodesAsked: 100,
  nodesAskedAtOnce: 16,
} as const

export const httpLimits = {
  /** A secret may be as long as any other value of `env`. A private key with its certificates has about 8 KiB. */
  secretBytes: 16 * kib,
  /** The largest request body: a job of 64 KiB, written as YAML with room to spare. */
  bodyBytes: mib,
  /** How much of a body that is too large is still read, so that its sender gets to see the refusal. */
  discardBytes: 32 * mib,
  headerBytes: 16 * kib,
  /** YAML takes about a hundred times as long to parse as JSON, which may use all of `bodyBytes`. */
  yamlBytes: 128 * kib,
  /**
   * Each word, sign, blank and line break in the YAML of a request takes up to 3 µs, and a job that is refused is
   * parsed twice: 2 × 12,000 × 3 µs = 72 ms. A line has about nine, so this is 1,300 lines. A text counts as one word.
   */
  yamlTokens: 12_000,
  /** The parser searches all anchors and aliases for each alias: 256 × 3,000 steps at most. */
  yamlAliasesWritten: 256,
  /** Values that aliases may expand to. A template needs a few, a YAML bomb thousands. */
  yamlAliases: 100,
  /** Clients' connections: 1,024 × about 40 KiB of buffers and parsers = 40 MiB. */
  connections: 1024,
  /** So many more are accepted, to be answered with 503 and closed. */
  refusedConnections: 2048,
  /** Connections of other agents, which ask for logs and statistics: 256 × 64 KiB = 16 MiB. */
  peerStreams: 256,
  /**
   * Commands that people talk with on this node: 32 × (a message, and 64 KiB for each way of a pipe) = 36 MiB. A
   * client that sends more than the command reads has to wait.
   */
  execSessions: 32,
  /**
   * Connections of `starling forward` to tasks of this node. Each holds one message at most: 48 × 1 MiB. If all come
   * through one other agent, 16 of the 64 streams of that link are left for other requests.
   */
  forwardedConnections: 48,
  webSocketMessageBytes: mib,
  /**
   * Copies from and to tasks of this node. Each has a process of its own: 8 × 75 MiB = 600 MiB, for as long as eight
   * people copy at the same time. What passes through an agent takes 64 KiB for each connection.
   */
  copies: 8,
  /** Items of a page, by default and at most: 10,000 jobs of 2 KiB are 20 MiB of JSON. */
  pageItems: 1000,
  pageItemsMax: 10_000,
  /** Events kept for clients that reconnect: 1,024 × 400 B. */
  eventsKept: 1024,
  /** Clients that follow the events, and what may wait for one besides a replay: 128 × 256 KiB = 32 MiB. */
  eventClients: 128,
  eventClientBytes: 256 * kib,
  /** Requests for logs at the same time. One that follows 50 instances takes 2 MiB: 64 × 2 MiB = 128 MiB. */
  logReaders: 64,
} as const

/** The rates hold for each access token and each task at one agent. The cluster's own token has none. */
export const accessLimits = {
  /** kubectl and helm begin with some hundred requests, and a Prometheus asks 1,000 nodes in 15 s: 67 a second. */
  requests: { perSecond: 200, burst: 2000 },
  /** Writes, shells and copies. Each is an entry of the audit log. The burst is a large chart, or `stop` of a folder. */
  auditedRequests: { perSecond: 20, burst: 1000 },
  /** Requests of one access token that are under way: an eighth of all connections. */
  openRequests: 128,
  /** Wrong tokens from one address. */
  guesses: { perSecond: 1, burst: 20 },
  /** Those of all addresses together that get an entry: 8,640 a day. */
  auditedGuesses: { perSecond: 0.1, burst: 60 },
  /** Steps of logins from one address. Each is a request to the provider, and a command line asks every 5 s. */
  logins: { perSecond: 2, burst: 60 },
  /** Tokens of one person that have not ended. Each tab of the console has its own. */
  loginsPerPerson: 50,
  /** Addresses and tokens of which each of these rates knows: 10,000 × 200 B = 2 MiB. */
  clientsRemembered: 10_000,
  /** There are two files. So the last 16 MiB / 200 B = 80,000 entries are kept at least, or 8,000 of the longest. */
  auditFileBytes: 16 * mib,
} as const

/** The limits of the simulator, which predicts for one client at a time. */
export const whatIfLimits = {
  /** The loss of one of 1,000 nodes with 10,000 instances takes 14 s of one core, and others may use that, too. */
  timeMs: 120_000,
  /** The same takes 550 MiB. */
  heapMib: 2048,
} as const

export const artifactLimits = {
  /** The largest file that a job can name: a disk image or a model. */
  fileBytes: 64 * 1024 * mib,
  /** Nodes that have a file, as long as a job names it. */
  copies: 3,
  /** Files that no job names may take a tenth of the disk, and go when less than 4 × 1 GiB is free. */
  cacheShare: 0.1,
  freeFactor: 4,
  /** Files that come at the same time, each with 256 KiB of buffers. Others wait. */
  arrivals: 16,
  /** Nodes that get one file from this one at the same time: 9 levels of these are 1,022 nodes. */
  readersPerFile: 2,
  /** Members that are asked whether they reach the source of a file. */
  gatewaysAsked: 64,
} as const
