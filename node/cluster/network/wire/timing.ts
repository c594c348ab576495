/**
 * Times of the network layer, in milliseconds. They are not part of the protocol's configuration, because nothing
 * in the protocol depends on them, and the simulator has a network of its own.
 */
import { backoffMs } from '../../../base/backoff.ts'
export const timing = {
  /** Time to connect to one address. A lost SYN is sent again after 1 s and 3 s, and busy machines answer late. */
  dialAddressMs: 5000,
  /** Time to connect to a member, with all its addresses. */
  dialMs: 8000,
  /**
   * Time for the handshakes of a connection to us: cluster key, noise and yamux. See
   * `networkLimits.pendingHandshakes`.
   */
  handshakeMs: 5000,
  /** Time for one step of the proof of membership. It is enough when many agents start on one machine. */
  proofMs: 8000,
  /** A connection without that proof is closed after this time. A starved member must not have to begin again. */
  unprovenMs: 20_000,
  /** Time for a ping that tells whether one of two agents with the same identity still runs. */
  echoMs: 1500,
  /** How long a refused connection stays open, so that the other side can read the reason. */
  lastWordMs: 250,
  /** Pauses before a kept link is dialled again: 0.25, 0.5, … 8 s, ±50 %. After a partition, the last decides. */
  redialMinMs: 250,
  redialMaxMs: 8000,
  /** If two members keep a link to each other, the one with the larger id waits this long, so that not both dial. */
  yieldMs: 150,
  /** A link that was open for this long is dialled again without a back-off. */
  stableMs: 5000,
  /** Time for a knock. A death waits for its result, so it is shorter than `suspicionMinMs`. */
  knockMs: 900,
  /** A silent connection must stay open for this long to count as an answer to a knock. */
  knockHoldMs: 100,
  /** Pauses between rounds of the join addresses while this agent is linked to nobody. */
  joinMinMs: 250,
  joinMaxMs: 10_000,
  /** Pauses between rounds while it is linked. Then only addresses that lead to no live member are tried. */
  joinOthersMs: 4000,
  joinAgainMs: 30_000,
  /**
   * A member is pinged when it has been silent for `idleCheckMs`, or for `unansweredMs` after we sent something. If
   * nothing comes within `pingTimeoutMs`, the connection is closed. TCP alone would wait for a quarter of an hour.
   * Twenty idle links cost two messages a second.
   */
  idleCheckMs: 20_000,
  unansweredMs: 4000,
  pingTimeoutMs: 10_000,
  /** A link across a NAT whose ping has had no answer for this long gets a second connection. Slow pings raise it. */
  stalledMs: 1500,
  stalledMaxMs: 8000,
  /** Time to connect when a member asks whether it can be dialled. A lost SYN is sent again after a second. */
  dialBackMs: 1500,
  /** A node asks again after this long whether it can be dialled, if it could and if it could not. */
  dialableMs: 300_000,
  undialableMs: 30_000,
  /** The head start of one address over the next and over a circuit, and of one relay over the next. */
  nextRouteMs: 150,
  nextRelayMs: 400,
  /** Pauses between attempts to replace a circuit by a direct connection. */
  directMinMs: 15_000,
  directMaxMs: 900_000,
  /** The choice of a relay waits this long for other candidates after the first has answered. */
  measureRelaysMs: 800,
  /** Time for the request of a reservation, and how long one lasts. It is renewed after a quarter of that. */
  reserveMs: 5000,
  reservationMs: 3_600_000,
  /** A node has this long to find a relay. Then it reports that it has none, and others may declare it down. */
  noRelayMs: 10_000,
  /** Links that are not kept are closed when they have carried no message for this long. */
  idleMs: 60_000,
  /** Interval of the checks in sweep.ts. */
  sweepMs: 1000,
  /** Interval at which missing gossip streams are opened again. */
  gossipRepairMs: 5000,
  gossipHeartbeatMs: 3000,
  /**
   * DHT records expire after 300 s and are renewed after 150 s. That is 24 times an hour, with 16 requests each, for
   * each shard that a node announces.
   */
  dhtValidityMs: 300_000,
  dhtRenewMs: 150_000,
  dhtCheckMs: 15_000,
  dhtQueryMs: 10_000,
  /** Services that too few members have stored are announced again this long after a link has opened. */
  dhtRepeatMs: 2000,
  /** When the node stops, members get this long to read what is queued for them. */
  endMs: 300,
  /** After that, open streams get this long to close. */
  stopMs: 1000,
} as const

/** Exponential back-off with ±50 % of jitter, so that members that have lost the same one do not dial in step. */
export function backOffMs(
  attempt: number,
  { minMs, maxMs }: { minMs: number; maxMs: number },
  random: number = Math.random(),
): number {
  const base = backoffMs({ firstMs: minMs, maxMs }, attempt + 1)
  return Math.round(base * (0.5 + random))
}
