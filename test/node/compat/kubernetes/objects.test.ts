/** Selectors, ages, and the merge by which an edit leaves alone what it cannot express. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { since } from '../../../../node/compat/kubernetes/kinds/columns.ts'
import {
  parseFieldSelector,
  parseLabelSelector,
} from '../../../../node/compat/kubernetes/objects/selectors.ts'
import { carryOver } from '../../../../node/compat/shared/carry-over.ts'
import { isEqual, type Json } from '../../../../node/compat/shared/json.ts'

const objects = suite('kubernetes/objects')
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'a', labels: { app: 'web', n: '2' } },
}

objects('a selector selects as in Kubernetes, or is refused', () => {
  const hits = ['', 'app=web', 'app == web,n', 'app in (db, web),!x', 'x!=y', 'x notin (y)', 'n>1']
  const misses = ['app=db', '!app', 'app=', 'app notin (web)', 'app=web,n<2', 'constructor']
  assert.equal(
    [...hits, ...misses].filter((text) => parseLabelSelector(text)(pod)),
    hits,
  )
  for (const text of ['app in web', '=web', 'a,,b'])
    assert.throws(() => parseLabelSelector(text), /unable to parse/)
  assert.ok(parseFieldSelector('metadata.name=a,spec.nodeName=', ['spec.nodeName'])(pod))
  assert.not.ok(parseFieldSelector('metadata.name!=a', [])(pod))
  assert.throws(() => parseFieldSelector('spec.other=a', []), /not supported/)
})

objects('an age has the units that kubectl prints', () => {
  const ages = [0, 119, 133, 600, 11_100, 30_000, 180_000].map((s) =>
    since('1970-01-01T00:00:00Z', 1000 * s),
  )
  assert.equal(ages, ['0s', '119s', '2m13s', '10m', '3h5m', '8h', '2d2h'])
})

objects('a change is carried over, and all else stays', async () => {
  const job = { priority: 7, tasks: [{ name: 'a', image: '1', own: true }, { name: 'b' }] }
  const before = { tasks: [{ name: 'a', image: '1' }, { name: 'b' }] }
  const after = { tasks: [{ name: 'a', image: '2' }, { name: 'c' }] }
  const tasks = [{ name: 'a', image: '2', own: true }, { name: 'c' }]
  assert.equal(carryOver(job, before, after), { priority: 7, tasks })
  const value = fc.jsonValue({ maxDepth: 3 }) as fc.Arbitrary<Json>
  await fc.assert(
    fc.property(value, value, (a, b) => isEqual(carryOver(a, a, b), b) && carryOver(a, b, b) === a),
  )
})

objects.run()
