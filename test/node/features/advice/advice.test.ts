/** Each kind of advice, and the cluster that calls for it. What is well gets none. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../../node/api/allocations.ts'
import type { Job } from '../../../../node/api/jobs.ts'
import type { Node } from '../../../../node/api/nodes.ts'
import type { Use } from '../../../../node/api/usage.ts'
import type { Observed } from '../../../../node/features/advice/advice.ts'
import { adviseOnJobs } from '../../../../node/features/advice/jobs.ts'
import { adviseOnNodes } from '../../../../node/features/advice/nodes.ts'
import { adviseOnRequests } from '../../../../node/features/advice/requests.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { jobSchema } from '../../../../protocol/records/job/job.ts'

const advice = suite('advice')

const now = 1_800_000_000_000
const hourMs = 3_600_000

function nodeNamed(name: string, more: Partial<Node> = {}): Node {
  const capacity = { cpu: 4000, memory: 8000, disk: 1000, gpu: 0 }
  const used = { cpu: 100, memory: 1000, disk: 100, gpu: 0 }
  return { name, state: 'alive', labels: {}, troubles: [], capacity, used, ...more } as Node
}

function jobWith(fields: { [name: string]: unknown } = {}): Job {
  const checked = check(jobSchema, {
    id: 'web',
    count: 2,
    tasks: [
      {
        name: 'main',
        process: { command: ['x'] },
        resources: { cpu: 1000, memory: 1024 },
        ports: [{ name: 'http' }],
        checks: [{ type: 'tcp', port: 'http' }],
      },
    ],
    services: [{ name: 'web', port: 'http' }],
    ...fields,
  })
  if (!checked.ok) throw new Error(JSON.stringify(checked.issues))
  const spec = checked.value
  return { id: spec.id, type: spec.type, count: spec.count, spec } as Job
}

function runningOn(...nodes: string[]): Allocation[] {
  return nodes.map((node, slot) => ({ job: 'web', slot, node, state: 'running' }) as Allocation)
}

function usesOf(most: { cpu: number; memory: number }, sinceMs = 6 * hourMs): Use[] {
  return [0, 1].map(
    (slot) => ({ job: 'web', slot, most: { ...most, since: now - sinceMs } }) as Use,
  )
}

function observed(more: Partial<Observed> = {}): Observed {
  return {
    nodes: [nodeNamed('n1'), nodeNamed('n2')],
    jobs: [jobWith()],
    allocations: runningOn('n1', 'n2'),
    uses: usesOf({ cpu: 900, memory: 900 }),
    lapses: new Map(),
    ...more,
  }
}

function kindsOf(cluster: Observed): string[] {
  const all = [
    ...adviseOnRequests(cluster, now),
    ...adviseOnJobs(cluster),
    ...adviseOnNodes(cluster),
  ]
  return all.map(({ kind }) => kind)
}

advice('a cluster that is well gets none', () => {
  assert.equal(kindsOf(observed()), [])
})

const cases: [string, Partial<Observed>][] = [
  ['asks-too-much', { uses: usesOf({ cpu: 900, memory: 100 }) }],
  ['asks-too-little', { uses: usesOf({ cpu: 2000, memory: 900 }) }],
  ['asks-too-little', { uses: usesOf({ cpu: 900, memory: 2000 }) }],
  ['asks-too-little', { uses: usesOf({ cpu: 900, memory: 1000 }) }],
  ['no-check', { jobs: [jobWith({ tasks: withoutChecks() })] }],
  ['one-instance', { jobs: [jobWith({ count: 1 })], allocations: runningOn('n1') }],
  ['uneven-spread', { allocations: runningOn('n1', 'n1') }],
  [
    'limited-node',
    {
      nodes: [
        nodeNamed('n1', { conditions: [{ code: 'disk-full', message: 'its disk is full' }] }),
        nodeNamed('n2'),
      ],
    },
  ],
  ['hot-node', { uses: [{ node: 'n1', job: 'web', cpu: 100, memory: 7900 } as Use] }],
  ['clock-off', { nodes: [nodeNamed('n1', { clockAheadMs: -90_000 }), nodeNamed('n2')] }],
  ['flapping-node', { lapses: new Map([['n2', 5]]) }],
]

function withoutChecks() {
  const resources = { cpu: 1000, memory: 1024 }
  return [{ name: 'main', process: { command: ['x'] }, resources, ports: [{ name: 'http' }] }]
}

for (const [kind, change] of cases)
  advice(kind, () => {
    assert.equal(kindsOf(observed(change)), [kind])
  })

advice('what would come free is counted over all instances', () => {
  const [found] = adviseOnRequests(observed({ uses: usesOf({ cpu: 100, memory: 200 }) }), now)
  assert.equal(found!.change, { memory: 272, cpu: 150 })
  assert.equal(found!.frees, { cpu: 2 * 850, memory: 2 * (1024 - 272) })
})

advice('a job that was watched for some minutes only gets no advice on what it asks for', () => {
  assert.equal(kindsOf(observed({ uses: usesOf({ cpu: 1, memory: 1 }, 600_000) })), [])
})

advice('what an autoscaler follows is left alone', () => {
  const jobs = [jobWith({ autoscale: { min: 1, max: 9, cpu: 50 } })]
  const [found] = adviseOnRequests(observed({ jobs, uses: usesOf({ cpu: 100, memory: 200 }) }), now)
  assert.equal(found!.change, { memory: 272 })
})

advice('zones count for the spread where all nodes have one', () => {
  const zoned = ['a', 'a', 'b', 'b'].map((zone, i) => nodeNamed(`n${i}`, { labels: { zone } }))
  const inOneZone = observed({ nodes: zoned, allocations: runningOn('n0', 'n1') })
  assert.equal(kindsOf(inOneZone), ['uneven-spread'])
  assert.match(adviseOnJobs(inOneZone)[0]!.todo, /label\.zone/)
})

advice('the first OOM kill at the present limit calls for more memory', () => {
  const after = (limit: number) => {
    const tasks = [{ name: 'main', cause: { code: 'out-of-memory', limit } }]
    const allocations = [{ job: 'web', state: 'failed', tasks }]
    return adviseOnRequests(observed({ allocations, uses: [] }), now).map(({ change }) => change)
  }
  assert.equal([after(1024), after(512)], [[{ memory: 2048 }], []])
})

advice('a job that cannot have a second instance is not told to scale', () => {
  for (const fields of [{ singleton: true }, { fixedCount: 'it has one master' }]) {
    const jobs = [jobWith({ count: 1, ...fields })]
    assert.equal(adviseOnJobs(observed({ jobs, allocations: runningOn('n1') })), [])
  }
})

advice.run()
