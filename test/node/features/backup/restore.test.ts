/** The steps of `backups restore` and `backups cancel`, and the advice to restore, on real cores. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { volumeRoutes } from '../../../../node/api/volumes.ts'
import { planReplacement } from '../../../../node/cli/backup/replace-plan.ts'
import {
  beginRestore,
  cancelRestore,
  lookAtRestore,
} from '../../../../node/cli/backup/replace-steps.ts'
import { nameOfVolume } from '../../../../node/features/backup/bucket/index-file.ts'
import { restoreRoutes } from '../../../../node/features/backup/restore/routes.ts'
import { ended, restorableVolumes } from '../../../../node/features/backup/scheduled/status.ts'
import { planVolumes, scaledSince } from '../../../../node/features/backup/scheduled/volume-plan.ts'
import { restoreAdvice } from '../../../../node/features/backup/words.ts'
import { unusedVolumeId } from '../../../../node/features/volumes/import-route.ts'
import { clientFor } from '../../../../scripts/controller-fuzzer/world/client.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const test = suite('restore commands and advice')
const data = { name: 'data', size: 100 }
const cache = { name: 'cache', size: 100, keep: 'node' }
const apart = [{ attribute: 'node.id', operator: 'unique' }]

/** The jobs run on a and b, and have a backup. Clients ask c, which has joined later. */
class World extends Agents {
  readonly saved
  readonly io
  #imports = 0

  constructor(spec: object = {}, { spareDisk = 1000, ofNodes = {}, jobs = ['db'] } = {}) {
    super({ nodeOf: () => ofNodes })
    for (const member of ['a', 'b']) this.start(member, { disk: 1000 })
    this.advance(20_000)
    for (const id of jobs)
      this.submit('a', { id, count: 2, constraints: apart, volumes: [data], ...spec })
    this.advance(30_000)
    this.start('c', { disk: spareDisk })
    this.advance(20_000)
    this.saved = this.view.volumes().map((each) => ({ ...each, node: each.member, blob: {} }))
    const backend = { view: () => this.view, request: async (command) => this.request(command) }
    this.io = {
      client: clientFor([...restoreRoutes(backend), ...volumeRoutes(backend)], async () => {}),
      importVolume: async ({ volume: { slot, name, size, isOfNode }, node }, job: string) => {
        const volume = `0000000${this.#imports++}.${name}`
        const owner = { job, slot, name, size, ...(isOfNode && { isOfNode }) }
        this.tell(node.id, { type: 'volume-restored', volume, owner })
        return volume
      },
      wait: async (look) => {
        for (let polls = 0; !(await look()).isDone; polls++) {
          assert.ok(polls < 100, 'the wait ends')
          this.network.healAll()
          this.advance(1000)
        }
      },
    }
  }

  get view() {
    return this.core('c').view()
  }

  request(command: object) {
    this.replies.length = 0
    this.ask('c', { ...command, copies: 1 })
    assert.ok(this.network.until(() => this.replies.length > 0, 10_000, 1))
    return this.replies[0]!.reply
  }

  lose(member: string): this {
    this.powerOff(member)
    this.advance(120_000)
    return this
  }

  advice(job: string = 'db', only?: string): string | undefined {
    const outcome = {
      state: 'complete',
      problems: [],
      live: [],
      saved: this.saved.map(nameOfVolume),
    }
    const status = ended({ last: { id: 'b1', startedAt: 0 } }, outcome, 0)
    const restorable = restorableVolumes(status, this.view, only)
    const lost = this.view.volumes(job).find(({ isNodeHere }) => !isNodeHere)
    return restoreAdvice({ schedule: {}, restorable }, lost, 0)
  }

  async restore(isForced: boolean = false): Promise<object> {
    const index = { id: 'b1', volumes: this.saved }
    return await beginRestore(this.io, await planReplacement(this.io.client, 'db', index, isForced))
  }

  /** Returns the volumes in use, once all has settled. */
  outcome(): string[] {
    this.advance(60_000)
    return this.view
      .volumes('db')
      .filter(({ state }) => state === 'in-use')
      .map(
        ({ id, name, member }) => `${/^0{7}/.test(id) ? 'restored' : 'old'} ${name} on ${member}`,
      )
      .sort()
  }
}

function failureOf(command: Promise<unknown>): Promise<string> {
  return command.then(
    () => 'succeeded',
    ({ message, details }) => `${message}: ${details}`,
  )
}

/** The volume on a has vanished from its disk, and no task can start from its snapshot. */
function recovering(): World {
  const world = new World({ volumes: [{ ...data, copies: 1 }] })
  const { id: volume } = world.saved.find(({ member }) => member === 'a')
  world.tell('a', { type: 'volume-copied', volume, outcome: { at: 1, archives: ['0'.repeat(64)] } })
  world.advance(1000)
  world.startRefusal = { code: 'start-failed', detail: 'no runtime' }
  const recovery = { type: 'delete-volume', member: 'a', volume, goesOn: true, isMissing: true }
  assert.ok(world.request(recovery).ok)
  return world
}

for (const [obstacle, create] of Object.entries({
  'needs a node on which its instance fits': () => new World({}, { spareDisk: 10 }),
  'a has 400 MiB of unreserved disk': () => new World({ volumes: [{ ...data, size: 600 }] }),
  'runs an older release': () => new World({}, { ofNodes: { hasCausalContext: false } }),
  'is being recovered from a snapshot': recovering,
  'a is cordoned': () => {
    const world = new World()
    world.request({ type: 'cordon-node', member: 'a', cordoned: true })
    return world
  },
  'db could not start again on a': () => {
    const world = new World()
    const constraints = [{ attribute: 'node.name', operator: '=', value: 'a' }]
    world.submit('a', { id: 'other', constraints })
    world.advance(20_000)
    const neighbours = [{ keep: 'apart', labels: { 'starling/job': 'db' } }]
    world.submit('a', { id: 'other', constraints, neighbours })
    return world
  },
  'the backup has the volume data, but the job now uses store': () => {
    const world = new World()
    world.submit('a', { id: 'db', constraints: apart, volumes: [{ ...data, name: 'store' }] })
    world.advance(60_000)
    return world
  },
  'the job now uses data (keep: none)': () => {
    const world = new World()
    world.submit('a', { id: 'db', constraints: apart, volumes: [{ ...data, keep: 'none' }] })
    world.advance(60_000)
    return world
  },
  'needs a node named b': () => new World({ volumes: [cache] }),
}))
  test(`the advice and the command both say: ${obstacle}`, async () => {
    const world = create().lose('b')
    const advice = world.advice()
    const refusals = [await failureOf(world.restore()), await failureOf(world.restore(true))]
    for (const text of [advice, ...refusals]) {
      assert.match(text, obstacle, text)
      assert.not.match(text, '--force')
    }
  })

test('a backup from before a scale-down needs all of its instances', async () => {
  const world = new World({
    tasks: [{ name: 'main', process: { command: ['db'] }, handoff: ['move'] }],
  })
  const scale = (count) => world.request({ type: 'scale-job', job: 'db', count, ifMatch: null })
  const begun = planVolumes(world.view, [])
  assert.equal(scaledSince(begun, world.view), [])
  assert.ok(scale(1).ok)
  assert.equal(planVolumes(world.view, []).shrinking, ['db'])
  assert.match(await failureOf(world.restore()), 'starling scale db 2')
  assert.ok(scale(2).ok)
  assert.equal(scaledSince(begun, world.view), ['db'])
  assert.equal(planVolumes(world.view, []).shrinking, [])
  assert.is(await failureOf(world.restore()), 'succeeded')
})

for (const isMissing of [true, false])
  test(`a backup lacks a stopped job's volume until its recovery ends (missing: ${isMissing})`, () => {
    const spec = { id: 'db', count: 2, constraints: apart, volumes: [{ ...data, copies: 1 }] }
    const world = new World(spec)
    const { id: volume, slot } = world.saved.find(({ member }) => member === 'a')
    const outcome = { at: 1, archives: ['0'.repeat(64)] }
    world.tell('a', { type: 'volume-copied', volume, outcome })
    assert.ok(world.request({ type: 'delete-job', job: 'db', ifMatch: null }).ok)
    world.advance(30_000)
    if (!isMissing) world.lose('a')
    const lacking = () => planVolumes(world.view, []).unavailable.map(nameOfVolume)
    const recovery = { type: 'delete-volume', member: 'a', volume, goesOn: true, isMissing }
    assert.ok(world.request(recovery).ok)
    world.advance(30_000)
    assert.equal(lacking(), [`db/${slot}:data`])
    world.submit('b', spec)
    world.advance(60_000)
    assert.equal(lacking(), [])
  })

test('a pending job does not take the capacity of a job that is being restored', async () => {
  const tasks = [{ name: 'main', process: { command: ['x'] }, resources: { cpu: 3000 } }]
  const world = new World({ tasks })
  for (const id of ['one', 'two']) world.submit('a', { id, count: 3, tasks })
  world.advance(20_000)
  await world.restore()
  assert.equal(world.outcome(), ['restored data on a', 'restored data on b'])
})

test('a restore is refused if the volume now belongs to its node', async () => {
  const world = new World()
  world.submit('a', { id: 'db', constraints: apart, volumes: [{ ...data, keep: 'node' }] })
  world.advance(60_000)
  assert.match(await failureOf(world.restore()), 'the job now uses data (keep: node)')
})

test('the advised restore succeeds', async () => {
  const world = new World().lose('b')
  assert.match(world.advice(), 'backups restore db --force')
  await world.restore(true)
  assert.equal(world.outcome(), ['restored data on a', 'restored data on c'])
})

test('no restore is advised for a job that was not checked', () => {
  const world = new World({ volumes: [{ ...data, size: 1 }] }, { jobs: [...'rstuvwxyz'] }).lose('b')
  assert.match(world.advice('z'), '`starling status z`')
  assert.match(world.advice('z', 'z'), 'backups restore z --force')
})

for (const volumes of [[cache], [cache, data]])
  test(`instances return to their restored ${volumes.map(({ name }) => name)}`, async () => {
    const world = new World({ volumes })
    await world.restore()
    const expected = volumes.flatMap(({ name }) =>
      [...'ab'].map((it) => `restored ${name} on ${it}`),
    )
    assert.equal(world.outcome(), expected)
  })

test('--force promises no restore of a volume that the backup lacks', async () => {
  const world = new World().lose('b')
  world.saved.splice(
    world.saved.findIndex(({ node }) => node === 'b'),
    1,
  )
  assert.match(
    await failureOf(world.restore()),
    '--force deletes it, and the backup does not have it',
  )
})

test('a replaced restore does not advise ending its replacement', async () => {
  const world = new World()
  const first = await world.restore()
  await world.io.client.delete('/v1/restores/db', { stagedOnly: true, force: true })
  const failure = await failureOf(lookAtRestore(world.io.client, 'db', first))
  assert.match(failure, 'replaced')
  assert.not.match(failure, '--force')
})

test('a cancellation in time keeps the old data', async () => {
  const world = new World()
  await world.restore()
  await cancelRestore(world.io, 'db', false)
  assert.equal(world.outcome(), ['old data on a', 'old data on b'])
})

test('a cancellation at an agent that has missed the swap is too late', async () => {
  const world = new World()
  await world.restore()
  const stepAt = (member: string) => world.core(member).view().restores()[0]?.step
  assert.ok(world.network.until(() => stepAt('a') === 'stopping', 1000, 1))
  world.network.partition(['a', 'b'], ['c'])
  assert.ok(world.network.until(() => stepAt('a') === undefined, 60_000, 1))
  const failure = await failureOf(cancelRestore(world.io, 'db', false))
  assert.match(failure, 'too late to cancel', failure)
  assert.equal(world.outcome(), ['restored data on a', 'restored data on b'])
})

test('a restored volume never gets the ID of another', () => {
  const taken = new Set<string>()
  for (let i = 0; i < 2000; i++) taken.add(unusedVolumeId('abcd', 'data', taken))
  assert.is(taken.size, 2000)
})

test.run()
