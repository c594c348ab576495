/** A runaway recursive copy makes paths that are longer than the system allows. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { removeTree } from '../../../node/base/remove-tree.ts'
import { walk } from '../../../node/features/disk-pressure/walk.ts'

const test = suite('deep directories')

test('they are measured and removed', async () => {
  const root = mkdtempSync(join(tmpdir(), 'starling-deep-'))
  execFileSync('mkdir', ['-p', `${'d'.repeat(200)}/`.repeat(40)], { cwd: root })
  const tally = { used: 0, created: 0 }
  const { signal } = new AbortController()
  await walk(root, { device: statSync(root).dev, resource: 'inodes', since: 0, signal }, tally)
  await removeTree(root)
  assert.equal([tally.used, existsSync(root)], [41, false])
})

test.run()
