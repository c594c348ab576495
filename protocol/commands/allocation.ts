/** Commands about one allocation. */
import { type Outcome, type Rules, refusal } from './command.ts'

export const allocationRules: Rules<'stop-allocation'> = {
  'stop-allocation': {
    decide({ allocation, isKill = false }, facts): Outcome {
      const placed = facts.allocation(allocation)
      if (placed === undefined)
        return { problem: refusal('not-found', `no allocation ${allocation}`) }
      return { accepted: { created: false, id: allocation, version: null }, stop: placed, isKill }
    },
    keysOf: () => [],
  },
}
