/**
 * Collects a sample of every message and every kind of record. Real agents rarely send some of them, so it also runs
 * the release's simulator and its tests of whole cores, until nothing is missing.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { decodeValue } from '../../../node/cluster/storage/database.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import type { Layout } from './layout.ts'
import { describeWrite, readSamples, type Sample, SampleSet } from './samples.ts'

const fileMs = 300_000

/** `journal` has the entries of a real agent. Throws if a message or a kind of record is missing in the end. */
export function collectSamples(
  checkout: string,
  layout: Layout,
  journal: readonly StoreWrite[],
): Sample[] {
  const found = new SampleSet()
  for (const entry of journal) {
    const what = describeWrite(entry, layout)
    if (what) found.add(what, entry.value, () => layout.encodeValue(entry.value))
  }
  const missing = (): string[] => [
    ...Object.keys(layout.messages).filter((name) => !found.has('message', name)),
    ...Object.keys(layout.records).filter((name) => !found.has('record', name)),
  ]
  for (const program of programsWithCores(checkout)) {
    if (missing().length === 0) break
    for (const sample of tap(checkout, program))
      found.add(sample, decodeValue(sample.bytes), () => sample.bytes)
    process.stderr.write(`${basename(program[0]!)}: ${missing().length} samples are missing\n`)
  }
  if (missing().length > 0) throw new Error(`the release has not written: ${missing().join(', ')}`)
  return found.samples
}

/** Returns the arguments for Node.js of each. */
function programsWithCores(checkout: string): string[][] {
  const hasCores = (file: string): boolean =>
    /(agents|cluster)\.ts'/.test(readFileSync(join(checkout, file), 'utf8'))
  const ofProtocol = globSync('test/protocol/**/*.test.ts', { cwd: checkout }).filter(hasCores)
  const commands = fileURLToPath(new URL('./other-commands.ts', import.meta.url))
  const simulation = ['sim/main.ts', 'sim', '--scenario', 'drain-third', '--members', '30']
  const ofSimulator = globSync('test/sim/{aggregation,full-state}.test.ts', { cwd: checkout })
  const tests = [...ofSimulator.sort(), ...ofProtocol.sort()]
  return [[commands], simulation, ...tests.map((file) => [file])]
}

function tap(checkout: string, program: readonly string[]): Sample[] {
  const directory = mkdtempSync(join(tmpdir(), 'starling-samples-'))
  const samples = join(directory, 'samples')
  try {
    const preload = new URL('./tap.ts', import.meta.url).href
    spawnSync(process.execPath, ['--no-warnings', '--import', preload, ...program], {
      cwd: checkout,
      env: { ...process.env, STARLING_SAMPLES: samples },
      stdio: ['ignore', 'ignore', 'inherit'],
      timeout: fileMs,
    })
    return existsSync(samples) ? readSamples(samples) : []
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
