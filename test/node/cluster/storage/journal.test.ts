import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Journal, openJournal } from '../../../../node/cluster/storage/journal.ts'
import { StoreFailure } from '../../../../node/cluster/storage/store.ts'
import type { Value } from '../../../../protocol/base/value.ts'
import { untilSucceeds } from '../../../../scripts/cluster/wait.ts'
import { skipIf } from '../../../skip.ts'

const journals = suite('journal')

async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'starling-journal-'))
  try {
    await run(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function contents(journal: Journal): Promise<[string, Value][]> {
  const found: [string, Value][] = []
  for await (const { key, value } of journal.entries()) found.push([key, value])
  return found
}

async function failureOf(promise: Promise<unknown>): Promise<StoreFailure> {
  try {
    await promise
  } catch (error) {
    assert.instance(error, StoreFailure)
    return error as StoreFailure
  }
  throw new Error('it did not fail')
}

journals('what was written is there after a restart, in key order, without what was deleted', () =>
  inFolder(async (folder) => {
    const first = await openJournal(folder)
    await first.write([
      { key: 'b', value: { list: [1, -2, 'drei', null, true] } },
      { key: 'a', value: new Uint8Array([1, 2, 3]) },
      { key: 'c', value: 3 },
    ])
    await first.write([{ key: 'c', value: null }])
    await first.close()
    const second = await openJournal(folder)
    assert.equal(await contents(second), [
      ['a', new Uint8Array([1, 2, 3])],
      ['b', { list: [1, -2, 'drei', null, true] }],
    ])
    await second.close()
  }),
)

journals('of the writes to one key in a batch, the last one is there after a restart', () =>
  inFolder(async (folder) => {
    const journal = await openJournal(folder)
    const write = (key: string, value: Value) => void journal.write([{ key, value }], true)
    for (const value of [1, null, 2]) write('back', value)
    for (const value of [null, 1, null]) write('gone', value)
    await journal.close()
    assert.is(journal.counters.batches, 1)
    const again = await openJournal(folder)
    assert.equal([await contents(again), again.damage], [[['back', 2]], undefined])
    await again.close()
  }),
)

journals('writes that can wait go with the next one, or follow by themselves', () =>
  inFolder(async (folder) => {
    const journal = await openJournal(folder)
    const waiting = [1, 2, 3].map((i) => journal.write([{ key: `copy-${i}`, value: i }], true))
    await journal.write([{ key: 'urgent', value: 0 }])
    await Promise.all(waiting)
    assert.is(journal.counters.batches, 1)
    await journal.write([{ key: 'alone', value: 4 }], true)
    void journal.write([{ key: 'last', value: 5 }], true)
    await journal.close()
    const again = await openJournal(folder)
    const keys = (await contents(again)).map(([key]) => key)
    assert.equal(keys, ['alone', 'copy-1', 'copy-2', 'copy-3', 'last', 'urgent'])
    await again.close()
  }),
)

journals('it goes on after one that could wait has gone with an urgent one during an fsync', () =>
  inFolder(async (folder) => {
    const journal = await openJournal(folder)
    const first = journal.write([{ key: 'first', value: 0 }])
    const urgent = journal.write([{ key: 'urgent', value: 1 }])
    await Promise.all([first, urgent, journal.write([{ key: 'copy', value: 2 }], true)])
    // Timers end in the order in which they were set, so by then that of the journal has ended.
    await new Promise((resolve) => setTimeout(resolve, 100))
    await journal.write([{ key: 'later', value: 3 }])
    assert.is((await contents(journal)).length, 4)
    await journal.close()
  }),
)

journals('writes that arrive during an fsync share the next one, in their order', () =>
  inFolder(async (folder) => {
    const journal = await openJournal(folder)
    const order: number[] = []
    const writes = Array.from({ length: 500 }, (_, i) =>
      journal.write([{ key: 'same', value: i }]).then(() => order.push(i)),
    )
    await Promise.all(writes)
    assert.equal(
      order,
      order.toSorted((a, b) => a - b),
    )
    assert.equal(await contents(journal), [['same', 499]])
    assert.is(journal.counters.writes, 500)
    assert.ok(journal.counters.batches <= 3, `${journal.counters.batches} batches`)
    await journal.close()
  }),
)

journals('close finishes what waits, and refuses what comes later', () =>
  inFolder(async (folder) => {
    const journal = await openJournal(folder)
    const written = journal.write([{ key: 'a', value: 1 }])
    const closing = journal.close()
    assert.is((await failureOf(journal.write([{ key: 'b', value: 1 }]))).code, 'io')
    await written
    await closing
  }),
)

journals('a second agent is told who holds the folder', () =>
  inFolder(async (folder) => {
    const journal = await openJournal(folder)
    const failure = await failureOf(openJournal(folder))
    assert.is(failure.code, 'locked')
    assert.match(failure.message, `pid ${process.pid}`)
    await journal.close()
    await (await openJournal(folder)).close()
  }),
)

const writer = `
  import { openJournal } from '${new URL('../../../../node/cluster/storage/journal.ts', import.meta.url)}'
  const journal = await openJournal(process.argv[1])
  for (let i = 0; ; i++) {
    await journal.write([{ key: 'last', value: i }, { key: 'k' + String(i).padStart(6, '0'), value: i }])
    process.stdout.write(i + '\\n')
  }`

/** Runs until `count` writes are acknowledged, then kills the process and returns the last one it told of. */
async function writeAndKill(folder: string, count: number): Promise<number> {
  const child = spawn(process.execPath, ['--input-type=module', '-e', writer, folder])
  const ended = new Promise((resolve) => child.once('exit', resolve))
  let last = -1
  for await (const line of createInterface({ input: child.stdout })) {
    last = Number(line)
    if (last >= count) child.kill('SIGKILL')
  }
  await ended
  return last
}

journals('the journal of an agent that runs is left alone, even if it looks damaged', () =>
  inFolder(async (folder) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', writer, folder])
    try {
      await once(child.stdout, 'data')
      // It would notice the loss, and write its journal anew.
      child.kill('SIGSTOP')
      rmSync(join(folder, 'journal', 'CURRENT'))
      assert.is((await failureOf(openJournal(folder, async (found) => found))).code, 'locked')
      assert.equal(readdirSync(folder).sort(), ['agent.pid', 'journal'])
    } finally {
      child.kill('SIGKILL')
      await once(child, 'exit')
    }
  }),
)

journals('an acknowledged write survives kill -9, all of it or nothing', () =>
  inFolder(async (folder) => {
    for (const count of [0, 40]) {
      const acknowledged = await writeAndKill(folder, count)
      assert.ok(acknowledged >= count)
      const journal = await openJournal(folder)
      const found = new Map(await contents(journal))
      for (let i = 0; i <= acknowledged; i++)
        assert.is(found.get(`k${String(i).padStart(6, '0')}`), i)
      const last = Number(found.get('last'))
      assert.is(found.get(`k${String(last).padStart(6, '0')}`), last)
      await journal.close()
    }
  }),
)

async function onTinyDisk(run: (folder: string, grow: () => void) => Promise<void>): Promise<void> {
  await inFolder(async (folder) => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=2m', 'tmpfs', folder])
    try {
      await run(folder, () => execFileSync('mount', ['-o', 'remount,size=32m', folder]))
    } finally {
      execFileSync('umount', ['--lazy', folder])
    }
  })
}

function canMount(): boolean {
  if (process.getuid?.() !== 0) return false
  try {
    execFileSync('unshare', ['--mount', 'true'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

const onFullDisk = skipIf(!canMount() && 'this user cannot mount a small file system', journals)

onFullDisk('a full disk refuses writes, loses none, and is used again when there is room', () =>
  onTinyDisk(async (folder, grow) => {
    const journal = await openJournal(folder)
    const value = Uint8Array.from({ length: 20_000 }, (_, i) => (i * i * 31) >> 3)
    const acknowledged: string[] = []
    const put = async (i: number): Promise<void> => {
      const key = `k${String(i).padStart(4, '0')}`
      await journal.write([{ key, value: [i, value] }])
      acknowledged.push(key)
    }
    let i = 0
    const fill = async () => {
      for (;;) await put(i++)
    }
    assert.is((await failureOf(fill())).code, 'disk-full')
    assert.is((await failureOf(put(i++))).code, 'disk-full')
    assert.ok(acknowledged.length > 10)
    grow()
    await untilWritten(() => put(i))
    await put(i + 1)
    await journal.close()
    const again = await openJournal(folder)
    const found = (await contents(again)).map(([key]) => key)
    for (const key of acknowledged) assert.ok(found.includes(key), `${key} is lost`)
    await again.close()
  }),
)

onFullDisk('preallocation does not take the last room of a disk', () =>
  onTinyDisk(async (folder) => {
    const journal = await openJournal(folder)
    const before = statfsSync(folder)
    for (let i = 0; i < 40; i++) await journal.write([{ key: `k${i}`, value: i }])
    await journal.close()
    assert.ok((before.bfree - statfsSync(folder).bfree) * before.bsize < 64 * 1024)
  }),
)

onFullDisk('nothing is lost if room is made by deleting the log of the journal', () =>
  onTinyDisk(async (folder) => {
    const journal = await openJournal(folder)
    await journal.write([{ key: 'before', value: 1 }])
    assert.throws(() => writeFileSync(join(folder, 'big.log'), Buffer.alloc(4_000_000)))
    await failureOf(journal.write([{ key: 'refused', value: new Uint8Array(20_000) }]))
    execFileSync('find', [folder, '-name', '*.log', '-delete'])
    await untilWritten(() => journal.write([{ key: 'after', value: 2 }]))
    await journal.close()
    const again = await openJournal(folder)
    assert.equal(Object.fromEntries(await contents(again)), { before: 1, after: 2 })
    await again.close()
  }),
)

/** The store looks at the disk again only now and then. */
async function untilWritten(write: () => Promise<void>): Promise<void> {
  await untilSucceeds(write, 'the store writes again', 10_000)
}

journals.run()
