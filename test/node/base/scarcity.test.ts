/** What the agent does when the system denies it something. Each case needs a process of its own. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const test = suite('scarcity')

const source = (path: string) => new URL(`../../../node/${path}`, import.meta.url)
const node = ['--no-warnings', '--input-type=module', '-e']

function withFewDescriptors(script: string) {
  const limited = ['-c', 'ulimit -n 200; exec "$@"', 'sh', process.execPath, ...node, script]
  return spawnSync('/bin/sh', limited, { encoding: 'utf8' })
}

test('without descriptors a program fails to start, but the journal and what runs go on', () => {
  const data = mkdtempSync(join(tmpdir(), 'starling-scarce-'))
  const script = `
    import { openSync } from 'node:fs'
    import { run } from '${source('base/run.ts')}'
    import { failed } from '${source('tasks/runtime/effect-failure.ts')}'
    import { launch } from '${source('tasks/runtime/process/launch.ts')}'
    import { sizeOf } from '${source('features/volumes/sizes.ts')}'
    import { isRunning, readProcess } from '${source('tasks/runtime/process-identity.ts')}'
    import { openJournal } from '${source('cluster/storage/journal.ts')}'
    const journal = await openJournal('${data}')
    const { stdout } = process
    const self = readProcess(process.pid)
    const file = { path: '/dev/null', fd: openSync('/dev/null', 'a') }
    try { for (;;) openSync('/dev/null', 'r') } catch {}
    await journal.write([{ key: 'a', value: 1 }])
    if (!isRunning(self)) throw new Error('a process that runs was taken for ended')
    await sizeOf('${data}')
    const files = { stdout: file, stderr: file, exit: file }
    for (const start of [() => run(['true']), () => launch({ command: ['true'], env: {}, directory: '/', files })])
      await start().catch((error) => stdout.write(error.message + ' ' + failed(1, error).code + '\\n'))`
  const said = withFewDescriptors(script)
  rmSync(data, { recursive: true })
  assert.is(said.status, 0, said.stderr)
  assert.match(said.stdout, /^spawn true EMFILE .*\ncould not be started: .* EMFILE node-unable\n$/)
})

test('without descriptors no process counts as ended, and its kill waits for them', () => {
  const script = `
    import { spawn } from 'node:child_process'
    import { closeSync, openSync } from 'node:fs'
    import { Cgroup } from '${source('tasks/runtime/cgroup.ts')}'
    import { isRunning, readProcess } from '${source('tasks/runtime/process-identity.ts')}'
    import { killProcesses } from '${source('tasks/runtime/task-processes.ts')}'
    const wrapper = readProcess(spawn('sleep', ['30'], { detached: true, stdio: 'ignore' }).pid)
    const [{ stdout }, taken] = [process, []]
    try { for (;;) taken.push(openSync('/dev/null', 'r')) } catch {}
    const ran = isRunning(wrapper)
    setImmediate(() => taken.forEach((each) => closeSync(each)))
    await killProcesses({ markers: {}, wrapper, cgroup: new Cgroup([]) })
    stdout.write(ran + ' ' + isRunning(wrapper))`
  const said = withFewDescriptors(script)
  assert.is(said.stdout, 'true false', said.stderr)
})

test('a log that nobody reads drops lines, and says so later', async () => {
  const script = `
    import { createLogger } from '${source('base/logger.ts')}'
    const logger = createLogger({ log: 'json', logLevel: 'info', name: 'n1' })
    for (let i = 0; i < 1000; i++) logger.info('x'.repeat(4000))
    console.error('done')`
  const child = spawn(process.execPath, [...node, script], { timeout: 60_000 })
  await Promise.race([once(child.stderr, 'data'), once(child, 'exit')])
  const lines: { dropped?: number }[] = []
  for await (const line of createInterface(child.stdout)) lines.push(JSON.parse(line))
  const { dropped = 0 } = lines.pop()!
  assert.ok(dropped > 0)
  assert.is(lines.length + dropped, 1000)
})

test('a log on a full disk does not end the program', () => {
  const script = `
    import { createLogger } from '${source('base/logger.ts')}'
    import { runCli } from '${source('cli/program.ts')}'
    await runCli({ parseAsync: () => createLogger({ log: 'pretty', logLevel: 'info' }).info('lost') }, [])`
  const full = openSync('/dev/full', 'w')
  const { status } = spawnSync(process.execPath, [...node, script], { stdio: ['ignore', full] })
  closeSync(full)
  assert.is(status, 0)
})

test.run()
