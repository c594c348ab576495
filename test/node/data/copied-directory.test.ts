/** Whoever has the name of the control groups ends the tasks in them that it does not know. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { IdentityClaim } from '../../../node/cluster/identity/identity-claim.ts'
import { detectCopy } from '../../../node/data/copied-directory.ts'
import { openDataDirectory } from '../../../node/data/data-directory.ts'

const test = suite('copied data directories')
const root = mkdtempSync(join(tmpdir(), 'starling-copied-'))
const original = join(root, 'original')
test.after(() => rmSync(root, { recursive: true }))

async function copyOf(name: string): Promise<string> {
  mkdirSync(original, { recursive: true })
  assert.is(await detectCopy(original, 'first'), 'first')
  cpSync(original, join(root, name), { recursive: true })
  return join(root, name)
}

test('a copy with the same identity takes over the groups, until it gets another identity', async () => {
  const copy = await copyOf('moved')
  assert.is(await detectCopy(copy, 'first'), 'first')
  const own = await detectCopy(copy, 'second')
  assert.is.not(own, 'first')
  assert.is(await detectCopy(copy, 'second'), own)
})

test('a copy with another identity, or beyond the reach of its lock, has groups of its own', async () => {
  assert.is.not(await detectCopy(await copyOf('other'), 'second'), 'first')
  const far = await copyOf('far')
  const note = JSON.parse(readFileSync(join(far, 'place.json'), 'utf8'))
  writeFileSync(join(far, 'place.json'), JSON.stringify({ ...note, network: 'net:[1]' }))
  assert.is.not(await detectCopy(far, 'first'), 'first')
})

test('a second agent on the very same directory is not told to empty it', async () => {
  const data = join(root, 'same')
  const { identity, journal } = await openDataDirectory({ data, key: undefined, join: [] })
  const init = { identity, logger: pino({ enabled: false }), joinedAt: () => 'here:1', onLost() {} }
  const first = new IdentityClaim({ ...init, data })
  await first.lock()
  const refusalAt = (data: string) => new IdentityClaim({ ...init, data }).lock().catch(String)
  const [same, other] = [await refusalAt(data), await refusalAt(root)]
  first.release()
  await journal.close()
  assert.match(String(same), 'uses the data directory')
  assert.match(String(other), 'is a copy')
})

test.run()
