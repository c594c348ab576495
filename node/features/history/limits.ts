/** The limits of the event history. */
export const historyLimits = {
  keptMs: 7 * 24 * 3_600_000,
  /** Each of the four tiers has this much disk, so that no tier can push out another. */
  tierBytes: 8 * 2 ** 20,
  /** What may wait in memory for the disk, in each tier. */
  pendingBytes: 2 ** 20,
  /** Nothing is written while less than this is free. */
  freeBytes: 16 * 2 ** 20,
  eventBytes: 8192,
  reasonLength: 512,
  answerEvents: 1024,
  concurrentReads: 16,
  /** These nodes store the events that only one agent sees. */
  archives: 3,
  peersAsked: 8,
  /** Events that wait for the archive nodes, and how many go in one request. */
  outboxEvents: 1000,
  batchEvents: 100,
  spans: 256,
  lines: 20,
  lineLength: 300,
  linesBytes: 3072,
} as const
