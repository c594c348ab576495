/**
 * Holds the files of a closed LevelDB against their checksums. LevelDB writes those, but classic-level cannot ask it to
 * heed them: it serves what stands in a damaged table, and drops the writes in a damaged log without an error.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Version } from './bytes.ts'
import { applyEdit, batchVersions, logRecords, type Manifest } from './log.ts'
import { blockVersions, tableBlocks } from './table.ts'

/** Returns what is wrong, in a few words for each file. `take` gets the writes of all places that are sound. */
export function inspect(directory: string, take?: (version: Version) => void): string[] {
  const names = existsSync(directory) ? readdirSync(directory) : []
  const [logs, tables] = [numbersOf(names, 'log'), numbersOf(names, 'ldb')]
  if (logs.length + tables.length === 0 && !names.includes('CURRENT')) return []
  const files = new Files(directory)
  const manifest = readManifest(files)
  const lacks = (table: number) => !tables.includes(table)
  const isLogLost = manifest && manifest.firstLog > 0 && !logs.includes(manifest.firstLog)
  if (isLogLost) files.findings.add(`${nameOf(manifest.firstLog, 'log')} is missing`)
  for (const table of [...(manifest?.tables ?? [])].filter(lacks))
    files.findings.add(`${nameOf(table, 'ldb')} is missing`)
  // A manifest that names missing files may have lost its end, and then the files that it does not name count, too.
  const live = files.findings.size === 0 ? manifest : undefined
  const giving = (versionsOf: (part: Buffer) => Iterable<Version>) => (part: Buffer) => {
    if (take) for (const version of versionsOf(part)) take(version)
  }
  for (const table of live?.tables ?? tables)
    files.read(nameOf(table, 'ldb'), tableBlocks, giving(blockVersions))
  for (const log of logs.filter((each) => each >= (live?.firstLog ?? 0)))
    files.read(nameOf(log, 'log'), logRecords, giving(batchVersions))
  return [...files.findings]
}

/** Returns the newest value of each key, as far as the sound places tell. */
export function readable(directory: string): Map<string, Uint8Array> {
  const newest = new Map<string, Version>()
  inspect(directory, (version) => {
    const key = version.key.toString()
    if (version.sequence > (newest.get(key)?.sequence ?? -1)) newest.set(key, version)
  })
  return new Map([...newest].flatMap(([key, { value }]) => (value ? [[key, value]] : [])))
}

function readManifest(files: Files): Manifest | undefined {
  const manifest: Manifest = { firstLog: -1, tables: new Set() }
  const named = (file: Buffer) => [/^MANIFEST-\d+\n$/.test(file.toString()) ? file : undefined]
  files.read('CURRENT', named, (line) => {
    const name = line.toString().trim()
    files.read(name, logRecords, (record) => applyEdit(manifest, record))
    if (manifest.firstLog < 0 && files.findings.size === 0)
      files.findings.add(`${name} is truncated`)
  })
  return files.findings.size === 0 ? manifest : undefined
}

class Files {
  readonly findings = new Set<string>()
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Gives each sound part of the file to `use`. A failure that says nothing about the file is thrown. */
  read(
    name: string,
    partsOf: (file: Buffer) => Iterable<Buffer | undefined>,
    use: (part: Buffer) => void,
  ): void {
    try {
      for (const part of partsOf(readFileSync(join(this.#directory, name))))
        if (part === undefined) this.findings.add(`${name} is damaged`)
        else use(part)
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') this.findings.add(`${name} is missing`)
      else if (code === 'EIO' || error instanceof RangeError)
        this.findings.add(`${name} is damaged`)
      else throw error
    }
  }
}

function numbersOf(names: readonly string[], ending: string): number[] {
  const numbers = names.map((name) => Number.parseInt(name, 10))
  return numbers.filter((number, i) => names[i] === nameOf(number, ending))
}

function nameOf(number: number, ending: string): string {
  return `${String(number).padStart(6, '0')}.${ending}`
}
