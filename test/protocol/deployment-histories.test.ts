/**
 * Random histories of deployments: two people change one service at the same time, on both sides of a partition, while
 * agents are killed. Afterwards all agree, what somebody wanted last is what runs, and nothing runs that nobody asked
 * for. `STARLING_TEST_SEEDS=1..500` runs more of them.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import type { JobView } from '../../protocol/contract/view.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from './worlds/seeds.ts'

const histories = suite('protocol deployment histories')
const second = 1000
const members = ['a', 'b', 'c', 'd', 'e']

class History {
  readonly agents: Agents
  readonly #random: Random
  readonly #submitted: string[] = []
  #version = 0

  constructor(seed: number) {
    this.agents = new Agents({ seed })
    this.#random = new Random(seed)
    for (const member of members) this.agents.start(member)
    this.agents.advance(5 * second)
    this.#submit('a', true)
    this.agents.advance(30 * second)
  }

  /** A person does something at a random agent of the side. */
  act(side: readonly string[]): void {
    const at = this.#random.pick(side.filter((each) => this.agents.network.isRunning(each)))!
    const about = { job: 'web', ifMatch: null, copies: null } as const
    const acts = [
      () => this.#submit(at, true),
      () => this.#submit(at, false),
      () => this.agents.ask(at, { type: 'roll-back-job', ...about, version: null }),
      () => this.agents.ask(at, { type: 'promote-job', ...about }),
      () => this.agents.ask(at, { type: 'pause-job', ...about, paused: this.#random.chance(1, 2) }),
      () => this.agents.ask(at, { type: 'scale-job', ...about, count: 1 + this.#random.below(6) }),
    ]
    this.#random.pick(acts)!()
  }

  passes(): void {
    this.agents.advance(this.#random.below(20 * second))
  }

  kill(): void {
    const member = this.#random.pick(members)!
    if (!this.agents.network.isRunning(member)) return
    this.agents.kill(member)
    this.agents.advance(this.#random.below(10 * second))
    this.agents.start(member)
  }

  #submit(at: string, isGood: boolean): void {
    this.#version += 1
    const command = isGood ? ['sleep', '1000'] : ['crash', '300', '7']
    const spec = {
      id: 'web',
      count: 4,
      update: { canary: this.#random.below(3), parallel: 1 + this.#random.below(3) },
      restart: { attempts: 1 },
      tasks: [{ name: 'main', process: { command: [...command, `v${this.#version}`] } }],
    }
    this.#submitted.push([...command, `v${this.#version}`].join(' '))
    this.agents.submit(at, spec)
  }

  /** Whoever is left lets things go on, and time passes until nothing changes any more. */
  end(): JobView {
    this.agents.network.healAll()
    this.agents.advance(60 * second)
    const about = { job: 'web', ifMatch: null, copies: null } as const
    this.agents.ask('a', { type: 'pause-job', ...about, paused: false })
    this.agents.advance(60 * second)
    this.agents.ask('b', { type: 'promote-job', ...about })
    this.agents.advance(240 * second)
    return this.agents.core('a').view().job('web')!
  }

  wasSubmitted(command: string): boolean {
    return this.#submitted.includes(command)
  }
}

function commandOf({ spec }: JobView): string {
  return spec.tasks[0]!.process!.command.join(' ')
}

for (const seed of seedsOf(1, 6))
  histories(`seed ${seed}`, () => {
    const history = new History(seed)
    const { agents } = history
    const [left, right] = [members.slice(0, 2), members.slice(2)]
    for (let round = 0; round < 3; round++) {
      agents.network.partition(left, right)
      for (const side of [left, right, left, right]) {
        history.act(side)
        history.passes()
      }
      if (round === 1) history.kill()
      agents.network.healAll()
      history.passes()
    }
    const job = history.end()
    assert.ok(agents.areEqual(), 'all replicas are equal')
    const [newest] = agents
      .core('a')
      .view()
      .history('web')
      .filter(({ field }) => field === 'spec')
    assert.is(job.version, newest!.version, 'nobody has undone what a person submitted last')
    const isGood = commandOf(job).startsWith('sleep')
    assert.is(job.deployment!.state, isGood ? 'successful' : 'reverted')
    const running = agents.running('web')
    assert.is(running.length, job.count, `${running.length} of ${job.count} run`)
    assert.is(new Set(running).size, 1, `one version runs: ${running.join(', ')}`)
    assert.ok(history.wasSubmitted(running[0]!) && running[0]!.startsWith('sleep'), running[0])
    if (isGood) assert.is(running[0], commandOf(job))
  })

histories.run()
