/**
 * How long things take on a real machine with real agents. `scripts/calibrate` recorded them into
 * scripts/calibration/recorded/, and the models draw from these tables. A test compares the tables with the recordings,
 * so that they stay the same.
 */
import type { QuantileTable } from './quantile.ts'

/** The percentiles of every table. */
const points = [0, 5, 10, 25, 50, 75, 90, 95, 98, 99, 99.5, 100]

/** One batch of writes to the agent's store with its fsync, when no other batch is under way. */
export const fsync: QuantileTable = {
  points,
  us: [190, 212, 223, 250, 286, 356, 1894, 3894, 4019, 4076, 5272, 6079],
}

/** The start of a process until the agent knows that it runs, and the end of one after the agent has asked for it. */
export const processStart: QuantileTable = {
  points,
  us: [7370, 8126, 8875, 9432, 10233, 12725, 18047, 22551, 29573, 29873, 33297, 33297],
}
export const processStop: QuantileTable = {
  points,
  us: [6715, 7116, 8882, 10043, 10439, 11065, 13498, 14680, 17713, 18114, 19858, 19858],
}

/** The same for a Docker container with a local image and without a network. */
export const containerStart: QuantileTable = {
  points,
  us: [
    232094, 243699, 255963, 292443, 329112, 363182, 428487, 448594, 550217, 553395, 602214, 602214,
  ],
}
export const containerStop: QuantileTable = {
  points,
  us: [58115, 72448, 74951, 84118, 93582, 105574, 120056, 130549, 145297, 189943, 301331, 301331],
}

/**
 * A broadcast between two agents, each with a processor core to itself: the time from one agent's sending until the
 * other reads it, and from there until it sends it on.
 */
export const gossipHop: QuantileTable = {
  points,
  us: [1109, 1199, 1241, 1505, 3217, 7335, 13677, 16321, 27804, 45817, 45817, 45817],
}
export const gossipInner: QuantileTable = {
  points,
  us: [316, 379, 406, 450, 547, 1310, 2932, 5957, 9862, 27748, 27748, 27748],
}

/**
 * Recorded among many agents, a hop includes the wait behind other copies, which the model adds by itself. This is the
 * share of a recorded hop that remains without that wait. It is the only figure here that is fitted: to the median
 * delivery time among 20 agents. All other figures of that recording, and those among 5 agents, check it.
 */
export const idleShare = 0.68

/** The work at both ends when a link opens, and the round trips that it takes, including that of TCP. */
export const dialWork: QuantileTable = {
  points,
  us: [26906, 26906, 28337, 33872, 41390, 53887, 62080, 68030, 111759, 111759, 111759, 111759],
}
export const dialRoundTrips = 6

/**
 * The CPU time of an agent's main thread. A broadcast includes its duplicates and its forwarding, and a record is a
 * new one of a job or of an allocation. These are recorded. The others are those of a direct message at each end, and
 * of checking a signature.
 */
export const cpuCost = {
  broadcastUs: 3099,
  recordUs: 300,
  allocationUs: 197,
  /** Each end pays this for a connection, from its handshake to its close. It is recorded, too. */
  connectionUs: 28230,
  messageUs: 200,
  /** Each end of a hop, with its share of the signatures. `scripts/bench reach` measures 4.6 ms for six hops. */
  envelopeUs: 383,
  signatureUs: 100,
} as const
