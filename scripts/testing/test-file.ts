/** Runs one test file in a process of its own, and reads from uvu's summary how it went. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { resolve } from 'node:path'
import { inOwnNetwork } from '../testbed/sealed.ts'
import { limitTime, timeLimitMs } from './time-limit.ts'

export interface Result {
  readonly file: string
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  readonly seconds: number
  /** What its processes have used of the cores. 0 where the system does not tell. */
  readonly cpuSeconds: number
  readonly output: string
}

/** Types are stripped once, and not by each of the processes. */
export const compileCache = resolve('node_modules/.cache/compile')
/** What a failed test has left open may keep its process alive after the summary: it is ended after this time. */
const lingerMs = 20_000
const outputCharacters = 200_000
const ticksPerSecond = 100
const propertySeed = new URL('./property-seed.ts', import.meta.url).href
/** Of the files that have ended. */
let countedCpuSeconds = 0

export async function runTestFile(file: string, isBackground: boolean): Promise<Result> {
  const startedAt = performance.now()
  const seeded = readFileSync(file, 'utf8').includes('fast-check') ? ['--import', propertySeed] : []
  // Files that run at the same time must not take each other's ports.
  const [program, ...args] = inOwnNetwork([process.execPath, '--no-warnings', ...seeded, file])
  const child = spawn(program!, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { NODE_COMPILE_CACHE: compileCache, ...process.env, NO_COLOR: '1', FORCE_COLOR: '0' },
  })
  if (isBackground && child.pid) setPriority(child.pid, constants.priority.PRIORITY_LOW)
  let output = ''
  let endedFor: string | undefined
  const endFor = (why: string) => {
    endedFor = why
    child.kill('SIGKILL')
  }
  let linger: NodeJS.Timeout | undefined
  const append = (chunk: Buffer) => {
    output = (output + chunk).slice(-outputCharacters)
    if (linger === undefined && /^ {2}Duration:/m.test(output))
      linger = setTimeout(endFor, lingerMs, 'it went on after its last test')
  }
  child.stdout.on('data', append)
  child.stderr.on('data', append)
  const endLimit = limitTime(isBackground, () => endFor(`it took over ${timeLimitMs / 1000} s`))
  let cpuSeconds = 0
  child.on('exit', () => {
    const ofAll = cpuSecondsOfEnded()
    cpuSeconds = ofAll - countedCpuSeconds
    countedCpuSeconds = ofAll
  })
  const code = await new Promise<number | null>((resolve) => child.on('close', resolve))
  endLimit()
  clearTimeout(linger)
  if (endedFor !== undefined) output += `\nended: ${endedFor}`
  const seconds = (performance.now() - startedAt) / 1000
  return { file, seconds, cpuSeconds, output, ...countsOf(file, output, code) }
}

/**
 * What all processes have used that this one has started and that have ended, with those that they had started. Only
 * Linux tells; elsewhere it is 0.
 */
export function cpuSecondsOfEnded(): number {
  if (process.platform !== 'linux') return 0
  const afterName = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!
  const [user, system] = afterName.split(' ').slice(13, 15).map(Number)
  return (user! + system!) / ticksPerSecond
}

/** A file that ran nothing, or ended badly without a failed test, has failed. */
export function countsOf(file: string, output: string, code: number | null) {
  const read = (name: string) =>
    [...output.matchAll(new RegExp(`^  ${name}:\\s+([0-9]+)`, 'gm'))].reduce(
      (sum, match) => sum + Number(match[1]),
      0,
    )
  const [total, passed, skipped] = [read('Total'), read('Passed'), read('Skipped')]
  const runs = /\.run\(\)/.test(readFileSync(file, 'utf8'))
  // uvu does not count what it skips into the total.
  const failed = total - passed
  const isBroken = !runs || total + skipped === 0 || code !== 0
  return { passed, skipped, failed: isBroken ? Math.max(1, failed) : failed }
}
