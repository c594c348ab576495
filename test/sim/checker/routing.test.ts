/** The checker of routing raises no false alarm, and finds each of several faults of the core. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { WrittenServices } from '../../../protocol/placement/state/written-services.ts'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { Run } from '../../../sim/scenario/run.ts'

const test = suite('sim/checker/routing')

const jobs = 'jobs: 1, count: 3, ports: 100%, fields: { services: [{ name: routed, port: http }] }'
const scenario = `
name: routing
about: Services and labels are written on both sides of a network partition.
start: warm
members: { count: 3 }
workload:
  - { load: jobs, folder: front, ${jobs} }
  - { load: jobs, folder: back, ${jobs} }
  - { load: commands, at: 5s, mean: 500ms, acts: [write-service, relabel] }
faults:
  - { fault: cut, at: 10s, target: { count: 1 }, for: 15s }
  - { fault: restart-agent, at: 30s, target: { count: 1 }, for: 1s }
durations: { safety: 40s, liveness: 30s }`

function runs(): Run[] {
  return [1, 2, 3].map((seed) => {
    const run = new Run({ ...parseScenario(scenario, 'routing.yaml'), seed })
    for (const _ of run.steps());
    return run
  })
}

test('all nodes route as the documents say, and each case is met', () => {
  const all = runs()
  for (const { violations } of all) assert.equal(violations, [])
  for (const name of ['joined', 'listed', 'left', 'foreign'] as const)
    assert.ok(
      all.some(({ routing }) => routing!.counts[name] > 0),
      name,
    )
})

const { prototype } = WrittenServices
const { instance, joinersOf, refresh } = prototype

const mutants: { readonly [fault: string]: Partial<WrittenServices> } = {
  'finds no instance that has joined': { joinersOf: () => [] },
  'keeps an instance that has left': {
    instance(this: WrittenServices, id) {
      const found = instance.call(this, id)
      return found && { ...found, leaves: [] }
    },
  },
  'misses the changes of a known service': {
    refresh(this: WrittenServices, document) {
      return this.service(document.replace('service:', '')) ? [] : refresh.call(this, document)
    },
  },
}

for (const [fault, methods] of Object.entries(mutants))
  test(`a mutant is found that ${fault}`, () => {
    Object.assign(prototype, methods)
    try {
      assert.match(runs().flatMap(({ violations }) => violations)[0], /^routing: n\d routes /)
    } finally {
      Object.assign(prototype, { instance, joinersOf, refresh })
    }
  })

test.run()
