/** What a plain listing misses: paths that are longer than the system allows, and deleted files. */
import { execFileSync } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { removeTree } from '../../../node/base/remove-tree.ts'
import { walk } from '../../../node/features/disk-pressure/walk.ts'

const test = suite('disk usage')

test('deep directories are measured and removed', async () => {
  const root = mkdtempSync(join(tmpdir(), 'starling-deep-'))
  execFileSync('mkdir', ['-p', `${'d'.repeat(200)}/`.repeat(40)], { cwd: root })
  const tally = { used: 0, created: 0 }
  const { signal } = new AbortController()
  await walk(root, { device: statSync(root).dev, resource: 'inodes', since: 0, signal }, tally)
  await removeTree(root)
  assert.equal([tally.used, existsSync(root)], [41, false])
})

test('a deleted file counts once, for its directory, while it is open for writing', async () => {
  const parent = mkdtempSync(join(tmpdir(), 'starling-deleted-'))
  const root = join(parent, 'own')
  mkdirSync(root)
  const [written, read, outside] = [
    join(root, 'written'),
    join(root, 'read'),
    join(parent, 'outside'),
  ]
  closeSync(openSync(read, 'w'))
  const open = [
    openSync(written, 'w'),
    openSync(written, 'a'),
    openSync(read, 'r'),
    openSync(outside, 'w'),
  ]
  for (const file of [written, read, outside]) rmSync(file)
  const tally = { used: 0, created: 0 }
  const { signal } = new AbortController()
  const device = statSync(root).dev
  await walk(root, { device, resource: 'inodes', since: 0, signal, pids: [process.pid] }, tally)
  for (const fd of open) closeSync(fd)
  await removeTree(parent)
  assert.is(tally.used, 2)
})

test.run()
