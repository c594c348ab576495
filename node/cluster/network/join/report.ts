/**
 * Tells the operator which of the given addresses cannot be joined, and why: after some seconds, for each new
 * reason, and from then on rarely. While this agent is alone, its API shows the same.
 *
 * Its memory is limited by the number of given addresses, and by the number of reasons in problem.ts.
 */

import { type Condition, raise } from '../../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { toHostPort } from '../wire/address.ts'
import { type JoinProblem, portToJoin } from './problem.ts'

export type Report = (level: 'info' | 'warn', text: string) => void

/** Agents that are started together find each other within this time. */
const graceMs = 3000
const reportAgainMs = 600_000
/** The API has a place for so many beside other conditions. */
const addressesMax = 4

interface Attempt {
  /** This agent is linked to nobody. */
  readonly isAlone: boolean
  /** When the attempt began. */
  readonly since: number
  /** The multiaddrs behind the address. */
  readonly targets?: readonly string[]
}

interface FailedAddress {
  readonly since: number
  problem: JoinProblem
  targets: readonly string[]
  reportedAt: number
  /** The reasons that were reported. */
  readonly reported: Set<string>
}

export class JoinReport {
  readonly #report: Report
  readonly #failed = new Map<string, FailedAddress>()

  constructor(report: Report) {
    this.#report = report
  }

  onFailed(address: string, problem: JoinProblem, { isAlone, since, targets = [] }: Attempt): void {
    const now = Date.now()
    const failed = this.#failed.get(address) ?? {
      since,
      problem,
      targets,
      reportedAt: 0,
      reported: new Set(),
    }
    this.#failed.set(address, failed)
    failed.problem = problem
    failed.targets = targets
    if (!problem.isLasting && now - failed.since < graceMs) return
    const isNew = !failed.reported.has(problem.reason)
    if (!isNew && (!isAlone || now - failed.reportedAt < reportAgainMs)) return
    failed.reported.add(problem.reason)
    failed.reportedAt = now
    void this.#explain(address, problem, isAlone)
  }

  onJoined(address: string): void {
    const failed = this.#failed.get(address)
    this.#failed.delete(address)
    if (failed !== undefined && failed.reported.size > 0)
      this.#report('info', `joined ${address} after retrying`)
  }

  /** One condition for each reported address, up to a limit. An address of a `stopped` node is left out. */
  conditions(stopped: readonly string[] = []): Condition[] {
    const places = new Set(stopped.map(toHostPort))
    const isStopped = ({ targets, problem }: FailedAddress): boolean =>
      !problem.isLasting && targets.some((target) => places.has(toHostPort(target)))
    const reported = [...this.#failed].filter(
      ([, each]) => each.reported.size > 0 && !isStopped(each),
    )
    const all = reported.map(([address, { problem, since }]) => {
      const { reason, advice } = problem
      const time = new Date(since).toISOString().replace(/\.\d+/, '')
      const remedy = `${advice.charAt(0).toUpperCase()}${advice.slice(1)}.`
      const message = `cannot join ${address}: ${reason}, since ${time}`
      return raise(nodeConditions.cannotJoin, message, remedy)
    })
    if (all.length <= addressesMax) return all
    const rest = `cannot join ${all.length - addressesMax + 1} more addresses either`
    return [...all.slice(0, addressesMax - 1), raise(nodeConditions.cannotJoin, rest)]
  }

  async #explain(
    address: string,
    { reason, advice, stranger }: JoinProblem,
    isAlone: boolean,
  ): Promise<void> {
    const port = stranger === 'http' ? await portToJoin(address) : undefined
    const text =
      port === undefined
        ? `cannot join ${address}: ${reason}; ${advice}`
        : `cannot join ${address}: it is the HTTP API of an agent; join ${port} instead`
    if (isAlone) this.#report('warn', `${text}. This agent runs alone, and keeps trying`)
    else this.#report('info', `${text}. Other addresses were joined`)
  }
}
