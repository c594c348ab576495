/** Which records an agent sets aside after crashes. e2e/jobs/poison.test.ts has real ones. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { SetAside } from '../../../../node/cluster/storage/set-aside.ts'
import { blame } from '../../../../protocol/base/invariant.ts'
import { nameSuspects } from '../../../../protocol/replication/set-aside.ts'

const aside = suite('node/cluster/storage/set-aside')
const hour = 3_600_000
let data = ''

aside.before.each(() => {
  data = mkdtempSync(join(tmpdir(), 'starling-set-aside-'))
})
aside.after.each(() => rmSync(data, { recursive: true }))

/** Returns the keys that the next agent sets aside. */
function crash(keys: string[], { at = 0, counter = 1 } = {}): string[] {
  const error = blame(new Error('a bug'), keys)
  const get = (key: string) => {
    const rest = { stamp: 1, replaces: null, signature: new Uint8Array(0) }
    return { key, body: {}, author: 'other', counter, ...rest }
  }
  nameSuspects(error, { self: 'self', get })
  new SetAside(data).noteCrash(error, at)
  return new SetAside(data).records.map(({ key }) => key)
}

aside('it takes two crashes over the same write within an hour', () => {
  assert.equal(crash(['forgotten/a']), [])
  assert.equal(crash(['forgotten/a'], { counter: 2 }), [])
  assert.equal(crash(['forgotten/a'], { at: 2 * hour }), [])
  assert.equal(crash(['forgotten/a'], { at: 2.5 * hour }), ['forgotten/a'])
  assert.equal(crash(['forgotten/b'], { at: 99 * hour }), ['forgotten/a'])
})

aside('a crash over many keys blames none', () => {
  const keys = [...'abcde'].map((name) => `forgotten/${name}`)
  assert.equal([crash(keys), crash(keys)], [[], []])
})

aside('another version tries again', () => {
  assert.equal([crash(['forgotten/a']), crash(['forgotten/a'])], [[], ['forgotten/a']])
  const file = join(data, 'set-aside.json')
  writeFileSync(
    file,
    JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), version: '0.0.1' }),
  )
  assert.equal(new SetAside(data).records, [])
})

aside.run()
