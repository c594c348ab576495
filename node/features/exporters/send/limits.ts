/** Upper bounds of the outlets, each with the arithmetic behind it. */
const kib = 1024

export const outletLimits = {
  webhooks: 8,
  /** Each of them reads all logs by itself. */
  logOutlets: 4,
  /** Standard Webhooks advises 15 to 30 s. */
  answerMs: 15_000,
  /** Events that wait for one webhook: 10,000 × about 500 B = 5 MiB, in memory and on the disk. */
  events: 10_000,
  /** This outlasts a long weekend. */
  eventAgeMs: 4 * 24 * 3_600_000,
  /** The ids of delivered events, for the agents that ask later: 20,000 × 100 B = 2 MiB. */
  deliveredIds: 20_000,
  /** A reason is cut after so many characters. It is the only long field of an event. */
  reasonLength: 1000,
  /** Events in one request to another agent: 100 × 8 KiB at the very most, which is less than the limit of a body. */
  offeredEvents: 100,
  /** One request with lines. This leaves half of the 1 MiB that nginx takes by default for labels and escapes. */
  batchBytes: 512 * kib,
  /** Each line counts as this much longer than its text, so a request has 5,000 lines at most. */
  lineOverheadBytes: 100,
  /** Four requests a second are 2 MiB or 20,000 lines. A task that writes more must not keep its agent busy. */
  batchPauseMs: 250,
  /** A longer line is cut. Loki takes 256 KiB, and rsyslog takes frames of 200,000 bytes. */
  lineBytes: 64 * kib,
  /** Tasks that are read at the same time. While the receiver is away each holds some lines: 1,000 × 64 KiB. */
  followedTasks: 1000,
  /** Submits that are followed at the same time, and their instances: 256 × 100 × 300 B = 7 MiB. */
  openTraces: 256,
  tracedInstances: 100,
  /** The trace of a job that does not run by then ends with an error. */
  traceMs: 3_600_000,
  /** Spans that wait for the receiver: 10,000 × 500 B = 5 MiB. A request has 1,000 of them. */
  spans: 10_000,
  spansPerRequest: 1000,
} as const
