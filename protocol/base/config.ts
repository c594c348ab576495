/**
 * Every setting of the protocol, with its unit and its reason; the defaults are below. All members of a cluster
 * should have the same values. Nothing breaks at once if they do not, since each member only times its own acts.
 */
export interface Config {
  /** The next member on the probe rings is probed once in each interval. */
  probeIntervalMs: number
  /** A direct probe that is not answered by then has failed. Shorter than `probeIntervalMs`. */
  probeTimeoutMs: number
  /** From the failure of a probe to the death, if enough other observers confirm it (Lifeguard's Min). */
  suspicionMinMs: number
  /** From the failure of a probe to the death, if nobody confirms it (Lifeguard's Max). */
  suspicionMaxMs: number
  /**
   * A member that says nothing, while its machine still takes connections for it, is busy and is not suspected before
   * this: event loops were seen blocked for 1 to 3 s. Each later answer of its port delays its death by as much.
   */
  busyMs: number
  /** A busy member is declared down after this at the latest, counted from the failed probe. */
  busyMaxMs: number
  /** A member in another site is not declared down before this, unless a node of its own site misses it too. */
  sitePatienceMs: number
  /** The number of probe rings is ⌈log2 N⌉ of N members, within these bounds. */
  ringsMin: number
  ringsMax: number
  /** Up to this many members, everyone keeps a link to everyone. */
  fullMeshMax: number
  /** The member table drops members that are down or have left after this. Missing nodes are still sought. */
  memberRetentionMs: number
  /** Somebody greets each member that is down about twice in this time, in case a partition has healed. */
  lostGreetingIntervalMs: number
  /**
   * A member broadcasts one batch of records in each interval, the first at once. In a cluster of fewer than 30 members
   * the interval is shorter in proportion.
   */
  gossipIntervalMs: number
  /**
   * A record that is about to change again may wait this long: when a task starts, for what usually follows, that it
   * runs.
   */
  gossipGatherMs: number
  /** A neighbour with another root hash is compared with after this at the latest. */
  antiEntropyIntervalMs: number
  /** A different root hash is ignored for this long, because new records may still be under way. */
  antiEntropySettleMs: number
  /** A question of anti-entropy that is not answered by then is asked again, twice at most. */
  antiEntropyTimeoutMs: number
  /**
   * Records with stamps further ahead of the cluster's time are refused. A clock that is off by half of this is
   * wrong.
   */
  maxClockDriftMs: number
  /** Each agent remembers deletions for at least this long, while it is up. See replication/tombstones.ts. */
  tombstoneTtlMs: number
  /** A write that does not have enough copies by then is reported as such. */
  writeTimeoutMs: number
  /** If a member does not answer by then, another one is asked for a copy. */
  writeRetryMs: number
  /** After a write to the disk has failed, the next one is tried then. */
  storageRetryMs: number
  /**
   * How many members are candidates for a slot at first, and how many if none of those has room. After that, all are.
   */
  candidates: number
  candidatesSpilled: number
  /**
   * A member that does not answer a placement request by then is passed over; one that is found dead, at once. This
   * is longer than most stalls, because a slot for which two members are asked runs twice for a while: a busy member
   * is suspected after probeTimeoutMs + busyMs = 3500.
   */
  placementTimeoutMs: number
  /** Slots that fit nowhere are tried again after this at the latest. */
  waitingRetryMs: number
  /**
   * Among up to thirty members, each tells what it has free at least this often. Among more, it does so more rarely.
   */
  availabilityIntervalMs: number
  /** What a member has just learned of a job may be only half of the news, so it decides this much later. */
  placementSettleMs: number
  /**
   * A job that was submitted just after a member came waits for this long after that, because a join reaches everyone
   * in 250 ms.
   */
  placementFormingMs: number
  /** After our start, a member with allocations that nobody has heard of counts as down after this. */
  unknownMemberMs: number
  /** The slots of a dead member are placed again this much after it is down. */
  lostGraceMs: number
  /**
   * A batch that may not be repeated has failed when its member was gone for this long. Nothing is won by being
   * quick, and an agent that is started again while its tasks still run is back in 5 s.
   */
  lostForGoodMs: number
  /**
   * A member that reaches too few others waits this long before it does what cannot be undone
   * (placement/state/isolation.ts). A switch that has lost its power with the machines is back within minutes.
   */
  isolatedWaitMs: number
  /** Ended allocations are shown for this long, up to `endedPerJob` of each job. */
  endedRetentionMs: number
  /** An allocation whose job nobody knows is stopped after this. Its node may have been away for long. */
  unknownJobGraceMs: number
  /** An agent that left its tasks running has this long to come back before its slots are placed again. */
  awayMs: number
  /**
   * The services of a node that leaves go on for this long at most while others take them over. A process is up in
   * less than a second, and service managers wait for 10 to 90 s before they kill.
   */
  handoverMs: number
  /**
   * A strict slot may run for this long after more than half of the members have last answered its host. Its guard ends
   * it after twice that time, and others may start it after three times (placement/strict/).
   */
  leaseMs: number
  /**
   * A mass stop stops this many instances every 250 ms. Each stop has two records of 0.2 ms, so by default the waves
   * take 40 % of a core.
   */
  stopWaveInstances: number
}

const hourMs = 3_600_000

export const defaultConfig: Config = {
  probeIntervalMs: 1000,
  probeTimeoutMs: 500,
  suspicionMinMs: 1000,
  suspicionMaxMs: 10_000,
  busyMs: 3000,
  busyMaxMs: 30_000,
  sitePatienceMs: 15_000,
  ringsMin: 3,
  ringsMax: 10,
  fullMeshMax: 20,
  memberRetentionMs: 24 * hourMs,
  lostGreetingIntervalMs: 3000,
  gossipIntervalMs: 100,
  gossipGatherMs: 300,
  antiEntropyIntervalMs: 10_000,
  antiEntropySettleMs: 1500,
  antiEntropyTimeoutMs: 1000,
  maxClockDriftMs: 60_000,
  tombstoneTtlMs: 24 * hourMs,
  writeTimeoutMs: 2000,
  writeRetryMs: 400,
  storageRetryMs: 1000,
  candidates: 16,
  candidatesSpilled: 128,
  placementTimeoutMs: 5000,
  waitingRetryMs: 5000,
  availabilityIntervalMs: 30_000,
  placementSettleMs: 1500,
  placementFormingMs: 300,
  unknownMemberMs: 5000,
  lostGraceMs: 0,
  lostForGoodMs: 15_000,
  isolatedWaitMs: 180_000,
  endedRetentionMs: hourMs,
  unknownJobGraceMs: 60_000,
  awayMs: 60_000,
  handoverMs: 4000,
  leaseMs: 15_000,
  stopWaveInstances: 250,
}

/** Gossip brings every record to everybody within this time. */
export const newsMs = 2000

/** Two nodes may never have the same records, for example under constant writes. A node waits this long for that. */
export const agreementMs = 60_000

/** From this size on, a busy cluster saves messages at the cost of some delay. Smaller ones have few enough. */
export const largeClusterMembers = 50
