/** Repeats a request that has lost against a concurrent write. */
import { setTimeout as sleep } from 'node:timers/promises'

/** Another write has changed what the request has read. Nothing of the request is written. */
export class Overtaken extends Error {}

/** Of the requests that compete, one succeeds in each round. */
const roundsMax = 16
const backOffMs = 5

/** Runs `attempt` again while it throws `Overtaken`. Throws the `refusal` after the last round. */
export async function retryOvertaken<T>(
  attempt: (round: number) => T | Promise<T>,
  refusal: () => Error,
): Promise<T> {
  for (let round = 0; round < roundsMax; round++) {
    // Some records of the other write come later by gossip, such as the parts of a large object.
    if (round > 1) await sleep(round * backOffMs)
    try {
      return await attempt(round)
    } catch (error) {
      if (!(error instanceof Overtaken)) throw error
    }
  }
  throw refusal()
}
