/**
 * Runs test files in this process, one after the other. `shared-process.ts` starts it, sends the path of each file, and
 * gets what came of it.
 */
import { writeSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import './property-seed.ts'

export interface Outcome {
  readonly output: string
  readonly code: number
  readonly cpuSeconds: number
}

/** The suites of a file, which add themselves to it. The first entry is a heading. */
const queue: unknown[][] = []
// uvu looks for these when it is loaded. With them it runs nothing by itself.
Object.assign(globalThis, { UVU_DEFER: 1, UVU_QUEUE: queue })
const { exec } = await import('uvu')

let output = ''
const keep = (text: string | Uint8Array): boolean => {
  output += text
  return true
}
process.stdout.write = keep
process.stderr.write = keep
process.on('exit', () => writeSync(2, output))
// Tests remove their temporary files at `exit`, which the signal's default action skips.
process.on('SIGTERM', () => process.exit())

async function run(file: string): Promise<Outcome> {
  const before = process.cpuUsage()
  output = ''
  process.exitCode = 0
  queue.splice(0, queue.length, [null])
  await import(pathToFileURL(resolve(file)).href)
  await exec()
  const { user, system } = process.cpuUsage(before)
  return { output, code: Number(process.exitCode), cpuSeconds: (user + system) / 1e6 }
}

process.on('message', async (file: string) => process.send!(await run(file)))
