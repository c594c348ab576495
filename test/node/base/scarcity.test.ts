/** What the agent does when the system denies it something. Each case needs a process of its own. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const test = suite('scarcity')

const source = (path: string) => new URL(`../../../node/${path}`, import.meta.url)
const node = ['--no-warnings', '--input-type=module', '-e']

test('a program that cannot be started for lack of descriptors is a failure, and no crash', () => {
  const script = `
    import { openSync } from 'node:fs'
    import { run } from '${source('names/run.ts')}'
    import { launch } from '${source('runtime/process/launch.ts')}'
    const { stdout } = process
    const file = { path: '/dev/null', fd: openSync('/dev/null', 'a') }
    try { for (;;) openSync('/dev/null', 'r') } catch {}
    const files = { stdout: file, stderr: file, exit: file }
    for (const start of [() => run(['true']), () => launch({ command: ['true'], env: {}, directory: '/', files })])
      await start().catch((error) => stdout.write(error.message + '\\n'))`
  const limited = ['-c', 'ulimit -n 200; exec "$@"', 'sh', process.execPath, ...node, script]
  const said = execFileSync('/bin/sh', limited, { encoding: 'utf8' })
  assert.match(said, /^spawn true EMFILE\ncould not be started: .* EMFILE\n$/)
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

test.run()
