/** Which ids a job may have, what is said of the others, and what is made of an id. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { jobSchema } from '../../../../protocol/records/job/job.ts'
import { allocationIdOf, folderOf, isWithin } from '../../../../protocol/records/job/job-id.ts'

const test = suite('job id')

function complaintsAbout(id: string, schema = submittedJobSchema): string[] {
  const checked = check(schema, { id, tasks: [{ name: 'main', process: { command: ['true'] } }] })
  return checked.ok ? [] : checked.issues.map(({ path, message }) => `${path}: ${message}`)
}

const aRun = 'must not have an @: that names a run, which `starling dispatch` starts'
const letters =
  'must be lower-case letters, digits, dots and dashes, and start and end with a letter or digit'

const ids: [id: string, complaint?: string][] = [
  ['web'],
  ['kafka.v2'],
  ['a--b'],
  ['default'],
  ['x'.repeat(128)],
  ['shop/cart'],
  ['shop/eu/cart.2'],
  ['shop/default'],
  ['a/b/c/d/e/f/g/h'],
  [`${'x'.repeat(63)}/${'y'.repeat(64)}`],
  ['', 'must not be empty'],
  ['x'.repeat(129), 'must have at most 128 characters'],
  ['Web', letters],
  ['web_1', letters],
  ['backup@7', aRun],
  ['..', letters],
  ['shop/Cart', `the part Cart ${letters}`],
  ['shop/../cart', `the part .. ${letters}`],
  ['shop/backup@7', aRun],
  ['shop%2Fcart', letters],
  ['shop//cart', 'must have a name before and after each /'],
  ['/cart', 'must have a name before and after each /'],
  ['shop/', 'must have a name before and after each /'],
  ['7', 'must not be only digits: a number is an instance index'],
  ['2026/report', 'the part 2026 must not be only digits: a number is an instance index'],
  ['a/b/c/d/e/f/g/h/i', 'must have at most 8 parts'],
  [`${'x'.repeat(64)}/y`, `the folder ${'x'.repeat(64)} must have at most 63 characters`],
  ['default/web', 'the folder default must be left out: it stands for no folder'],
  ['shop/default/web', 'the folder default must be left out: it stands for no folder'],
  ['shop--eu/web', 'the folder shop--eu must not have -- in its name'],
]

for (const [id, complaint] of ids)
  test(`${id.slice(0, 40)} is ${complaint === undefined ? 'taken' : 'refused'}`, () => {
    assert.equal(complaintsAbout(id), complaint === undefined ? [] : [`id: ${complaint}`])
  })

test('a job that is older than a rule runs on', () => {
  assert.equal(complaintsAbout('7', jobSchema), [])
})

test('a folder has what is in the folders within it too', () => {
  assert.equal(['web', 'shop/cart', 'shop/eu/cart'].map(folderOf), ['', 'shop', 'shop/eu'])
  const ids = ['shop', 'shop/cart', 'shop/eu/cart', 'shop2/cart', 'my/shop/cart']
  assert.equal(
    ids.filter((id) => isWithin('shop', id)),
    ['shop/cart', 'shop/eu/cart'],
  )
})

test('the id of an allocation is a name without a /, and no other job has it', () => {
  assert.is(allocationIdOf('shop/eu/cart', 3, '1a2b3c4d'), 'shop_eu_cart.3.1a2b3c4d')
  assert.is(allocationIdOf('shop-eu.cart', 3, '1a2b3c4d'), 'shop-eu.cart.3.1a2b3c4d')
})

test.run()
