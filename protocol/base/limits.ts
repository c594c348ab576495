/**
 * Every upper bound of the protocol, with the arithmetic behind it. What is over a limit is refused with a reason, or
 * dropped and counted, and never queued without end. The agent's own bounds are in node/base/limits.ts.
 */
const kib = 1024
const mib = 1024 * kib

export const limits = {
  // Names.

  /** A PeerId of an Ed25519 key has 52 characters. One of an RSA key, which we refuse, has up to 59. */
  memberIdLength: 64,
  jobIdLength: 128,
  /** `<job>.<slot>.<8 hex>`: 128 + 1 + 6 + 1 + 8. */
  allocationIdLength: 144,
  /** The longest is an allocation's: 6 for `alloc` and its slash, 64 for the member, 1 + 144 for the id, rounded up. */
  keyLength: 256,

  // Records.

  /** 10,000 jobs × 3 keys + 100,000 allocations, doubled: about 300 MB at 1 KiB each. */
  records: 300_000,
  /**
   * For snapshots, backups and other lists of a whole replica. `records` only stops new writes, so a replica can have
   * more. No heap holds this many.
   */
  listedRecords: 100_000_000,
  /** What these may take of the memory, by `weightOf`: 300,000 × 3.5 KiB. The heap of Node.js ends at 2 or 4 GiB. */
  replicaWeight: 1024 * mib,
  /**
   * What the records of one author may take, with their indexes. An idle agent has 115 MiB and a flood leaves 75 MiB of
   * garbage, so one member cannot take an agent past 300. This holds some 55,000 variables or deletions.
   */
  shareWeight: 96 * mib,
  /**
   * What the records of one author may take if this version cannot read them. All authors together have twice as much.
   * That is 10,000 jobs of 3 KiB that a later version writes while this node waits for its upgrade.
   */
  unreadableWeight: 32 * mib,
  /** A crash while more keys than these were worked on says too little about each of them. */
  suspectsPerCrash: 4,
  /** A job of 64 tasks at 1 KiB each. */
  recordBodyBytes: 64 * kib,
  /** The body, and below 1 KiB for all else: key 256, two dots 2 × 80, stamp 9, signature 64, names of the fields. */
  recordBytes: 65 * kib,
  /** Lists and maps inside each other. A job is six deep, and a message with its records ten. */
  valueDepth: 64,
  /**
   * A record or message has so many bytes for each list or map in it, and thrice that for a byte string. The densest
   * part of a job, its ports, has 8. An empty map takes 1 B on the wire and 64 B in memory.
   */
  bytesPerObject: 4,
  /** A secret of 16 KiB, with a nonce of 12 B and a tag of 16 B, in base64url: 4 / 3 × (16 KiB + 28), rounded up. */
  sealedLength: 22 * kib,
  /** Characters of a variable. They take up to 3 B each, so 48 of the 64 KiB of a record. */
  variableLength: 16 * kib,
  /** Variables and secrets in the files of a job: 64 KiB of text have no more than 3,000 of 20 characters. */
  settingsPerJob: 4096,
  /** Variables that are set by one request: 256 records of 1 KiB are one message. */
  variablesPerChange: 256,
  /** Characters of a door's document, one byte each, with 4 KiB left for the rest of the record. */
  documentLength: 60 * kib,
  /** Each use of a join token is a record, and the list of tokens names them all: 1,000 × 70 B for one token. */
  joinTokenUses: 1000,
  /** Join tokens count for a day after their end, too: 1,024 × 400 B = 400 KiB. */
  joinTokens: 1024,
  /** Beyond so many certificates, each admission withdraws two of machines that are gone: 16,384 × 300 B = 5 MB. */
  certificates: 16_384,
  /**
   * A rotation names so many revoked members: 256 × 220 B of 64 KiB. One that drops out has neither the key nor a
   * certificate.
   */
  revokedMembers: 256,
  /** Access tokens count for a day after their end, too: 4,096 × 400 B = 1.6 MiB. */
  accessTokens: 4096,
  /** So the admin of one folder cannot use them all up. */
  tokensPerToken: 256,
  /** The grant of a token has to fit into a header: 32 × 128 B = 4 KiB. */
  foldersPerToken: 32,
  /** A key has 256 characters, of which 9 say that it is that of a document. */
  documentNameLength: 247,
  /** The value of a shared key, and seven that it replaced or won against. */
  versionsPerKey: 8,
  /** Keys on a member's list of what it keeps: 8,192 × 5 B = 40 KiB. A member that runs more forgets nothing. */
  keptKeys: 8192,
  /** A member with more allocations writes the further ones as global records: 1,024 × 19 B = 19 KiB of its list. */
  shardedKeys: 1024,
  /** Lists that all members together write for their sharded records. Each member applies all of them. */
  listsPerSecond: 25,
  /** Of all members together. A report costs each of them 3.1 ms as a broadcast, and 0.1 ms as a part of one. */
  capacityReportsPerSecond: { direct: 50, aggregated: 250 },
  /** Unanswered placements of a steward with shards. More would queue until forwarded requests time out and dial. */
  shardedPlacements: 8,
  shardHolders: 9,
  /** Holders in different failure domains are sought among so many members of the ring. */
  holderCandidates: 32,
  /** A batch of sharded records. It fits into a forwarded message. */
  shardBatchBytes: 32 * kib,
  /** A steward of so many shards takes no subscription to another job. */
  trackedShards: 100_000,
  jobsPerShardMessage: 64,
  /** Batches of one member that wait for an acknowledgement. This also paces the records of a mass stop. */
  shardBatchesInFlight: 16,
  /** Tombstones that are looked at in one step. The next step follows at once. */
  tombstonesPerStep: 256,
  /** Beyond so many tombstones, expired ones go even if the causal context has a gap: 16,384 × 1.7 KiB = 27 MiB. */
  tombstonesHeld: 16_384,
  /**
   * Ranges of the causal context. Each held record can split one, and each start of an agent that then writes adds one.
   * They take 4 to 20 B on disk and 100 B in memory, so 40 MB at most. Beyond this the oldest are dropped.
   */
  contextRanges: 400_000,
  /** Deleted jobs that a returning node remembers, so that it stops their instances at once: 16,384 × 100 B. */
  droppedJobs: 16_384,
  /** 4,096 × 32 B = 128 KiB. */
  rangesPerMessage: 4096,
  /** Peers that a restarted node asks whether its disk is old, and the downtimes that it names. */
  diskChecks: 16,
  downtimes: 8,
  /** Members whose last start a node remembers for that check. */
  startsRemembered: 64,

  // Messages.

  /** The largest is an answer of anti-entropy, with up to 256 records of 1 KiB. */
  messageBytes: 512 * kib,
  /** 100 records of 1 KiB, which take 0.8 ms on a link that does 130 MB/s. */
  broadcastBytes: 128 * kib,
  /** `broadcastBytes` of records of at least 512 B. */
  recordsPerBroadcast: 256,
  /** One step checks 256 signatures × 0.1 ms = 26 ms, in which no probe is answered. */
  recordsPerMessage: 256,
  /** New records of this member that wait for a broadcast: 4,096 × 1 KiB. Anti-entropy brings the others. */
  gossipQueueRecords: 4096,
  /** Batches of a member that an aggregator has not broadcast yet: one in each 100 ms, for 1.5 s. */
  batchesAtAggregators: 16,
  /** Members that send their batches to one aggregator, on average. Each takes one of its 200 connections. */
  writersPerAggregator: 96,
  /** A root is also an aggregator: 96 writers, 32 aggregators, 20 neighbours and room for other links, of 200. */
  aggregatorsPerRoot: 32,

  // Writes.

  /** Writes of clients that wait for the disk or for copies: 4,096 in 2 s. More are refused with 503. */
  pendingWrites: 4096,
  /** Conditional writes and quorum requests that one node has in progress. */
  guardedWrites: 1024,
  /** Claims that one arbiter queues. */
  lockClaims: 8192,
  /** One step decides them, in about 20 ms. */
  writesPerRound: 64,
  /** Conditional writes whose arbiters have not answered yet. Further ones are queued. */
  unansweredLocks: 256,
  messagesPerWriteBatch: 256,
  /** Scopes for which one voter keeps a promise. It keeps each for ten seconds. */
  quorumScopes: 16_384,
  /** Rounds of messages that ask for copies. Writes that come meanwhile gather for the next round. */
  replicateBatches: 2,
  /** The same while `writesPerRound` writes have gathered. */
  fullReplicateBatches: 6,
  /** Deletions in one write to the disk, 32 KiB. So many are written even if there is nothing else to write. */
  lazyDeletes: 256,

  // Conflicts.

  /** Keys whose last client write a member watches for a loss: 8,192 × 400 B = 3 MiB. The oldest is forgotten. */
  recentWrites: 8192,
  /** Runs of its own writes that a member remembers for one key: 32 × 40 B = 1.3 KiB. */
  spansPerKey: 32,
  /** Conflict records of one member. A further one replaces the oldest: 256 × 8 versions × 600 B = 1.2 MiB. */
  conflictSlots: 256,
  /** Beyond this size of one member's conflict records, a new one does not keep the value that lost. */
  conflictBytes: 2 * mib,
  /** A node keeps so many records with the IDs of writes that it has copied after the time stepped back. */
  correctionRecords: 128,
  /** 64 × 560 B = 35 KiB. */
  correctionsPerRecord: 64,
  /** 256 × 100 B = 25 KiB. */
  correctedAuthors: 256,
  /** Conflict records that a member writes at once. The next round follows a second later. */
  conflictsPerRound: 64,

  // Anti-entropy.

  /** Records in one message. With 32 × 16 lists of 32 hashes of 8 B that is still below `messageBytes`. */
  syncBytes: 256 * kib,
  /** Further records in such a message, which react to the last one. */
  handBackBytes: 65 * kib,
  /** Nodes of the Merkle tree that one question compares, and the paths of all their children. */
  syncBranches: 32,
  syncPaths: 32 * 16,
  /** Up to so many entries below a node are listed at once: 16 hashes take 128 B, those of 16 children 130 B. */
  syncLooked: 16,
  /** Hashes in one list. */
  syncListed: 32,
  /** Lists of wanted entries in one question: 128 × 32 × 8 B = 32 KiB. */
  syncWanted: 128,
  /** Questions of one comparison: 300,000 records / 256 and 4,096 nodes / 32, trebled. */
  syncAsks: 4096,
  /** Comparisons that a member leads at a time, and those that it answers. */
  syncSessions: 2,
  /** Keys in the log of recent changes, and how many changes are told before the trees are compared. */
  deltaLogKeys: 256,
  deltasTold: 64,

  // Members.

  /** 100,000 × (4 B for the state + 60 B for the id) = 6.4 MB of table. */
  members: 100_000,
  /** Nodes that stay listed after a day's absence, or as many as are present if that is more. The oldest go first. */
  absentNodes: 16,
  /** Nodes whose records one step removes: 256 × 100 allocations. */
  retiredPerSweep: 256,
  /**
   * Members that are known only by what others say, without a record of their node. A real one is that for a moment.
   * There may be one more for each record, so a cluster can double at once. A new member hears of the whole cluster
   * before it has any records: 12,000 × 6 KiB = 70 MiB.
   */
  hearsayMembers: { usual: 64, whileJoining: 12_000 },
  /**
   * How far an incarnation may go up at once. It grows with starts and refutations that others have missed, and a
   * member's counters have room for 2^53 / 2^32 starts in all.
   */
  incarnationLeap: 2 ** 21,
  /** That is 2^31 false claims of one leap each, and above it there is room to refute the last one. */
  incarnation: 2 ** 52,
  /** On a probe or an ack: 64 × 80 B = 5 KiB. */
  updatesPerExchange: 64,
  /** In a part of a member table: 1,024 × 80 B = 80 KiB. */
  updatesPerMessage: 1024,
  availabilityPerExchange: 128,
  /** Probes whose late answers still tell how long answers take: one or two a second for the longest wait, doubled. */
  probesRemembered: 64,
  /** Members whose clocks are compared: those that are probed now, and as many that were probed before. */
  clocksRemembered: 64,

  /**
   * Members that decide about strict slots. Ten of them may be missing. A host of such slots needs an answer of each
   * within ten seconds: two messages a second.
   */
  voters: 21,

  // Jobs.

  /** A load takes up to 300 B, so a report has less than 80 kB. */
  loadsPerReport: 256,
  /** So many slots are reconciled by an agent on two cores in a second. */
  slotsPerJob: 10_000,
  tasksPerJob: 64,
  portsPerTask: 32,
  filesPerTask: 32,
  /** Hadoop has 190 jars. Each takes some 150 B in the record of the job: 256 × 150 B = 38 KiB of 64. */
  artifactsPerTask: 256,
  volumesPerJob: 16,
  /** Removals of volumes that are repeated when a failed disk works again: 256 × 72 B = 18 KiB. */
  removalsRemembered: 256,
  /** Lives of an agent without peers that keep a checkpoint of each volume: 8 × 8 versions × 1 KiB. */
  volumeLives: 8,
  /** Removed volumes that each node lists, in case its disk is rolled back: 64 × 72 B = 4.5 KiB. */
  removedVolumes: 64,
  /** Why a task ended or an allocation failed: five lines of a terminal, in every member's copy. */
  reasonLength: 400,
  /** What is kept of the `resultFile` of one task, and of all tasks of an allocation. Kubernetes has the same limits. */
  taskResultBytes: 4 * kib,
  allocationResultBytes: 12 * kib,
  /** The code and the facts of a reason, as JSON. */
  causeLength: 2048,
  /** The items of a fact that is a list. */
  itemsPerReason: 64,

  // Forwarding.

  /** Links on the route of a forwarded message. With 20 neighbours each, 5 hops reach 20 × 19^4 = 2.6 million members. */
  forwardHops: 5,
  /** A forwarded message. A larger one gets a link of its own, so that it does not delay the probes of others. */
  forwardedBytes: 64 * 1024,
  /** Forwarded messages that wait for a receipt: usually 1 KiB each, and at most 1,024 × 64 KiB = 64 MiB. */
  envelopesUnconfirmed: 1024,
  /** Forwarded messages whose copies the receiver recognizes: 4,096 × 120 B = 480 KiB. */
  envelopesRemembered: 4096,

  // Placement.

  /**
   * Placement requests under way from one steward, at most 256 × 1 KiB. It begins with 16, has one more for each
   * answer, and half when answers fail to come. 16 × 1 s / 20 ms a round trip are 800 placements a second, which is
   * all that a small cluster can start.
   */
  pendingPlacements: 256,
  pendingPlacementsAtFirst: 16,
  pendingPlacementsAtLeast: 4,
  /** Placements of the whole cluster in 2 s. Each node applies 1,800 × 2 records × 0.2 ms a second, on 72 % of a core. */
  startWindow: 3600,
  /** Requests that were given up and may still be answered. Their answers tell how long to wait. */
  lateAnswersRemembered: 256,
  /** Jobs that one step works on. The next step follows at once. */
  jobsPerStep: 64,
  allocationsPerStep: 64,
  /** Candidates that one step looks at: 20,000 × 0.5 µs = 10 ms, or two slots that fit nowhere among 10,000 members. */
  candidatesPerStep: 20_000,
  /** Nodes that could make room for a slot and are compared: 128 × 30 instances × 2 µs = 8 ms. */
  preemptionNodes: 128,
  /** Instances that stop for one slot: 256 × 144 B = 36 KiB in a request. */
  victimsPerSlot: 256,
  /** The most that a victim gets of its `stopDelay`, and of its `stopGrace`. A cloud gives a spot machine 2 minutes. */
  victimGraceMs: 300_000,
  /** Slots for which one node makes room at a time. Each is looked at in every step: 64 × 20 µs. */
  claimsPerMember: 64,
  /** Waiting jobs that are compared with one that has found room: 256 × 2 µs. */
  rivalsCompared: 256,
  /** Quotas in the cluster: 4,096 × 300 B = 1.2 MB. */
  quotas: 4096,
  /** Network policies in the cluster, and as many isolated folders. */
  networkPolicies: 4096,
  /** Open permits of one keeper. Each request adds them up: 1,024 × 2 µs. */
  permits: 1024,
  /** Kinds of GPU slots that a score weighs: 16 candidates × 2 × 64 kinds × 8 devices = 16,000 comparisons. */
  gpuKinds: 64,
  /** Members that changed since a placement ring was made: one in eight, and at most 64 × 16 points × 40 B = 40 KiB. */
  ringAmendments: 64,
  ringMembersPerAmendment: 8,
  endedPerJob: 5,
  /**
   * Ended allocations that are shown in the whole cluster, besides those that still decide something: 5,000 × 2 KiB.
   */
  endedShown: 5000,
  endedShownPerMember: 100,

  /** Instances of all batches that have ended and are still kept: 10,000 × 1 KiB, besides one record for each job. */
  endedInstances: 10_000,

  /** Runs of one schedule that go on, and ended ones that are remembered: 40 × 400 B = 16 KiB in its record. */
  activeRuns: 20,
  endedRuns: 20,

  // Rebalances.

  /** A plan is one record. A move takes some 40 B of it, and each node that gets any 54 B. 1 KiB is for the rest. */
  rebalanceMoves: 2000,
  rebalanceBytes: 63 * kib,
  /** Moves at the same time. Each costs three broadcasts or four in some 14 s, so these are 25 a second. */
  rebalanceParallel: 100,
  /** A node may be so many points of percent off the cluster's load, unless somebody asks for another figure. */
  rebalanceTolerance: 5,
  /** Nodes that each of the two parts of a plan looks at: 2,000,000 × 0.1 µs = 0.2 s. */
  rebalanceLooks: 2_000_000,
  /** Waiting moves that are judged in one step. Each may reconcile its job: 256 × 50 µs = 13 ms. */
  rebalanceMovesPerStep: 256,

  // Steps of the core.

  /** Events that wait for the epoch to be on the disk, some milliseconds after the start: 50 members × 20 messages. */
  heldEvents: 1000,
  /** Rounds in which the modules tell each other what changed in a step. Two or three are usual. */
  settleRounds: 64,

  // Flight records.

  /** A frame has 64 journal entries of 66 KiB, or one event with a body of 1 MiB and its effects. */
  frameBytes: 8 * mib,
  journalEntriesPerFrame: 64,
  /** In one step: 256 records that arrive and as many that are written; 10,000 slots that are asked for. */
  signaturesPerStep: 4096,
  effectsPerStep: 65_536,
  /** An idle agent among three writes 1.3 kB/s, so this is nine days. Then the record ends and says so. */
  recordFileBytes: 1024 * mib,

  // Simulated members.

  /** How many versions of its replica a quiet member remembers. Then it notes for each neighbour which one it had. */
  replicaVersions: 16,
  /** The deaths of about a second, with one entry for each set of members that know the same: 64 × 256 × 200 B. */
  sharedDeaths: 64,
  entriesPerSharedDeath: 256,
} as const
