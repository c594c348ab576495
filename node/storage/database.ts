/** Opens the LevelDB of a journal. One that is damaged is set aside, and a new one gets what can be saved of it. */
import {
  existsSync,
  linkSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { decodeCanonical, encodeCanonical } from '../../protocol/base/bytes.ts'
import { limits } from '../../protocol/base/limits.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import { inspect, readable } from './leveldb/inspect.ts'
import { StoreFailure, storeFailure } from './store.ts'
import { type Operation, Tally, tallyKey } from './tally.ts'

export type Database = ClassicLevel<string, Uint8Array>

/** Gets what could be read of a damaged journal, of which any part may be wrong. Returns what the new one holds. */
export type Salvage = (found: readonly StoreWrite[]) => Promise<readonly StoreWrite[]>

export interface Checked {
  readonly database: Database
  readonly tally: Tally
  /** What was wrong with the journal that was set aside just now. */
  readonly damage?: string
}

export const pidFile = (directory: string) => join(directory, 'agent.pid')
export const damagedJournal = (directory: string) => join(directory, 'journal.damaged')
const freshPrefix = 'journal.new-'
const journalIn = (directory: string) => join(directory, 'journal')
const mendedJournal = (directory: string) => join(directory, 'journal.mended')

/** Without `salvage`, a damaged journal is left as it is, and refused. */
export async function openChecked(directory: string, salvage?: Salvage): Promise<Checked> {
  if (existsSync(mendedJournal(directory))) swap(directory)
  try {
    return await openSound(directory)
  } catch (error) {
    const failure = storeFailure(error)
    if (failure.code !== 'corrupt' || salvage === undefined) throw failure
    await mend(directory, salvage)
    return { ...(await openSound(directory)), damage: failure.message }
  }
}

async function openSound(directory: string): Promise<Checked> {
  const findings = inspect(journalIn(directory))
  if (findings.length > 0) throw new StoreFailure('corrupt', findings.slice(0, 3).join(', '))
  const database = await openDatabase(directory)
  try {
    const tally = new Tally()
    let written: Uint8Array | undefined
    for await (const page of pagesOf(database))
      for (const [key, value] of page)
        if (key === tallyKey) written = value
        else tally.add(key, value)
    if (written === undefined || !tally.contradicts(written)) return { database, tally }
    throw new StoreFailure('corrupt', 'its entries are not those that were written')
  } catch (error) {
    await database.close()
    throw error
  }
}

/** Yields all entries, many at a time: a promise for each would take longer than reading it. */
export async function* pagesOf(database: Database): AsyncGenerator<[string, Uint8Array][]> {
  const iterator = database.iterator({ highWaterMarkBytes: 256 * 1024 })
  try {
    for (let page = await iterator.nextv(1000); page.length > 0; page = await iterator.nextv(1000))
      yield page
  } finally {
    await iterator.close()
  }
}

async function mend(directory: string, salvage: Salvage): Promise<void> {
  const fresh = mkdtempSync(join(directory, freshPrefix))
  try {
    // The files of an agent that runs can look damaged. Both databases share one lock, so its journal is left alone.
    const lock = join(journalIn(directory), 'LOCK')
    if (!existsSync(lock)) writeFileSync(lock, '')
    linkSync(lock, join(fresh, 'LOCK'))
    const database = await openDatabase(directory, fresh)
    try {
      removeUnfinished(directory, fresh)
      const found = [...readable(journalIn(directory))].flatMap(([key, bytes]) => {
        const value = key === tallyKey ? undefined : decodeValue(bytes)
        return value === undefined ? [] : [{ key, value }]
      })
      const operations = (await salvage(found)).map(operation)
      operations.push({ type: 'put', key: tallyKey, value: new Tally().after(operations).value })
      await database.batch(operations, { sync: true })
    } finally {
      await database.close()
    }
    renameSync(fresh, mendedJournal(directory))
    swap(directory)
  } finally {
    rmSync(fresh, { recursive: true, force: true })
  }
}

/** A crash while a journal was mended leaves the new one half written. */
function removeUnfinished(directory: string, own: string): void {
  for (const name of readdirSync(directory))
    if (name.startsWith(freshPrefix) && join(directory, name) !== own)
      rmSync(join(directory, name), { recursive: true, force: true })
}

/** The next start finishes this if a crash comes in between. Only the last damaged journal is kept. */
function swap(directory: string): void {
  if (existsSync(journalIn(directory))) {
    rmSync(damagedJournal(directory), { recursive: true, force: true })
    renameSync(journalIn(directory), damagedJournal(directory))
  }
  renameSync(mendedJournal(directory), journalIn(directory))
}

export function operation({ key, value }: StoreWrite): Operation {
  if (value === null) return { type: 'del', key }
  return { type: 'put', key, value: encodeCanonical(value) }
}

export function decodeValue(bytes: Uint8Array): Value | undefined {
  return decodeCanonical(bytes, 2 * limits.recordBodyBytes + limits.messageBytes)
}

/**
 * The journal is read once, at the start, so LevelDB's own 8 MiB of cache would serve nobody. It writes what it has
 * gathered to a table after 1 MiB, not 4: on each side of that step it holds as much.
 */
const memoryUse = { cacheSize: 2 ** 20, writeBufferSize: 2 ** 20 }

export async function openDatabase(
  directory: string,
  place = journalIn(directory),
): Promise<Database> {
  const database: Database = new ClassicLevel(place, {
    valueEncoding: 'view',
    ...memoryUse,
  })
  try {
    await database.open()
    return database
  } catch (error) {
    await database.close().catch(() => undefined)
    const failure = storeFailure(error)
    if (failure.code !== 'locked') throw failure
    const pid = await readFile(pidFile(directory), 'utf8').catch(() => '')
    const holder = pid.trim() === '' ? 'another agent' : `another agent (pid ${pid.trim()})`
    throw new StoreFailure('locked', `${holder} uses the data directory ${directory}`, error)
  }
}
