/**
 * Runs test files that only compute in a few processes that go on from file to file. What one file has loaded and
 * compiled serves the next.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { constants, setPriority } from 'node:os'
import type { Outcome } from './run-files.ts'
import { compileCache, countsOf, type Result } from './test-file.ts'
import { limitTime } from './time-limit.ts'

const program = new URL('./run-files.ts', import.meta.url).pathname
/** Simulated clusters make much short-lived garbage. With this they take about a tenth less CPU. */
const youngGeneration = '--min-semi-space-size=64'
/** Those that have no file at the moment. */
const idle = new Set<ChildProcess>()

export async function runInSharedProcess(file: string): Promise<Result> {
  const startedAt = performance.now()
  const [child = start()] = idle
  idle.delete(child)
  const { output, code, cpuSeconds } = await outcomeOf(child, file)
  if (child.connected) idle.add(child)
  const seconds = (performance.now() - startedAt) / 1000
  return { file, seconds, cpuSeconds, output, ...countsOf(file, output, code) }
}

/** Must be called when the last file has ended. */
export async function endSharedProcesses(): Promise<void> {
  const ended = [...idle].map((child) => new Promise((resolve) => child.once('exit', resolve)))
  for (const child of idle) child.kill()
  await Promise.all(ended)
}

function start(): ChildProcess {
  const child = spawn(process.execPath, ['--no-warnings', youngGeneration, program], {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    env: { NODE_COMPILE_CACHE: compileCache, ...process.env, NO_COLOR: '1', FORCE_COLOR: '0' },
  })
  if (child.pid) setPriority(child.pid, constants.priority.PRIORITY_LOW)
  return child
}

/** If the process ends instead, its last words are the output. */
async function outcomeOf(child: ChildProcess, file: string): Promise<Outcome> {
  let lastWords = ''
  const append = (chunk: Buffer) => {
    lastWords += chunk
  }
  child.stderr!.on('data', append)
  const endLimit = limitTime(true, () => child.kill('SIGKILL'))
  const outcome = await new Promise<Outcome>((resolve) => {
    const onClose = () =>
      resolve({ output: `${lastWords}\nits process ended`, code: 1, cpuSeconds: 0 })
    child.once('close', onClose)
    child.once('message', (told) => {
      child.off('close', onClose)
      resolve(told as Outcome)
    })
    child.send(file)
  })
  endLimit()
  child.stderr!.off('data', append)
  return outcome
}
