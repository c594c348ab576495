/** Whole cores with room for six instances each, for the tests of rebalances. */
import * as assert from 'uvu/assert'
import { check } from '../../../protocol/base/schema.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import {
  type Move,
  optionsSchema,
  type RebalanceOptions,
} from '../../../protocol/records/rebalance.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

export const second = 1000

export function optionsOf(given: Partial<RebalanceOptions> = {}): RebalanceOptions {
  const checked = check(optionsSchema, given)
  assert.ok(checked.ok)
  return checked.value
}

export class Cluster {
  readonly agents: Agents
  /** For each job, these are the fewest slots that have run since the last `begin`, and the most tasks. */
  readonly fewest = new Map<string, number>()
  readonly most = new Map<string, number>()
  mostTasks = 0

  constructor(members: string, seed = 1) {
    this.agents = new Agents({ seed })
    this.join(members)
  }

  /** Each letter is a member. */
  join(members: string): void {
    for (const member of members) this.agents.start(member, { cpu: 6000, disk: 1000 })
    this.agents.advance(3 * second)
  }

  get someone(): string {
    return this.agents.network.running()[0]!
  }

  get view() {
    return this.agents.core(this.someone).view()
  }

  get rebalance() {
    return this.view.rebalance()!
  }

  submit(id: string, count: number, fields: { [field: string]: object | unknown } = {}): void {
    const { cpu = 1000, command = ['sleep', '1000'], update = {}, ...rest } = fields
    const tasks = [{ name: 'main', process: { command }, resources: { cpu } }]
    const spec = { id, count, tasks, update: { minHealthyTime: '2s', ...(update as object) } }
    this.agents.submit(this.someone, { ...spec, ...rest })
    this.agents.advance(500)
  }

  settle(): void {
    this.agents.advance(5 * second)
  }

  /** Returns the detail of a refusal. */
  ask(command: Omit<Command, 'copies'> & { [field: string]: unknown }, at = this.someone) {
    this.agents.ask(at, { ...command, copies: null } as Command)
    this.agents.advance(100)
    const { reply } = this.agents.replies.at(-1)!
    return reply.ok ? undefined : reply.problem.detail
  }

  plan(options: Partial<RebalanceOptions> = {}) {
    return this.view.planRebalance(optionsOf(options))
  }

  begin(options: Partial<RebalanceOptions> = {}, at = this.someone): readonly Move[] {
    const { moves } = this.plan(options)
    this.fewest.clear()
    assert.is(
      this.ask({ type: 'begin-rebalance', moves, options: optionsOf(options) }, at),
      undefined,
    )
    return moves
  }

  /** It looks at what runs in truth, ten times a second. */
  until(isDone: () => boolean, withinMs = 300 * second): void {
    for (let waited = 0; !isDone(); waited += 100) {
      assert.ok(waited < withinMs, `not in time: ${JSON.stringify(this.view.rebalance())}`)
      this.agents.advance(100)
      const slots = this.places().map((place) => place.split('@')[0]!)
      this.mostTasks = Math.max(this.mostTasks, slots.length)
      for (const job of this.view.jobIds()) {
        const own = slots.filter((slot) => slot.startsWith(`${job}.`))
        this.fewest.set(job, Math.min(new Set(own).size, this.fewest.get(job) ?? own.length))
        this.most.set(job, Math.max(own.length, this.most.get(job) ?? 0))
      }
    }
  }

  /** Returns how the rebalance has ended. */
  finish(): string {
    this.until(() => !['running', 'cancelling'].includes(this.rebalance.state))
    return this.rebalance.state
  }

  /** Each is like `web.0@a`. */
  places(): string[] {
    return this.agents.tasks((allocation) => allocation.slice(0, -9))
  }

  /** Returns how many tasks each member has, as in `a:6 b:0`. */
  counts(job = ''): string {
    const own = this.places().filter((place) => place.startsWith(job))
    const on = (member: string) => own.filter((place) => place.endsWith(`@${member}`)).length
    return this.agents
      .members()
      .map((member) => `${member}:${on(member)}`)
      .join(' ')
  }
}

/** Returns the places as they are after these moves. */
export function moved(places: readonly string[], moves: readonly Move[]): string[] {
  const to = new Map(moves.map(({ job, slot, from, to }) => [`${job}.${slot}@${from}`, to]))
  return places
    .map((place) => place.replace(/@.*/, (at) => `@${to.get(place) ?? at.slice(1)}`))
    .sort()
}

/** Five members are full, and `f` has just joined them. */
export function withSixth(seed = 1): Cluster {
  const cluster = new Cluster('abcde', seed)
  for (const [i, count] of [10, 5, 5, 4, 3, 2, 1].entries()) cluster.submit(`job${i}`, count)
  cluster.settle()
  cluster.join('f')
  assert.is(cluster.counts(), 'a:6 b:6 c:6 d:6 e:6 f:0')
  return cluster
}
