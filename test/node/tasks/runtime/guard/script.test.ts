import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { guardScript } from '../../../../../node/tasks/runtime/guard/script.ts'
import { needsLinux, skipIf } from '../../../../skip.ts'

const test = skipIf(needsLinux, suite('guard script'))

test('a lease that was read while it was being extended does not end the task', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-guard-'))
  const [lease, place, next] = ['until', 'guard', 'next'].map((name) => join(directory, name))
  const task = spawn('sleep', ['60'], {
    env: { PATH: process.env.PATH, MARK: directory },
    detached: true,
  })
  // Through a pipe, the guard gets a time in the past once.
  execFileSync('mkfifo', [lease])
  const words = ['session', `MARK=${directory}`, String(task.pid), lease, place]
  const guard = spawn('sh', ['-c', guardScript, 'guard', ...words], { stdio: 'ignore' })
  const ended = once(guard, 'exit')
  try {
    const pipe = await open(lease, 'w')
    const relieving = join(directory, 'relieving')
    writeFileSync(relieving, '0\n')
    execFileSync('mkfifo', [next])
    renameSync(next, lease)
    await pipe.writeFile('1\n')
    await pipe.close()
    // This opens only when the guard reads again. It then finds another guard in its place, and ends.
    const again = spawn('sh', [
      '-c',
      'exec 3>"$1"; mv "$2" "$3"; echo 999999999999 >&3',
      'sh',
      lease,
      relieving,
      place,
    ])
    const first = await Promise.race([
      ended.then(() => 'guard'),
      once(task, 'exit').then(() => 'task'),
    ])
    again.kill()
    assert.is(first, 'guard')
    assert.is(task.signalCode, null)
  } finally {
    for (const each of [task, guard]) each.kill('SIGKILL')
    rmSync(directory, { recursive: true, force: true })
  }
})

test.run()
