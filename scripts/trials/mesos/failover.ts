/**
 * Three real frameworks run their tasks on three machines. They know only the name `api.starling`, and the agent that
 * holds their streams is killed.
 */

import assert from 'node:assert/strict'
import { program } from '../../cluster/checkout.ts'
import { untilWithin } from '../../cluster/wait.ts'
import { image } from '../../testbed/docker-engine.ts'
import { type StackBed, step } from '../compose/bed.ts'
import type { Clients } from './clients.ts'
import { Board, Framework, type Language, languages, type Planned } from './frameworks.ts'
import { tryOperators } from './operators.ts'

const hosts = ['10.66.0.1', '10.66.0.2', '10.66.0.3']
const eventually = untilWithin(90_000, 200)
const say = (text: string) => process.stdout.write(`     ${text}\n`)

/** A task notes each of its starts. One called `during` ends while the agent is dead, and one called `after` later. */
function planOf(language: Language, work: string): Planned[] {
  const task = (
    name: string,
    machine: number,
    line: string,
    more: Partial<Planned> = {},
  ): Planned => ({
    ...{ name, host: hosts[machine]!, cpus: 0.1, end: 'TASK_FINISHED' },
    ...{
      command: `echo >> ${work}/${language}.${name}.starts; echo ${name} runs; ${line}`,
      ...more,
    },
  })
  const waits = (file: string) => `until [ -e ${work}/${file} ]; do sleep 0.5; done`
  const isWithheld = language !== 'javascript'
  const common = [
    task('done', 0, 'true'),
    task('bad', 1, 'exit 3', { end: 'TASK_FAILED' }),
    task('victim', 2, 'sleep 3600', { end: 'TASK_KILLED' }),
    ...hosts.map((_, i) =>
      task(`during${i + 1}`, i, waits('dead'), { isWithheld: isWithheld && i === 1 }),
    ),
    ...hosts.map((_, i) => task(`after${i + 1}`, i, waits('back'))),
  ]
  // Its library cannot ask for checkpoints, so its tasks on the first machine would be lost after 15 s.
  if (language === 'javascript')
    return common.filter((each) => !gateOf(each) || each.host !== hosts[0])
  if (language === 'java') return common
  return [
    ...common,
    task('grouped', 1, waits('dead'), { kind: 'group' }),
    task('executed1', 0, waits('dead'), { kind: 'executor' }),
    task('executed3', 2, waits('dead'), { kind: 'executor' }),
    task('contained', 2, '', { image, command: 'test -e /www/index.html' }),
  ]
}

export async function tryFailover(bed: StackBed, clients: Clients): Promise<void> {
  const token = await openApis(bed)
  const env = { STARLING_TOKEN: token }
  const board = new Board()
  const frameworks = languages.map(
    (name) => new Framework(board, name, planOf(name, board.directory)),
  )
  const story = new Story(bed, board, frameworks, token)
  try {
    await step('the frameworks launch their tasks, and the short ones end', async () => {
      for (const each of frameworks) {
        await bed.starling(`run ${each.writeJob(clients, 'api.starling:80', token)}`, { env })
        await story.begin(each)
      }
    })
    await tryOperators(bed, clients, token)
    await step('their agent dies, and they go on at another one', () => story.kill())
    await step('the agent comes back, and all tasks end', () => story.finish())
    await step('each task ran once, and no update was lost or invented', async () => story.check())
    await step('the frameworks tear down', () => story.tearDown())
  } catch (error) {
    for (const { name } of frameworks) {
      const { out, err } = await bed.run([program, 'logs', `schedulers/${name}`, '--tail', '20'], {
        env,
      })
      say(`${name} has noted:\n${board.read(`${name}.log`).slice(-3000)}`)
      say(`${name} has printed:\n${out}${err}`)
    }
    throw error
  }
}

/** None of the three libraries is given TLS here, and pymesos has none. Resolves with a token for all of them. */
async function openApis(bed: StackBed): Promise<string> {
  const token = /stl_\S+/.exec(
    await bed.starling('token --role submit --host-access --name frameworks'),
  )![0]
  for (const agent of bed.cluster.agents) {
    await agent.kill()
    agent.start(openFlags(agent.api))
  }
  const areOpen = async (on: number) => {
    const { out } = await bed.run(
      ['curl', '-su', `trial:${token}`, `${bed.cluster.agents[on]!.api}/slaves`],
      { on },
    )
    return out.match(/"port":[1-9]\d*,[^{}]*"active":true/g)?.length === hosts.length
  }
  for (const on of hosts.keys())
    await eventually(() => areOpen(on), 'all agents answer other machines')
  return token
}

function openFlags(api: string): string[] {
  return ['--api', `0.0.0.0:${new URL(api).port}`, '--tls', 'optional']
}

interface Listed {
  readonly name: string
  readonly active: boolean
  readonly completed_tasks: readonly { readonly name: string }[]
}

class Story {
  readonly #bed: StackBed
  readonly #board: Board
  readonly #frameworks: readonly Framework[]
  readonly #token: string

  constructor(bed: StackBed, board: Board, frameworks: readonly Framework[], token: string) {
    this.#bed = bed
    this.#board = board
    this.#frameworks = frameworks
    this.#token = token
  }

  async begin(framework: Framework): Promise<void> {
    await this.#allGet((task) => (gateOf(task) ? 'TASK_RUNNING' : task.end), [framework])
    assert.equal(framework.noted('subscribed').length, 1)
    const executors = framework.plan.filter(({ kind }) => kind === 'executor').length
    await eventually(
      () => framework.noted('message').length === executors,
      'each executor has sent its message',
    )
  }

  /** The agent is frozen first, so the ends of these tasks can reach the frameworks only from the next one. */
  async kill(): Promise<void> {
    const holder = this.#bed.cluster.agents[0]!
    const endsElsewhere = (task: Planned) => gateOf(task) === 'dead' && task.host !== hosts[0]
    holder.child!.kill('SIGSTOP')
    this.#board.write('dead')
    await eventually(async () => {
      const { frameworks } = await this.#listed()
      return this.#frameworks.every(({ name, plan }) => {
        const ended = frameworks.find((each) => each.name === name)!.completed_tasks
        return plan
          .filter(endsElsewhere)
          .every((task) => ended.some((each) => each.name.startsWith(task.name)))
      })
    }, 'the second agent knows that the tasks have ended')
    for (const each of this.#frameworks)
      for (const { name } of each.plan.filter(endsElsewhere))
        assert.ok(!each.hasGot(name, 'TASK_FINISHED'))
    await holder.kill()
    const times = this.#frameworks.map(async (each) => {
      const isBack = () => each.noted('subscribed').length > 1
      return `${each.name} after ${((await eventually(isBack, `${each.name} is back`)) / 1000).toFixed(1)} s`
    })
    say(`subscribed again: ${(await Promise.all(times)).join(', ')}`)
    await this.#allGet((task) => (endsElsewhere(task) ? task.end : undefined))
  }

  async finish(): Promise<void> {
    const holder = this.#bed.cluster.agents[0]!
    holder.start(openFlags(holder.api))
    await this.#allGet((task) => (gateOf(task) === 'back' ? undefined : task.end))
    for (const each of this.#frameworks)
      for (const { name } of each.plan.filter((task) => gateOf(task) === 'back'))
        assert.ok(
          !each.hasGot(name, 'TASK_FINISHED'),
          `${name} of ${each.name} has ended too early`,
        )
    this.#board.write('back')
    await this.#allGet(({ end }) => end)
  }

  check(): void {
    for (const framework of this.#frameworks) {
      const { name, plan } = framework
      assert.equal(new Set(framework.noted('subscribed')).size, 1, `${name} has kept its id`)
      assert.deepEqual(framework.noted('error'), [])
      for (const task of plan) {
        checkUpdates(framework, task)
        const starts = this.#board.read(`${name}.${task.name}.starts`).length
        // The victim may be killed before its shell has got that far, and a container cannot write there.
        const least = task.image || task.end === 'TASK_KILLED' ? 0 : 1
        assert.ok(
          starts >= least && starts <= 1,
          `${task.name} of ${name} has started ${starts} times`,
        )
      }
      const all = framework.updatesOf()
      const uuids = all.flatMap(({ uuid }) => uuid ?? [])
      const distinct = new Set(uuids).size
      const [again, plain] = [uuids.length - distinct, all.length - uuids.length]
      const updates = `${distinct} updates, ${again} sent again, ${plain} without a uuid`
      say(`${name}: ${plan.length} tasks, ${updates}`)
    }
  }

  async tearDown(): Promise<void> {
    this.#board.write('teardown')
    await eventually(
      async () => (await this.#listed()).completed_frameworks.length === 3,
      'all three are completed',
    )
  }

  async #listed() {
    const headers = { authorization: `Bearer ${this.#token}` }
    const answer = await fetch(`${this.#bed.cluster.agents[1]!.api}/frameworks`, { headers })
    return (await answer.json()) as { frameworks: Listed[]; completed_frameworks: Listed[] }
  }

  async #allGet(
    stateOf: (task: Planned) => string | undefined,
    frameworks = this.#frameworks,
  ): Promise<void> {
    for (const framework of frameworks)
      for (const task of framework.plan) {
        const state = stateOf(task)
        if (state !== undefined)
          await eventually(
            () => framework.hasGot(task.name, state),
            `${task.name} of ${framework.name} is ${state}`,
          )
      }
  }
}

function gateOf({ command }: Planned): string | undefined {
  return /\/(dead|back) \]/.exec(command)?.[1]
}

/** Only of the tasks of the dead agent's own node may a framework be told that they cannot be reached. */
function checkUpdates(framework: Framework, { name, host, end, isWithheld }: Planned): void {
  const all = framework.updatesOf(name)
  const what = `${name} of ${framework.name}: ${JSON.stringify(all)}`
  const passing = ['TASK_STAGING', 'TASK_STARTING', 'TASK_KILLING']
  const allowed = [
    ...passing,
    'TASK_RUNNING',
    end,
    ...(host === hosts[0] ? ['TASK_UNREACHABLE'] : []),
  ]
  assert.ok(
    all.every(({ state }) => allowed.includes(state)),
    what,
  )
  const byUuid = Map.groupBy(
    all.filter(({ uuid }) => uuid),
    ({ uuid }) => uuid,
  )
  assert.ok(
    [...byUuid.values()].every((same) => new Set(same.map(({ state }) => state)).size === 1),
    what,
  )
  const told = [...byUuid.values()].filter(([first]) => !passing.includes(first!.state))
  assert.deepEqual(
    told.map(([first]) => first!.state),
    ['TASK_RUNNING', end],
    what,
  )
  if (isWithheld) assert.ok(told[0]!.length > 1, `it was not sent again, ${what}`)
}
