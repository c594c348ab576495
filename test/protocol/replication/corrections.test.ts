/** Two nodes acknowledge a write with a wrong time. One of them misses the step back, and returns later. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { seedsOf } from '../worlds/seeds.ts'

const corrections = suite('protocol/replication/corrections')
const second = 1000
const errorMs = 200 * second

/** A variable keeps several versions, and a secret keeps one. */
const objects = {
  variable: {
    command: (value) => ({ type: 'set-variables', changes: { x: value } }),
    read: (view) => view.variable('x')?.value ?? null,
  },
  secret: {
    command: (value) =>
      value === null
        ? { type: 'delete-secret', name: 'x', ifMatch: null }
        : {
            type: 'set-secret',
            name: 'x',
            sealed: { key: 'k', text: value },
            valueId: value,
            mode: 'upsert',
            ifMatch: null,
          },
    read: (view) => view.secret('x')?.valueId ?? null,
  },
}

function restart(agents, members, clockMs) {
  const running = agents.network.running()
  for (const member of members) if (running.includes(member)) agents.powerOff(member)
  agents.advance(second)
  for (const member of members) agents.start(member, {}, clockMs)
}

/** `values`: those from before the fault, from the wrong time, and from after the step back. */
function run(story) {
  const { kind, values, holder, isOff, pairMs, quorumMs, awayMs, returnMs, restartsAll } = story
  const { command, read } = objects[kind]
  const { seed = 1, config, overwrites = 0 } = story
  const random = new Random(seed)
  let isLossy = false
  const isLost = () => isLossy && random.chance(1, 4)
  const agents = new Agents({ isQuiet: true, startMs: 1_800_000_000_000, seed, config, isLost })
  const write = (member, value, copies = 2) => {
    if (value === undefined) return
    agents.ask(member, { ...command(value), copies })
    agents.advance(2 * second)
    assert.ok(agents.replies.at(-1).reply.ok, JSON.stringify(story))
  }
  for (const member of 'abcde') agents.start(member)
  agents.advance(15 * second)
  write('c', values[0])
  agents.network.partition([...'ab'], [...'cde'])
  if (pairMs === 0) agents.advance(errorMs)
  restart(agents, 'ab', pairMs)
  agents.advance(story.steadyMs)
  write('a', values[1])
  if (isOff) agents.powerOff(holder)
  const other = holder === 'a' ? 'b' : 'a'
  if (overwrites > 0) agents.network.cut('a', 'b')
  for (let left = overwrites; left > 0; left--) write(other, `overwrite${left}`, 1)
  if (quorumMs !== 0) restart(agents, 'cde', quorumMs)
  agents.advance(30 * second)
  agents.network.healAll()
  agents.network.partition([holder], [...'abcde'.replace(holder, '')])
  agents.advance(30 * second)
  const between = overwrites > 0 ? 'overwrite1' : values[1]
  assert.is(read(agents.core('c').view()), between, JSON.stringify(story))
  write('c', values[2])
  if (restartsAll) restart(agents, 'abcde'.replace(holder, ''), quorumMs)
  agents.advance(awayMs)
  isLossy = story.isLossy
  if (isOff) agents.start(holder, {}, returnMs)
  agents.network.healAll()
  agents.advance(20 * second)
  isLossy = false
  agents.advance(45 * second)
  const last = values[2] === undefined ? between : values[2]
  for (const member of 'abcde')
    assert.is(read(agents.core(member).view()), last, `${member} in ${JSON.stringify(story)}`)
  assert.ok(agents.areEqual(), JSON.stringify(story))
}

const usual = {
  values: ['old', 'first', 'second'],
  holder: 'a',
  isOff: true,
  pairMs: errorMs,
  quorumMs: 0,
  steadyMs: 30 * second,
  awayMs: errorMs,
  returnMs: 0,
}

for (const kind of Object.keys(objects))
  corrections(`the original of a ${kind} does not replace a later write`, () =>
    run({ ...usual, kind }),
  )

corrections('an original does not return after the tombstone of its key has expired', () => {
  const config = { tombstoneTtlMs: 300 * second }
  run({ ...usual, kind: 'secret', values: ['old', 'first', null], config, awayMs: 700 * second })
})

corrections('a version that was replaced in the wrong time does not return', () => {
  for (const awayMs of [3 * second, errorMs])
    run({ ...usual, kind: 'secret', overwrites: 3, awayMs })
})

corrections('a second copy does not replace a secret while messages are lost', () => {
  for (const seed of seedsOf(74, 81))
    run({ ...usual, kind: 'secret', awayMs: 3 * second, isLossy: true, seed })
})

corrections('a correction does not cover the writes of a node that runs from an old disk', () => {
  const agents = new Agents({ isQuiet: true, startMs: 1_800_000_000_000 })
  const write = (member, value) => {
    agents.ask(member, { ...objects.variable.command(value), copies: 2 })
    agents.advance(5 * second)
  }
  for (const member of 'abcde') agents.start(member)
  agents.advance(15 * second)
  const restore = agents.copyDisk('a')
  for (let life = 0; life < 2; life++) {
    restart(agents, 'a', 0)
    agents.advance(15 * second)
  }
  agents.network.partition([...'ab'], [...'cde'])
  restart(agents, 'ab', 100 * errorMs)
  agents.advance(30 * second)
  write('a', 'first')
  agents.powerOff('a')
  agents.network.healAll()
  agents.advance(30 * second)
  restore()
  agents.start('a', {}, 0)
  agents.advance(30 * second)
  write('a', 'second')
  agents.advance(30 * second)
  for (const member of 'abcde')
    assert.is(objects.variable.read(agents.core(member).view()), 'second', member)
})

corrections('the last acknowledged write wins, whoever returns when', () => {
  for (const seed of seedsOf(1, 12)) {
    const random = new Random(seed)
    const [pairMs, quorumMs] = random.pick([
      [errorMs, 0],
      [errorMs, -errorMs],
      [0, -errorMs],
    ])
    run({
      seed,
      kind: random.pick(Object.keys(objects)),
      values: random.pick([
        ['old', 'first', 'second'],
        [undefined, 'first', 'second'],
        ['old', 'first', undefined],
        ['old', 'first', null],
        ['old', null, 'second'],
      ]),
      holder: random.pick(['a', 'b']),
      isOff: random.chance(2, 3),
      pairMs,
      quorumMs,
      steadyMs: random.pick([3, 30]) * second,
      overwrites: random.pick([0, 0, 1, 3]),
      isLossy: random.chance(1, 2),
      restartsAll: random.chance(1, 3),
      awayMs: random.pick([3, 100, 250]) * second,
      returnMs: random.pick([0, errorMs, -errorMs]),
    })
  }
})

corrections.run()
