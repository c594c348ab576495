/** A small journal of real records is damaged in every way, and opened as an agent opens it. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Identity, loadIdentity } from '../../../../node/cluster/identity/identity.ts'
import { type Journal, openJournal } from '../../../../node/cluster/storage/journal.ts'
import { inspect, readable } from '../../../../node/cluster/storage/leveldb/inspect.ts'
import { salvaged } from '../../../../node/cluster/storage/salvage.ts'
import { openDataDirectory } from '../../../../node/data/data-directory.ts'
import { encodeCanonical, hexOf } from '../../../../protocol/base/bytes.ts'
import { numbersPerEpoch } from '../../../../protocol/base/id.ts'
import type { StoreWrite } from '../../../../protocol/contract/effect.ts'
import { epochWrite } from '../../../../protocol/epoch.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { recordWrite } from '../../../../protocol/replication/journaled-records.ts'
import { signRecord } from '../../../../protocol/replication/store/signature.ts'

const damage = suite('journal/damage')
/** `EVERY_BYTE=1` opens the journal after each flip. Otherwise it is opened after some, and inspected after all. */
const stride = process.env.EVERY_BYTE ? 1 : 101
const root = mkdtempSync(join(tmpdir(), 'starling-damage-'))
const [data, place] = [join(root, 'data'), join(root, 'data', 'journal')]
const identity = await loadIdentity(root)
damage.after(() => rmSync(root, { recursive: true }))

function record(i: number, padding = ''): StoreWrite {
  const fields = {
    author: identity.self,
    counter: 2 * numbersPerEpoch + i,
    stamp: i,
    replaces: null,
  }
  const key = kinds.node.key(identity.self)
  return recordWrite(signRecord({ ...fields, key, body: { count: i, padding } }, identity.seal))
}

const open = () => openJournal(data, async (found) => salvaged(found, { ...identity, now: 0 }))
const lineOf = ({ key, value }: StoreWrite) => `${key} ${hexOf(encodeCanonical(value))}`
const isRecord = (line: string) => line.startsWith('record/')

async function linesOf(journal: Journal): Promise<string[]> {
  const lines: string[] = []
  for await (const entry of journal.entries()) lines.push(lineOf(entry))
  return lines
}

async function reopened(): Promise<{ lines: string[]; damage: string | undefined }> {
  const journal = await open()
  const lines = await linesOf(journal)
  await journal.close()
  return { lines, damage: journal.damage }
}

type Files = Map<string, Buffer>

/** Two lives, so that there are a table and a log. Returns the files, and what the journal held after each batch. */
async function written(padding = ''): Promise<{ files: Files; states: string[][] }> {
  rmSync(data, { recursive: true, force: true })
  const states: string[][] = []
  const lives = [
    [[epochWrite(1), record(1), record(2, padding), record(3)]],
    [[epochWrite(2), record(4)], [record(5, padding), { ...record(1), value: null }], [record(6)]],
  ]
  for (const batches of lives) {
    const journal = await open()
    for (const batch of batches) {
      await journal.write(batch)
      states.push(await linesOf(journal))
    }
    await journal.close()
  }
  const names = readdirSync(place).filter((name) => !/^(LOG|LOCK)/.test(name))
  return { files: new Map(names.map((name) => [name, readFileSync(join(place, name))])), states }
}

function lay(files: Files, name?: string, bytes?: Buffer): void {
  rmSync(data, { recursive: true, force: true })
  mkdirSync(place, { recursive: true })
  for (const [each, sound] of files)
    if (each !== name || bytes) writeFileSync(join(place, each), each === name ? bytes! : sound)
}

function flipped(bytes: Buffer, at: number, mask: number): Buffer {
  const copy = Buffer.from(bytes)
  copy[at]! ^= mask
  return copy
}

const fileEnding = (files: Files, end: string) => [...files].find(([name]) => name.endsWith(end))!

damage(
  'a flipped byte is found or changes nothing, and no record is served that was not written',
  async () => {
    const { files, states } = await written()
    const counts = { flips: 0, found: 0, opened: 0 }
    for (const [name, bytes] of files) {
      lay(files)
      for (let at = 0; at < bytes.length; at++) {
        const mask = 1 << (at % 8)
        writeFileSync(join(place, name), flipped(bytes, at, mask))
        const isFound = inspect(place).length > 0
        if (isFound) counts.found++
        if (counts.flips++ % stride !== 0 && isFound) continue
        counts.opened++
        const { lines, damage } = await reopened()
        const where = `${name}, byte ${at} ^ ${mask}`
        assert.is(damage !== undefined, isFound, where)
        if (!isFound) assert.equal(lines, states.at(-1), where)
        const records = lines.filter(isRecord)
        assert.ok(
          records.every((line) => states.flat().includes(line)),
          where,
        )
        assert.ok(records.length >= 3, `${where}: more is lost than one block or batch`)
        lay(files)
      }
    }
    assert.ok(counts.found > 0.9 * counts.flips)
    if (stride === 1) process.stdout.write(`${JSON.stringify(counts)}\n`)
  },
)

damage('a torn last write is no damage, and leaves whole batches', async () => {
  const { files, states } = await written('x'.repeat(40_000))
  const [name, log] = fileEnding(files, '.log')
  const cuts = [0, 3, 7, 100, 512, 32_767, 32_768, 32_770, 33_280, log.length - 1]
  for (const at of cuts) {
    const zeros = Buffer.alloc(at % 512 === 0 ? log.length - at : 0)
    lay(files, name, Buffer.concat([log.subarray(0, at), zeros]))
    const { lines, damage } = await reopened()
    assert.is(damage, undefined, `at ${at}`)
    assert.ok(
      states.slice(0, -1).some((state) => state.join() === lines.join()),
      `at ${at}`,
    )
  }
})

/** Returns a log that was filled with zeros, where its last batch begins and ends, and the states around that batch. */
async function preallocated(padding: string) {
  rmSync(data, { recursive: true, force: true })
  const journal = await open()
  const logNow = () => {
    const name = readdirSync(place).find((each) => each.endsWith('.log'))
    return { name, log: readFileSync(join(place, name)) }
  }
  const usedBytes = () => logNow().log.findLastIndex((byte) => byte !== 0) + 1
  for (let i = 1; i <= 20; i++) await journal.write([epochWrite(1), record(i)])
  const [before, start] = [await linesOf(journal), usedBytes()]
  await journal.write([record(21, padding)])
  const [after, end] = [await linesOf(journal), usedBytes()]
  await journal.close()
  const names = readdirSync(place).filter((name) => !/^(LOG|LOCK)/.test(name))
  const files = new Map(names.map((name) => [name, readFileSync(join(place, name))]))
  return { ...logNow(), files, start, end, before, after }
}

const zeroed = (log: Buffer, from: number, to: number) => Buffer.from(log).fill(0, from, to)

damage('a log in use is filled with zeros, which are no damage', async () => {
  const { log, end, after } = await preallocated('')
  assert.is(log.length, 2 ** 20)
  assert.ok(end < 20_000)
  assert.equal(await reopened(), { lines: after, damage: undefined })
})

damage('a write into the zeros that ends at any byte is no damage', async () => {
  const { files, name, log, start, end, before } = await preallocated('x'.repeat(300))
  lay(files)
  for (let at = start; at < end; at++) {
    writeFileSync(join(place, name), zeroed(log, at, end).subarray(0, 65_536))
    assert.equal(inspect(place), [], `at ${at}`)
  }
  for (const at of [start + 3, start + 100, end - 1]) {
    lay(files, name, zeroed(log, at, end))
    assert.equal(await reopened(), { lines: before, damage: undefined }, `at ${at}`)
  }
})

damage('a write into the zeros that lacks any sector is no damage', async () => {
  const { files, name, log, start, end, before } = await preallocated('x'.repeat(60_000))
  for (let sector = start - (start % 512); sector < end; sector += 512) {
    lay(files, name, zeroed(log, Math.max(start, sector), sector + 512))
    assert.equal(inspect(place), [], `at ${sector}`)
    if (sector > start && sector % 32_768 > 512) continue
    assert.equal(await reopened(), { lines: before, damage: undefined }, `at ${sector}`)
  }
})

damage('damage before the zeros is found', async () => {
  const { files, name, log, start, end } = await preallocated('x'.repeat(300))
  lay(files)
  const isFound = (bytes: Buffer): boolean => {
    writeFileSync(join(place, name), bytes.subarray(0, 65_536))
    return inspect(place).length > 0
  }
  for (let sector = 0; sector + 512 <= start; sector += 512)
    assert.ok(isFound(zeroed(log, sector, sector + 512)), `the sector at ${sector}`)
  // A last byte that has become zero cannot be told from one that was not written.
  for (let at = start; at < end - 1; at++)
    assert.ok(isFound(flipped(log, at, 1 << (at % 8))), `byte ${at}`)
})

damage(
  'a file that is missing or cut in half is found, and the other files are saved',
  async () => {
    const { files, states } = await written()
    for (const [name, bytes] of files)
      for (const rest of name.endsWith('.log')
        ? [undefined]
        : [undefined, bytes.subarray(0, bytes.length / 2)]) {
        lay(files, name, rest)
        const { lines, damage } = await reopened()
        assert.ok(damage, name)
        if (/^[A-Z]/.test(name))
          assert.equal(lines.filter(isRecord), states.at(-1)!.filter(isRecord))
        else assert.ok(lines.filter(isRecord).length >= 3, name)
        assert.is((await reopened()).damage, undefined)
        assert.ok(existsSync(join(data, 'journal.damaged')))
      }
  },
)

damage('a table that has lost its index gives all its records', async () => {
  const { files, states } = await written('x'.repeat(5000))
  const [name, table] = fileEnding(files, '.ldb')
  lay(files, name, table.subarray(0, -60))
  assert.equal((await reopened()).lines.filter(isRecord), states.at(-1)!.filter(isRecord))
})

/** Writes past the tally, as an older release does, or a compaction that has read wrong bytes. */
async function writeBehind(writes: readonly StoreWrite[]): Promise<void> {
  const database = new ClassicLevel<string, Uint8Array>(place, { valueEncoding: 'view' })
  for (const { key, value } of writes) await database.put(key, encodeCanonical(value))
  await database.close()
}

damage('wrong bytes under right checksums are found, and left out', async () => {
  const { files, states } = await written()
  const { key, value } = record(2)
  for (const wrong of [
    { key, value: { ...(value as object), body: { count: 9 } } },
    epochWrite(0),
  ]) {
    lay(files)
    await writeBehind([wrong])
    const { lines, damage } = await reopened()
    assert.ok(damage)
    const others = states.at(-1)!.filter((line) => isRecord(line) && !line.startsWith(wrong.key))
    const note = { key: 'self/disk', value: { seenAt: 0, isBehind: false } }
    assert.equal(lines, [...others, lineOf(note), lineOf(epochWrite(3))])
  }
})

damage('the same wrong bit in two entries is found', async () => {
  await written()
  const both = (value: number) => ['a', 'b'].map((key) => ({ key, value }))
  const journal = await open()
  await journal.write(both(2))
  await journal.close()
  await writeBehind(both(3))
  assert.ok((await reopened()).damage)
})

damage('a crash while the journal is mended loses nothing more', async () => {
  const { files, states } = await written()
  lay(files, 'CURRENT')
  mkdirSync(join(data, 'journal.new-unfinished'))
  await reopened()
  assert.equal(readdirSync(data).sort(), ['journal', 'journal.damaged'])
  renameSync(place, join(data, 'journal.mended'))
  assert.equal((await reopened()).lines.filter(isRecord), states.at(-1)!.filter(isRecord))
})

damage('what an older release has written is no damage', async () => {
  await written()
  await writeBehind([epochWrite(3), record(7)])
  const { lines, damage } = await reopened()
  assert.is(damage, undefined)
  assert.ok(lines.includes(lineOf(record(7))))
})

damage('a journal that was compacted is sound, and its files say what LevelDB says', async () => {
  await written()
  const journal = await open()
  for (let i = 0; i < 2400; i += 40) {
    const value = (n: number) => (n % 7 === 0 ? null : `${n * n} `.repeat(800))
    const writes = Array.from({ length: 40 }, (_, j) => ({
      key: `k${((i + j) * 37) % 999}`,
      value: value(i + j),
    }))
    await journal.write(writes)
  }
  const held = new Map<string, Uint8Array>()
  for await (const { key, value } of journal.entries()) held.set(key, encodeCanonical(value))
  await journal.close()
  assert.equal(inspect(place), [])
  const read = readable(place)
  assert.is(read.size, held.size + 1)
  for (const [key, bytes] of held) assert.is(Buffer.compare(read.get(key)!, bytes), 0, key)
  const again = await open()
  await again.close()
  assert.is(again.damage, undefined)
})

damage('a damaged key of the node is refused, unless it is the same key still', async () => {
  const key = readFileSync(join(root, 'identity.key'))
  for (let at = 0; at < key.length; at++) {
    writeFileSync(join(root, 'identity.key'), flipped(key, at, 1 << (at % 8)))
    const isRefused = (error: { code: string }) => error.code === 'identity-invalid'
    const isSame = ({ privateKey }: Identity) => privateKey.equals(identity.privateKey)
    assert.ok(await loadIdentity(root).then(isSame, isRefused), `byte ${at}`)
  }
})

damage('a journal that is gone is missed if the node has run before', async () => {
  const settings = { data: join(root, 'whole'), key: undefined, join: [] }
  const damageAtStart = async () => {
    const { journal } = await openDataDirectory(settings)
    await journal.close()
    return journal.damage
  }
  assert.equal([await damageAtStart(), await damageAtStart()], [undefined, undefined])
  rmSync(join(settings.data, 'journal'), { recursive: true })
  assert.match((await damageAtStart()) ?? '', 'it is missing')
})

damage.run()
