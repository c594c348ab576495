/** The nodes swap the volumes of a job for staged ones, on real cores. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const test = suite('restore of volumes')
const previous = 'db@before20300101000000'
const staged = ['00000000.data', '00000001.data']
const tasks = [{ name: 'main', process: { command: ['serve'] } }]

/** Two nodes run an instance each, and have its staged volume. Clients ask the third one. */
class World extends Agents {
  readonly old: string[]

  constructor(more = {}, ofNodes = {}) {
    super({ nodeOf: () => ofNodes })
    for (const member of ['a', 'b', 'c']) this.start(member, { disk: 1000 })
    this.advance(20_000)
    const constraints = [
      { attribute: 'node.id', operator: '!=', value: 'c' },
      { attribute: 'node.id', operator: 'unique' },
    ]
    this.submit(
      'c',
      { id: 'db', count: 2, constraints, tasks, volumes: [{ name: 'data', size: 1 }], ...more },
      1,
    )
    this.advance(60_000)
    this.old = this.inUse()
    assert.is(this.old.length, 2)
    for (const { member, slot } of this.seen().volumes('db')) {
      const owner = { job: 'db@restoring', slot, name: 'data', size: 1 }
      this.tell(member, { type: 'volume-restored', volume: staged[slot], owner })
    }
    this.advance(1000)
  }

  seen() {
    return this.core('c').view()
  }

  inUse(): string[] {
    return this.seen()
      .volumes('db')
      .flatMap(({ id, state }) => (state === 'in-use' ? id : []))
  }

  /** Returns the refusal, if there is one. */
  command(command: object): string | undefined {
    this.ask('c', { job: 'db', copies: 1, ...command })
    this.advance(60_000)
    return this.replies.pop()!.reply.problem?.detail
  }

  restore(kept = this.old): string | undefined {
    return this.command({
      type: 'restore-volumes',
      restore: { backup: 'b1', volumes: staged, previous },
      kept,
      lost: [],
    })
  }
}

for (const [name, more] of Object.entries({
  'a service': {},
  'a singleton': { singleton: true },
  'a job that may leave its volumes': { volumes: [{ name: 'data', size: 1, onLost: 'new' }] },
}))
  test(`${name} restarts on the staged volumes, and keeps its history`, () => {
    const world = new World(more)
    const history = world.seen().history('db')
    assert.is(world.restore(), undefined)
    assert.equal(
      [world.inUse(), world.seen().job('db').healthy, world.seen().restores()],
      [staged, 2, []],
    )
    assert.equal(
      world
        .seen()
        .volumes(previous)
        .map(({ id }) => id),
      world.old,
    )
    assert.equal(world.seen().history('db'), history)
    assert.is(world.seen().why('db').note, undefined)
  })

test('why names the restore from its first step', () => {
  const world = new World()
  const restore = { backup: 'b1', volumes: staged, previous }
  world.ask('c', {
    type: 'restore-volumes',
    job: 'db',
    copies: 1,
    restore,
    kept: world.old,
    lost: [],
  })
  assert.ok(world.network.until(() => world.seen().restores()[0].step === 'stopping', 1000, 1))
  assert.is(world.seen().why('db').cause?.code, 'volume-restoring')
})

test('nothing is swapped while an instance may still run, and the return of its node finishes it', () => {
  const world = new World()
  world.powerOff('b')
  world.restore()
  assert.equal(world.seen().restores(), [
    { job: 'db', backup: 'b1', step: 'stopping', members: ['b'] },
  ])
  assert.equal(
    [world.seen().volumes(previous), world.seen().why('db').cause.code],
    [[], 'volume-restoring'],
  )
  world.start('b', { disk: 1000 })
  world.advance(60_000)
  assert.equal(world.inUse(), staged)
})

test('a stopped job does not start on a half-finished swap, whose cancellation needs force', () => {
  const world = new World()
  const { spec } = world.seen().job('db')
  world.command({ type: 'delete-job', ifMatch: null })
  world.powerOff('b')
  world.restore()
  assert.is(world.command({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null }), undefined)
  assert.match(world.command({ type: 'cancel-restore' }), 'partly restored')
  assert.equal(world.inUse(), [])
  world.command({ type: 'cancel-restore', isForced: true })
  assert.is(world.inUse().length, 1)
})

test('a cancellation needs force while a node is down that may still swap', () => {
  const world = new World()
  world.powerOff('b')
  world.restore()
  assert.match(world.command({ type: 'cancel-restore' }) ?? 'accepted', 'b is down')
  assert.equal([world.seen().restores().length, world.seen().job('db').healthy], [1, 0])
  assert.is(world.command({ type: 'cancel-restore', isForced: true }), undefined)
  assert.equal([world.seen().restores().length, world.seen().job('db').healthy], [0, 1])
})

test('a cancellation that races the swap leaves all instances on the same data', () => {
  const outcomes = new Set<string>()
  for (const member of ['a', 'b'])
    for (const delayMs of [0, 5, 10, 15, 20, 30, 50, 100, 200, 400, 2000]) {
      const world = new World()
      const restore = { backup: 'b1', volumes: staged, previous }
      const about = { job: 'db', copies: 1 }
      world.ask(member, { type: 'restore-volumes', ...about, restore, kept: world.old, lost: [] })
      world.advance(delayMs)
      world.ask(member, { type: 'cancel-restore', ...about })
      world.advance(30_000)
      outcomes.add(
        world
          .inUse()
          .map((id) => (staged.includes(id) ? 'restored' : 'old'))
          .join(),
      )
      assert.equal(world.seen().restores(), [])
    }
  assert.equal([...outcomes], ['old,old', 'restored,restored'])
})

test('a restore that has replaced another is cancelled only with force', () => {
  const world = new World()
  const restore = { backup: 'b1', volumes: staged, previous }
  const begin = {
    type: 'restore-volumes',
    job: 'db',
    copies: 1,
    restore,
    kept: world.old,
    lost: [],
  }
  world.powerOff('b')
  for (let i = 0; i < 2; i++) {
    world.ask('c', begin)
    world.advance(50)
  }
  assert.match(world.command({ type: 'cancel-restore' }) ?? 'accepted', 'partly restored')
})

test('staged volumes on a node that is down are deleted without force', () => {
  const world = new World()
  world.powerOff('b')
  world.advance(60_000)
  assert.is(world.command({ type: 'cancel-restore' }), undefined)
  assert.equal(world.seen().restores(), [])
})

test('it is refused for unknown volumes, a running batch job and older agents', () => {
  assert.match(new World().restore([]), 'have changed')
  assert.match(new World({ type: 'batch' }).restore(), 'is running')
  assert.match(new World({}, { hasCausalContext: false }).restore(), 'older release')
})

test.run()
