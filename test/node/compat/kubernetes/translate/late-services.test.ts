/** A Service that targets an undeclared port of pods that run already. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { jobOf } from './workload.ts'

const spec = { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] }
const objects = [{ kind: 'Service', metadata: { name: 'web' }, spec }]
const around = { olderNode: () => undefined, hasPodAddresses: () => true }
const first = jobOf({ around })
const exposed = jobOf({ objects, previous: first, around })
const portsOf = ({ tasks, services }) => [
  tasks[0].ports[0]?.container,
  services[0].meshPort?.number,
]

test('with the mesh, it changes no task', () => {
  assert.equal(exposed.tasks, first.tasks)
  assert.equal(portsOf(exposed), [undefined, 8080])
  assert.equal(jobOf({ objects, previous: exposed, around }), exposed)
})

test('it reaches old and new pods during the next rollout', () => {
  const next = jobOf({ objects, previous: exposed, around, container: { image: 'web:2' } })
  assert.equal(portsOf(next), [8080, 8080])
})

test('the port is published if a pod lacks an address, or an agent is older', () => {
  for (const change of [{ hasPodAddresses: () => false }, { olderNode: () => 'n1' }]) {
    const job = jobOf({ objects, previous: exposed, around: { ...around, ...change } })
    assert.equal(portsOf(job), [8080, undefined])
  }
})

test.run()
