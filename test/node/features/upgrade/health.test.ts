import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { faultIn, type Sight } from '../../../../node/features/upgrade/health.ts'
import { gistOf } from '../../../../node/features/upgrade/installed.ts'

const health = suite('the health of a new agent')

const task = { name: 'main', restarts: 0, pid: 7 }
const web = { id: 'web.0.a', job: 'web', slot: 0, state: 'running', healthy: true } as const
const members = { alive: 5, suspect: 0, down: 0, left: 0 }
const before: Sight = {
  cluster: { members, storageFailed: false, servicePath: 'nftables' },
  node: { runtimes: ['process', 'docker'], address: 'h', addresses: ['/dns/h/tcp/1'] },
  ...{
    downWithVersion: ['old'],
    unreadableJobs: ['odd'],
    allocations: [{ ...web, tasks: [task] }],
  },
}

const cluster = (change: object) => ({ cluster: { ...before.cluster, ...change } })
const node = (change: object) => ({ node: { ...before.node, ...change } })
const instance = (change: object) => ({ allocations: [{ ...web, tasks: [task], ...change }] })

/** Each row has what is different now, and the fault. A `!` marks those that cannot pass. */
const rules: [Partial<Sight>, string | undefined][] = [
  [{}, undefined],
  [{ allocations: [] }, undefined],
  [instance({ state: 'stopping', healthy: false, tasks: [] }), undefined],
  [cluster({ members: { ...members, alive: 3 }, servicePath: 'proxy' }), undefined],
  [instance({ tasks: [{ ...task, pid: 8 }] }), '!the task main of web/0 did not keep running'],
  [instance({ tasks: [{ ...task, restarts: 1 }] }), '!the task main of web/0 did not keep running'],
  [instance({ state: 'failed' }), '!web/0 has failed'],
  [{ unreadableJobs: ['odd', 'new'] }, '!the agent could not read the jobs new:'],
  [instance({ healthy: false }), 'web/0 was no longer healthy'],
  [cluster({ members: { ...members, alive: 2 } }), 'the agent reached only 1 of the 4 other nodes'],
  [{ downWithVersion: ['old', 'b'] }, 'the agent did not reach b,'],
  [cluster({ storageFailed: true }), 'the agent could not write to its disk'],
  [cluster({ servicePath: 'host-ports' }), 'the agent did not serve the virtual IPs of services'],
  [node({ runtimes: ['process'] }), 'the agent lacked the runtime docker'],
  [node({ addresses: ['/dns/h/tcp/2'] }), 'the agent was unreachable at h'],
]

for (const [change, expected] of rules)
  health(`${JSON.stringify(change).slice(0, 100)}: ${expected ?? 'well'}`, () => {
    const fault = faultIn(before, { ...before, ...change })
    const said = fault && `${fault.isFinal ? '!' : ''}${fault.reason}`
    assert.is(said?.slice(0, expected?.length), expected)
  })

for (const [complaint, gist] of [
  [
    'file:///a.js:1\n  x()\n\nTypeError: x is odd\n    at a.js\n\nNode.js v24',
    'TypeError: x is odd',
  ],
  ['{"level":"info","msg":"stopped"}\nerror: there is no setting a\n', 'there is no setting a'],
  ['{"level":"fatal","err":{"message":"a \\"b\\""},"msg":"a bug"}', 'a \\"b\\"'],
  ['tar: node: No space left on device\ntar: Exiting', 'tar: node: No space left on device'],
  ['{"level":"info","msg":"stopped"}\n', ''],
] as const)
  health(`the gist of a complaint is "${gist}"`, () => assert.is(gistOf(complaint), gist))

health.run()
