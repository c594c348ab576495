/** What the editor of a job begins with, and what it tells of others who have changed the same job. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../../node/api/past-jobs.ts'
import { withFreeName } from '../../../node/console/submit/free-name.ts'
import { othersChange } from '../../../node/console/submit/others-change.ts'
import { exampleNamed, exampleNames } from '../../../node/http/job-file/examples.ts'

const submit = suite('console/submit')

submit('an example takes the next name that no job and no service has', () => {
  const file = exampleNamed('service')
  assert.is(withFreeName(file, [{ id: 'shop/web', services: [] }]), file)
  const others = [
    { id: 'web', services: [] },
    { id: 'shop/front', services: ['web-2'] },
  ]
  const free = withFreeName(file, others)
  assert.match(free, /^id: web-3 {16}# /m)
  assert.match(free, /^services:\n {2}- name: web-3 {10}# `starling services web-3` /m)
  assert.match(free, /`starling scale web-3 5`/)
  for (const name of exampleNames) {
    const text = exampleNamed(name)
    const id = /^id: (\S+)/m.exec(text)![1]!
    const renamed = withFreeName(text, [{ id, services: [] }])
    assert.match(renamed, new RegExp(`^id: ${id}-2\\b`, 'm'), name)
  }
})

submit('the change of somebody else is told from where one began', () => {
  const entry = (field: Change['field'], version: string, value: unknown) =>
    ({ field, version, value, node: 'n1', at: 5 }) as Change
  const history = [
    entry('count', '0-b', 4),
    entry('spec', '2-y', { id: 'web', count: 3, priority: 60 }),
    entry('count', '0-a', 2),
    entry('spec', '1-x', { id: 'web', count: 3, priority: 50 }),
  ]
  assert.equal(othersChange('1-x+a', '2-y+b', history), {
    revision: '2-y+b',
    at: 5,
    node: 'n1',
    changes: [
      { path: 'count', from: 2, to: 4 },
      { path: 'priority', from: 50, to: 60 },
    ],
  })
  assert.equal(othersChange('1-x+0', '1-x+a', history).changes, [{ path: 'count', from: 3, to: 2 }])
  assert.is(othersChange('0-gone+0', '2-y+b', history).changes, undefined)
  assert.is(othersChange(null, '2-y+b', history).changes, undefined)
})

submit.run()
