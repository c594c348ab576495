/** Whether the state and the volumes of a backup are current, on real cores in virtual time. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Status } from '../../../../node/features/backup/scheduled/documents.ts'
import { ended, failure, reporterOf } from '../../../../node/features/backup/scheduled/status.ts'
import {
  missesSnapshot,
  planVolumes,
} from '../../../../node/features/backup/scheduled/volume-plan.ts'
import { catchUp } from '../../../../node/features/deletions/catch-up.ts'
import { hashesOf, versionsOf } from '../../../../node/features/deletions/versions.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const tests = suite('current backups')

function clusterOf(members: string, init = {}): Agents {
  const agents = new Agents(init)
  for (const member of members) agents.start(member, { disk: 1000 })
  agents.advance(5000)
  return agents
}

function write(agents: Agents, member: string, command: object): void {
  agents.ask(member, { copies: null, ifMatch: null, ...command } as Command)
}

function catchUpAt(
  agents: Agents,
  self: string,
  meanwhile = (): void => {},
): Promise<string | undefined> {
  let rounds = 0
  return catchUp({
    view: () => agents.core(self).view(),
    versionsAt: async (member, hashes) =>
      agents.network.isRunning(member) && agents.network.connects(self, member)
        ? versionsOf(agents.core(member).view(), hashes)
        : undefined,
    async pause() {
      agents.advance(500)
      meanwhile()
      return ++rounds < 60
    },
  })
}

for (const [members, down, isCurrent] of [
  ['a', '', true],
  ['ab', 'b', false],
  ['abc', 'c', true],
  ['abc', 'bc', false],
  ['abcde', 'de', false],
] as const)
  tests(
    `with ${down.length} of ${members.length} nodes down, the state is ${isCurrent ? 'current' : 'in doubt'}`,
    async () => {
      const agents = clusterOf(members)
      for (const member of down) agents.powerOff(member)
      assert.is((await catchUpAt(agents, 'a')) === undefined, isCurrent)
      for (const member of down) write(agents, 'a', { type: 'forget-node', member })
      agents.advance(2000)
      assert.is(await catchUpAt(agents, 'a'), undefined, 'once they are forgotten')
    },
  )

tests('reclaimed spot machines do not count', async () => {
  const conditions = [{ code: 'spot-reclaimed', message: '' }]
  const agents = clusterOf('abc', { nodeOf: (member) => (member === 'a' ? {} : { conditions }) })
  for (const member of 'bc') {
    agents.tell(member, { type: 'leave-requested', keepTasks: false })
    agents.advance(30_000)
  }
  assert.is(await catchUpAt(agents, 'a'), undefined)
})

for (const [how, command] of Object.entries({
  'in use': undefined,
  drained: { type: 'drain-node', draining: true },
  'drained with a deadline': { type: 'drain-node', draining: true, deadlineMs: 15_000 },
  cordoned: { type: 'cordon-node', cordoned: true },
}))
  tests(
    `nodes that were stopped while ${how} count, because they may be back behind a partition`,
    async () => {
      const agents = clusterOf('abc')
      for (const member of 'bc') {
        if (command) write(agents, member, { ...command, member })
        agents.tell(member, { type: 'leave-requested', keepTasks: false })
        agents.advance(30_000)
        assert.is(agents.core('a').view().memberState(member), 'left')
      }
      agents.network.partition(['a'], ['b', 'c'])
      for (const member of 'bc') agents.start(member)
      agents.advance(30_000)
      write(agents, 'b', { type: 'set-variables', changes: { x: '1' }, copies: 2 })
      agents.advance(3000)
      assert.ok(agents.replies.pop()!.reply.ok)
      assert.match(String(await catchUpAt(agents, 'a')), 'could not catch up with b, c')
      for (const member of 'bc') write(agents, 'a', { type: 'forget-node', member })
      agents.advance(2000)
      assert.is(await catchUpAt(agents, 'a'), undefined)
    },
  )

tests(
  'a node reads its records once for any number of proofs, until one of them changes',
  async () => {
    const agents = clusterOf('a')
    const real = agents.core('a').view()
    let reads = 0
    const records = () => {
      reads++
      return real.records()
    }
    const view = { ...real, records }
    const hashes = await hashesOf(view)
    await Promise.all([1, 2, 3].map(() => versionsOf(view, hashes)))
    assert.is(reads, 1)
    write(agents, 'a', { type: 'set-variables', changes: { x: '1' } })
    agents.advance(1000)
    const answers = await Promise.all([1, 2, 3].map(() => versionsOf(view, hashes)))
    assert.equal([reads, answers.map(({ versions }) => versions.length)], [2, [1, 1, 1]])
  },
)

tests('one node of two is current after the other was shut down', async () => {
  const agents = clusterOf('ab')
  agents.tell('b', { type: 'leave-requested', keepTasks: false })
  agents.advance(30_000)
  assert.is(await catchUpAt(agents, 'a'), undefined)
})

tests('a current state has every write that two nodes have acknowledged', async () => {
  const members = [...'abcde']
  const verdicts = new Set<boolean>()
  const holds = async (writers: string[], down: string[], delayMs: number): Promise<void> => {
    const agents = clusterOf('abcde')
    agents.network.partition(
      writers,
      members.filter((each) => !writers.includes(each)),
    )
    agents.advance(30_000)
    write(agents, writers[0]!, { type: 'set-variables', changes: { x: '1' }, copies: 2 })
    agents.advance(3000)
    assert.ok(agents.replies.pop()!.reply.ok)
    for (const member of down) agents.powerOff(member)
    agents.network.healAll()
    agents.advance(delayMs)
    const isCurrent = (await catchUpAt(agents, 'a')) === undefined
    verdicts.add(isCurrent)
    if (isCurrent) assert.is(agents.core('a').view().variable('x')?.value, '1')
  }
  const some = (minLength: number) => fc.subarray(members.slice(1), { minLength, maxLength: 2 })
  await fc.assert(fc.property(some(2), some(0), fc.nat(20_000), holds), {
    numRuns: 15,
    examples: [
      [['d', 'e'], ['d', 'e'], 0],
      [['d', 'e'], ['d'], 60_000],
    ],
  })
  assert.is(verdicts.size, 2)
})

tests('an agent catches up although another one is always ahead', async () => {
  const agents = clusterOf('abc')
  const seenAt = (member: string): number =>
    Number(agents.core(member).view().variable('x')?.value ?? 0)
  const count = (): void => {
    const next = seenAt('b') + 1
    write(agents, 'b', { type: 'set-variables', changes: { x: String(next) } })
    while (seenAt('b') < next) agents.advance(0.25)
    assert.ok(seenAt('a') < next)
  }
  count()
  assert.is(await catchUpAt(agents, 'a', count), undefined)
  assert.ok(seenAt('a') >= 1)
})

tests(
  'the volume of a drained instance is outdated, unless it is replicated or the job is stopped',
  () => {
    const agents = clusterOf('abc')
    const volume = { name: 'own', size: 1, snapshot: ['dump'] }
    const spec = {
      id: 'db',
      count: 2,
      constraints: [{ attribute: 'node.id', operator: 'unique' }],
      volumes: [volume, { ...volume, name: 'same', replicated: true }],
      tasks: [{ name: 'main', process: { command: ['serve'] } }],
    }
    const view = () => agents.core('a').view()
    const planAfter = (command: object) => {
      write(agents, 'a', command)
      agents.advance(30_000)
      const { single, replicated } = planVolumes(view(), [])
      return [single.map((each) => missesSnapshot(each, view())), replicated.flat().length]
    }
    assert.equal(planAfter({ type: 'submit-job', mode: 'create', spec }), [[false, false], 2])
    const { member } = view().volumes()[0]!
    assert.equal(planAfter({ type: 'drain-node', member, draining: true, deadlineMs: 1000 }), [
      [true, false],
      2,
    ])
    assert.equal(planAfter({ type: 'delete-job', job: 'db' }), [[false, false, false, false], 0])
  },
)

tests('one node reports the alert until a backup is complete', () => {
  const agents = clusterOf('abc')
  const view = agents.core('c').view()
  const begun = (status: Status, member: string): Status => ({
    ...status,
    last: { id: 'id', member, startedAt: 1, state: 'running', bytes: 0, problems: [], live: [] },
  })
  const first = begun({ series: 's', since: 0, failures: 0 }, 'a')
  const failed = ended(first, failure('no bucket'), 2)
  const retry = begun(failed, 'b')
  const complete = ended(retry, { ...failure(''), state: 'complete', problems: [] }, 3)
  const all = [
    first,
    failed,
    retry,
    ended(retry, failure('no bucket'), 3),
    complete,
    begun(complete, 'a'),
  ]
  assert.equal(
    all.map((each) => reporterOf(each, view)),
    [undefined, 'a', 'a', 'a', undefined, undefined],
  )
  agents.powerOff('a')
  agents.advance(30_000)
  assert.match(reporterOf(retry, agents.core('c').view())!, /^[bc]$/)
})

tests.run()
