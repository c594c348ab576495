/** The limits and the times of frameworks. Where Mesos has a default, it is the same here. */

export const frameworkLimits = {
  /** Each has a document of about 1 KiB, and every agent looks at all once a second. As many removed ones stay. */
  frameworks: 1000,
  /** A task takes four records: 10,000 × 4 are an eighth of all that a cluster may have. */
  tasksPerFramework: 10_000,
  /** Completed tasks that stay for people to look at. */
  completedPerFramework: 1000,
  /** A check that flaps adds no status while so many wait for their acknowledgement: 32 × 1 KiB fit into a record. */
  unacknowledgedPerTask: 32,
  /** One write has 256 records and 512 KiB: 6 documents of 60 KiB fit, and so do 24 deletions of 10 records. */
  changesPerWrite: 24,
  bytesPerWrite: 360 * 1024,
  /** One event has so many offers at most, and the other members follow in the next: 200 × 1 KiB. */
  offersPerEvent: 200,
  /** A framework that hoards offers gets no more of one member than these. As many rescinded ones are remembered. */
  offersPerMember: 8,
  /** The least that is offered, in millicores and MiB. */
  offeredCpuMin: 10,
  offeredMemoryMin: 32,
  /** Frameworks choose their ports among these. Other jobs get theirs from 20000 to 29999. */
  firstPort: 31_000,
  lastPort: 32_000,
  /** Updates that one look sends. The others follow with the next: 1,000 × 1 KiB are an eighth of a stream's buffer. */
  updatesPerLook: 1000,
} as const

export const frameworkTimes = {
  /** A task that its member has not admitted by then is dropped. A steward that dies is replaced within 5 s. */
  admissionMs: 10_000,
  /** One against which nothing speaks has this long, because busy agents can be slower. */
  admissionMaxMs: 30_000,
  /** An update that is not acknowledged is sent again after this time, which doubles up to the next. */
  resendMs: 10_000,
  resendMaxMs: 600_000,
  /** A member has to be down for so long before its tasks are given up, if their framework checkpoints. */
  agentTimeoutMs: 75_000,
  /** Mesos gives up the tasks of other frameworks at once. Here an agent has the time to start again. */
  agentGraceMs: 15_000,
  /** An unreachable task is gone after this time. */
  unreachableMs: 14 * 86_400_000,
  /** A new holder waits for so long at most until it has what its neighbours have. Repair takes 3 s. */
  catchUpMs: 5000,
  /** The job of a task stays for an hour after its end, with its logs. The task stays a little longer. */
  completedMs: 65 * 60_000,
  /** For so long a framework that was removed cannot come back. */
  removedMs: 86_400_000,
  /** A framework whose holder has died has at least this long to find another agent. */
  cutOffMs: 600_000,
  /** A member that has just started, stood still or met the others again decides nothing for so long. */
  doubtMs: 10_000,
  /** The end of a stream is recorded within this time: its member is found down, and a keeper waits for `doubtMs`. */
  contestMs: 20_000,
  /** Looks that are further apart show that the agent has stood still. */
  stallMs: 5000,
  /** Some frameworks reconcile at each update, so an answer at once would make a loop without a pause. */
  reconcileMs: 250,
  /** What has lost its task or its framework is looked for so often. */
  sweepMs: 60_000,
  /** Mesos takes 15 s, but one client gives its stream up after 10 s of silence. */
  heartbeatMs: 5000,
  /** Offers are made at most so often, and declined resources stay away for the next time by default. */
  allocationMs: 1000,
  refuseMs: 5000,
} as const
