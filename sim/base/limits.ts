/** The simulator's limits, each with its arithmetic. */

export const scenarioLimits = {
  /** A million simulated machines take some kB each, which a large computer has. */
  members: 1_000_000,
  classes: 64,
  regions: 100,
  racksPerRegion: 10_000,
  /** People read scenarios. Whoever needs more than a screenful of one kind should write a program. */
  faults: 100,
  workloads: 100,
  expectations: 100,
  /** 10,000 members with 100 jobs each. */
  jobs: 1_000_000,
  /** Objects of the load `writes`, which reads all of them before each write: 1,000 × 10 µs. */
  trackedObjects: 1000,
  /** Time that a run may skip: 20 years, so that the clocks' microseconds stay exact. */
  skippedUs: 20 * 365 * 86_400_000_000,
  /** Scenario files have some kB. */
  fileBytes: 1024 * 1024,
  yamlAliases: 100,
}

export const fuzzLimits = {
  /** A drawn scenario has some 20 variants that are one step smaller, and ten rounds of them are enough. */
  shrinkRuns: 200,
  /** 200 runs of a dozen members take 1.5 s each at first, and get shorter. A person waits for the result. */
  shrinkMs: 300_000,
}

export const metricLimits = {
  /** Bins of a time series. When all are used, each two become one, so 256 cover a run of any length. */
  bins: 256,
  /** Buckets of a histogram: 16 for each of 36 powers of two, from a microsecond to 19 hours within 6 %. */
  buckets: 16 * 36,
  /** Deaths that are kept for the report, 40 B each. */
  deaths: 100_000,
  /** Changes of a machine's condition for the map, 24 B each: 100,000 machines that fail and come back twice. */
  marks: 400_000,
}

export const networkLimits = {
  /** As in the agent: an end that gets no answer asks for a sign of life after 4 s, and gives up 10 s later. */
  silentCloseUs: 14_000_000,
  /** As in the agent: on an idle connection it asks after 20 s, and gives up 10 s later. */
  idleCloseUs: 30_000_000,
  /** As in the agent: the time after which an idle link closes, and the number of links that nobody wants to keep. */
  unkeptIdleUs: 60_000_000,
  onDemandLinks: 64,
  /** As in the agent: with so many connections, or handshakes that others have begun, it accepts no more. */
  connections: 200,
  pendingHandshakes: 192,
  /** As in the agent: dials that run at once, and those that run or wait. */
  parallelDials: 6,
  diallingTargets: 256,
  /** Messages that wait for one link. The agent's queue holds as many. */
  heldMessages: 2000,
  /** Bytes that wait at a machine's port: four busy links with the agent's 2 MiB each. */
  portQueueBytes: 8 * 1024 * 1024,
  /** Broadcasts that a machine offers to others: three times those of 15 s, at 5 a second in the whole cluster. */
  gossipRemembered: 256,
}

export const whatIfLimits = {
  /** A full replica can need more than 300 MiB. V8 cannot hold a text of more than 512 MiB. */
  snapshotBytes: 500 * 1024 * 1024,
  /** A file with a job or with what-ifs. An agent takes requests of the same size. */
  jobFileBytes: 1024 * 1024,
  /** Simulated time in which the cluster has to come to rest after a what-if. What takes longer is told as a risk. */
  restMs: 120_000,
  /** Slots × nodes to check whether the cluster could bear one more loss: some 10 s. */
  absorptionLooks: 20_000_000,
}

export const sizingLimits = {
  /** The largest cluster that `starling size` answers with. */
  nodes: 1000,
}

export const timelineLimits = {
  /** A browser holds the whole file. 1,000 machines with 10 jobs took 0.5 MB, and 200 with 100 jobs 0.8 MB. */
  bytes: 64 * 1024 * 1024,
  /** More than the console lists. */
  eventsPerMoment: 200,
  findings: 100,
}

export const traceLimits = {
  /** Hash names whose marks are remembered, 20 B each. A thousand cells with two names each seldom collide. */
  names: 16_384,
}
