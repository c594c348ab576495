/** The directories that containers mount: those with files from bundles, and paths within volumes. */
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { filesOf } from '../../../../node/features/variables/bundles.ts'
import { writeDirectory } from '../../../../node/features/variables/mounted-directory.ts'
import { prepareSubPath } from '../../../../node/features/volumes/sub-path.ts'
import type { Bundle } from '../../../../protocol/records/bundle.ts'

const mounted = suite('directories that containers mount')
const root = fs.mkdtempSync(join(tmpdir(), 'starling-mounted-'))
mounted.after(() => fs.rmSync(root, { recursive: true }))

function filesWith(bundle: Bundle) {
  const directory = { target: '/etc/app', files: [{ variable: 'app', mode: 0o444 }] }
  return filesOf(directory, { 'var.app': bundle }, (text) => text)
}

mounted('a new version takes the place of the old one, and a mount within stays', () => {
  const directory = join(root, 'files')
  const mountPoints = [{ path: 'keys', isFile: false }]
  writeDirectory(directory, { files: filesWith({ kept: '1', gone: '1' }), mountPoints })
  writeDirectory(directory, {
    files: filesWith({ kept: '2', bytes: { base64: '/wA=' } }),
    mountPoints,
  })
  const version = fs.readlinkSync(join(directory, '..data'))
  assert.equal(
    fs.readdirSync(directory).sort(),
    [version, '..data', 'bytes', 'kept', 'keys'].sort(),
  )
  assert.is(fs.readFileSync(join(directory, 'kept'), 'utf8'), '2')
  assert.equal([...fs.readFileSync(join(directory, 'bytes'))], [255, 0])
  assert.is(fs.statSync(join(directory, 'kept')).mode & 0o777, 0o444)
})

mounted('no key of a bundle and no link in a volume leads outside', async () => {
  for (const key of ['../x', 'a/../../x', '..data', '/'])
    assert.throws(() => filesWith({ [key]: '' }), /is not a valid file name/)
  assert.is(await prepareSubPath(root, 'a/b'), join(root, 'a/b'))
  fs.symlinkSync('/etc', join(root, 'a/link'))
  for (const path of ['a/link', 'a/link/ssl'])
    assert.match(
      await prepareSubPath(root, path).catch((error) => error.message),
      'through a symlink',
    )
})

mounted.run()
