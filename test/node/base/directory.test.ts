import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { makeDirectory } from '../../../node/base/directory.ts'
import { needsLinux, skipIf } from '../../skip.ts'

const directories = suite('directory')
let base = ''

directories.before.each(() => {
  base = mkdtempSync(join(tmpdir(), 'starling-directory-'))
})
directories.after.each(() => rmSync(base, { recursive: true, force: true }))

async function complaintOf(directory: string): Promise<string> {
  return makeDirectory(directory).then(
    () => 'none',
    (error: Error) => error.message,
  )
}

directories('is made with those above it, and made again without harm', async () => {
  const directory = join(base, 'a/b/c')
  await Promise.all([makeDirectory(directory, 0o700), makeDirectory(directory, 0o700)])
  await makeDirectory(directory)
  assert.is(statSync(directory).mode & 0o777, 0o700)
})

directories('a file in its place, or above it, is said', async () => {
  writeFileSync(join(base, 'file'), '')
  assert.match(await complaintOf(join(base, 'file')), /file is a file$/)
  assert.match(await complaintOf(join(base, 'file/below')), /file is a file$/)
})

skipIf(needsLinux, directories)(
  'where there can be none it fails, and does not try for ever',
  async () => {
    assert.match(await complaintOf('/proc/starling-has-no-directory-here/data'), /^ENOENT/)
  },
)

directories.run()
