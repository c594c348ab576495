/** Opens the LevelDB of a journal. One that is damaged is set aside, and a new one gets what can be saved of it. */
import {
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { decodeCanonical, encodeCanonical } from '../../../protocol/base/bytes.ts'
import { limits } from '../../../protocol/base/limits.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import { inspect, readable } from './leveldb/inspect.ts'
import { StoreFailure, storeFailure } from './store.ts'
import { type Operation, Tally, tallyKey } from './tally.ts'

export type Database = ClassicLevel<string, Uint8Array>

/** Gets what could be read of a damaged journal, of which any part may be wrong. Returns what the new one holds. */
export type Salvage = (found: readonly StoreWrite[]) => Promise<readonly StoreWrite[]>

export interface Checked {
  /** A failure if the disk has no room to open it. Then its entries were read from the files. */
  readonly database: Database | StoreFailure
  readonly tally: Tally
  /** All entries but the tally. */
  readonly values: Map<string, Value>
  /** What was wrong with the journal that was set aside just now. */
  readonly damage?: string
}

/** Records in one batch. LevelDB has a batch in memory twice: 2 × 4,096 × 1 KiB = 8 MiB. */
export const batchOperationsMax = 4096

export const pidFile = (directory: string) => join(directory, 'agent.pid')
export const damagedJournal = (directory: string) => join(directory, 'journal.damaged')
const freshPrefix = 'journal.new-'
const journalIn = (directory: string) => join(directory, 'journal')
const mendedJournal = (directory: string) => join(directory, 'journal.mended')

/** Without `salvage`, a damaged journal is left as it is, and refused. */
export async function openChecked(
  directory: string,
  salvage?: Salvage,
  hasRun = false,
): Promise<Checked> {
  if (existsSync(mendedJournal(directory))) swap(directory)
  try {
    if (hasRun && !existsSync(join(journalIn(directory), 'CURRENT')))
      throw new StoreFailure('corrupt', 'it is missing, though this node has run before')
    return await openSound(directory)
  } catch (error) {
    const failure = storeFailure(error)
    if (failure.code === 'disk-full' && hasRun) return readClosed(directory, failure)
    if (failure.code !== 'corrupt' || salvage === undefined) throw failure
    await replace(directory, () => salvage(foundIn(directory)))
    return { ...(await openSound(directory)), damage: failure.message }
  }
}

async function openSound(directory: string): Promise<Checked> {
  const findings = inspect(journalIn(directory))
  if (findings.length > 0) throw new StoreFailure('corrupt', findings.slice(0, 3).join(', '))
  const database = await openDatabase(directory)
  try {
    const tally = new Tally()
    const values = new Map<string, Value>()
    let written: Uint8Array | undefined
    for await (const page of pagesOf(database))
      for (const [key, value] of page)
        if (key === tallyKey) written = value
        else {
          tally.add(key, value)
          values.set(key, read(key, value))
        }
    if (written === undefined || !tally.contradicts(written)) return { database, tally, values }
    throw new StoreFailure('corrupt', 'its entries differ from those that were written')
  } catch (error) {
    await database.close()
    throw error
  }
}

/** LevelDB writes when it is opened. The files have passed their checksums by now. */
function readClosed(directory: string, failure: StoreFailure): Checked {
  const tally = new Tally()
  const values = new Map<string, Value>()
  for (const [key, value] of readable(journalIn(directory))) {
    if (key === tallyKey) continue
    tally.add(key, value)
    values.set(key, read(key, value))
  }
  return { database: failure, tally, values }
}

function read(key: string, bytes: Uint8Array): Value {
  const value = decodeValue(bytes)
  if (value === undefined) throw new StoreFailure('corrupt', `the value of ${key} cannot be read`)
  return value
}

/** Yields all entries, many at a time: a promise for each would take longer than reading it. */
async function* pagesOf(database: Database): AsyncGenerator<[string, Uint8Array][]> {
  const iterator = database.iterator({ highWaterMarkBytes: 256 * 1024 })
  try {
    for (let page = await iterator.nextv(1000); page.length > 0; page = await iterator.nextv(1000))
      yield page
  } finally {
    await iterator.close()
  }
}

function foundIn(directory: string): StoreWrite[] {
  return [...readable(journalIn(directory))].flatMap(([key, bytes]) => {
    const value = key === tallyKey ? undefined : decodeValue(bytes)
    return value === undefined ? [] : [{ key, value }]
  })
}

/** Sets the closed journal aside, and puts one with these entries in its place. */
export async function replace(
  directory: string,
  entries: () => Promise<readonly StoreWrite[]>,
): Promise<Tally> {
  const fresh = mkdtempSync(join(directory, freshPrefix))
  try {
    // The files of an agent that runs can look damaged. Both databases share one lock, so its journal is left alone.
    const lock = join(journalIn(directory), 'LOCK')
    mkdirSync(journalIn(directory), { recursive: true })
    if (!existsSync(lock)) writeFileSync(lock, '')
    linkSync(lock, join(fresh, 'LOCK'))
    const database = await openDatabase(directory, fresh)
    const tally = new Tally()
    try {
      removeUnfinished(directory, fresh)
      await fill(database, tally, await entries())
    } finally {
      await database.close()
    }
    rmSync(mendedJournal(directory), { recursive: true, force: true })
    renameSync(fresh, mendedJournal(directory))
    swap(directory)
    return tally
  } finally {
    rmSync(fresh, { recursive: true, force: true })
  }
}

async function fill(database: Database, tally: Tally, entries: readonly StoreWrite[]) {
  for (let at = 0; at === 0 || at < entries.length; at += batchOperationsMax)
    await commit(database, tally, entries.slice(at, at + batchOperationsMax).map(operation))
}

/** The method behind `batch`. That one first copies and encodes each operation, and ours are encoded already. */
interface Encoded {
  _batch(operations: readonly Operation[], options: { readonly sync: boolean }): Promise<void>
}

/** Writes one durable batch, with the tally that follows from it. */
export async function commit(
  database: Database,
  tally: Tally,
  operations: readonly Operation[],
): Promise<void> {
  const change = tally.after(operations)
  const last: Operation = { type: 'put', key: tallyKey, value: change.value }
  await (database as unknown as Encoded)._batch([...operations, last], { sync: true })
  change.apply()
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

/** LevelDB begins a new log with each table, so a log grows to about this size. */
export const logBytes = memoryUse.writeBufferSize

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
