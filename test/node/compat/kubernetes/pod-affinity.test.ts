/** Pod affinity, anti-affinity and topology spread hold across workloads. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jobOf, translate } from './translate/workload.ts'
import { World } from './world.ts'

const test = suite('kubernetes/pod-affinity')
const term = {
  topologyKey: 'kubernetes.io/hostname',
  labelSelector: { matchLabels: { app: 'web' } },
}
const requiring = (kind, more) => ({
  affinity: { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [{ ...term, ...more }] } },
})
const apart = requiring('podAntiAffinity')

test('a bare Pod waits while another one with its label has the only node', () =>
  World.run(async (world) => {
    for (const [name, more, labels] of [
      ['a', apart, { app: 'web' }],
      ['b', apart, { app: 'web' }],
      ['c', requiring('podAffinity'), {}],
    ]) {
      const spec = { containers: [{ name: 'main', image: 'app' }], ...more }
      const { status } = await world.put('shop', {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, labels },
        spec,
      })
      assert.is(status, 201)
      world.cluster.settle()
    }
    world.cluster.until(
      () => world.cluster.running('shop/c.pod').length === 1,
      'the third pod runs',
    )
    const { items } = (await world.ask('GET', '/api/v1/namespaces/shop/pods')).json
    assert.equal(
      items.map(({ spec }) => spec.nodeName),
      ['n1', undefined, 'n1'],
    )
    assert.match(
      JSON.stringify(items[1].status.conditions),
      'must stay apart from jobs with app=web',
    )
  }))

test('a required spread keeps its skew, and a template hash means the own workload', () => {
  const spread = {
    ...term,
    maxSkew: 2,
    whenUnsatisfiable: 'DoNotSchedule',
    matchLabelKeys: ['pod-template-hash'],
  }
  const [{ match, ...rule }] = jobOf({ pod: { topologySpreadConstraints: [spread] } }).neighbours
  assert.equal(rule, { keep: 'spread', attribute: 'node.name', maxSkew: 2 })
  assert.equal(
    match.map(({ key, values }) => `${key}=${values}`),
    ['app=web', 'starling/job=web'],
  )
})

test('a term that cannot hold across workloads says so', () => {
  const { neighbours: _, ...previous } = jobOf({ pod: apart })
  for (const parts of [
    { previous },
    { kind: 'DaemonSet' },
    { around: { olderNode: (feature) => feature && 'n2' } },
  ]) {
    const { job, warnings } = translate({ pod: apart, ...parts })
    assert.equal([job.neighbours, job.constraints], [undefined, previous.constraints])
    assert.match(warnings[0].message, 'only among the pods of this workload')
  }
  const { refusals } = translate({ pod: requiring('podAffinity', { namespaces: ['other'] }) })
  assert.match(refusals[0].message, 'other namespaces')
})

test.run()
