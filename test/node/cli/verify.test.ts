/** `backups verify` on a download that has stalled. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/wait.ts'

const test = suite('backups verify')
const script = `
  import { PassThrough } from 'node:stream'
  import { verify } from '${new URL('../../../node/cli/backup/verify.ts', import.meta.url)}'
  const index = { items: [], volumes: [{ job: 'db', slot: 0, name: 'data', blob: {} }] }
  await verify({ index, listed: { state: 'complete' }, read: () => new PassThrough() }, false)`

test('a signal leaves no decrypted data behind', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'starling-verified-'))
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    env: { PATH: process.env.PATH, TMPDIR: folder },
    stdio: 'ignore',
  })
  const ended = once(child, 'close')
  try {
    await until(() => globSync('*/data', { cwd: folder }).length > 0, 'it unpacks', 120_000)
    child.kill('SIGINT')
    assert.equal(await ended, [null, 'SIGINT'])
    assert.equal(readdirSync(folder), [])
  } finally {
    child.kill('SIGKILL')
    rmSync(folder, { recursive: true })
  }
})

test.run()
