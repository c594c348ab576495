/** A service on four agents that goes from version to version. */
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

export const second = 1000
export const minute = 60 * second

export const good = (version: string) => ({ process: { command: ['sleep', '1000', version] } })
export const bad = { process: { command: ['crash', '500', '7'] } }

export class Service {
  readonly agents = new Agents({ seed: 3 })
  /** The fewest healthy slots since the last submission. */
  fewest = Number.POSITIVE_INFINITY

  constructor(update: object = {}, count = 5) {
    for (const member of ['a', 'b', 'c', 'd']) this.agents.start(member)
    this.agents.advance(5 * second)
    this.submit(good('1'), update, count)
    this.advance(minute)
    assert.is(this.job.healthy, count)
  }

  get job() {
    return this.agents.core('a').view().job('web')!
  }

  get state(): string {
    return this.job.deployment!.state
  }

  /** The last argument of each task that runs, which tells what it is. */
  get running(): string[] {
    const live = this.agents.core('a').view().allocations({ job: 'web' })
    const starts = new Map(
      this.agents.starts.map((each) => [each.allocation, each.command.at(-1)!]),
    )
    return live
      .flatMap(({ state, body }) => (state === 'running' ? [starts.get(body.id)!] : []))
      .sort()
  }

  submit(task: object, update: object = {}, count = 5, at = 'a'): void {
    this.fewest = Number.POSITIVE_INFINITY
    this.agents.submit(at, { id: 'web', count, update, tasks: [{ name: 'main', ...task }] })
  }

  rollBack(): void {
    this.agents.ask('b', {
      type: 'roll-back-job',
      job: 'web',
      version: null,
      ifMatch: null,
      copies: null,
    })
  }

  scale(count: number): void {
    this.agents.ask('c', { type: 'scale-job', job: 'web', count, ifMatch: null, copies: null })
  }

  advance(ms: number): void {
    for (let i = 0; i < ms; i += 50) {
      this.agents.advance(50)
      this.fewest = Math.min(this.fewest, this.job?.healthy ?? 0)
    }
  }
}
