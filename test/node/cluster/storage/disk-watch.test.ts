/** A disk that hangs, and files that are lost, under a journal that is open. */
import { execFileSync, execSync } from 'node:child_process'
import { closeSync, cpSync, existsSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DiskWatch, storageConditions } from '../../../../node/cluster/storage/disk-watch.ts'
import { type Journal, openJournal } from '../../../../node/cluster/storage/journal.ts'
import { SetAside } from '../../../../node/cluster/storage/set-aside.ts'
import { until } from '../../tasks/runtime/fixture.ts'

const test = suite('the disk under a running agent')

interface Bed {
  readonly data: string
  readonly journal: Journal
  readonly watch: DiskWatch
  /** What the driver and the log were told. */
  readonly told: string[]
  troubles(): string
}

/** The journal has one entry in a table and one in its log. */
function withJournal(run: (bed: Bed) => Promise<void>): () => Promise<void> {
  return async () => {
    const data = mkdtempSync(join(tmpdir(), 'starling-disk-'))
    const first = await openJournal(data)
    await first.write([{ key: 'table', value: 1 }])
    await first.close()
    const journal = await openJournal(data)
    await journal.write([{ key: 'log', value: 2 }])
    await new Promise(setImmediate)
    const told: string[] = []
    const tell = (word: string) => () => void told.push(word)
    const driver = { pause: tell('pause'), resume: tell('resume') }
    const logger = { error: tell('error'), warn: tell('warn'), info: tell('info') }
    const network = { refuseConnections: (ms: number) => tell(ms > 0 ? 'refuse' : 'accept')() }
    const watch = new DiskWatch({ journal, driver, network, logger })
    const troubles = () => storageConditions({ journal, setAside: new SetAside(data) }, undefined)
    try {
      await run({
        data,
        journal,
        watch,
        told,
        troubles: () =>
          troubles()
            .map(({ code, message }) => `${code}: ${message}`)
            .join(),
      })
    } finally {
      await journal.close()
      for (const each of [data, `${data}-copy`]) rmSync(each, { recursive: true, force: true })
    }
  }
}

/** What the next agent would find if this one were killed now. */
async function keysOnDisk(data: string): Promise<string[]> {
  cpSync(data, `${data}-copy`, { recursive: true })
  const journal = await openJournal(`${data}-copy`)
  const keys: string[] = []
  for await (const { key } of journal.entries()) keys.push(key)
  await journal.close()
  return keys
}

for (const harm of [
  'rm journal/*.log',
  'truncate -s 0 journal/*.log',
  'rm journal/*.ldb',
  'rm journal/MANIFEST-*',
  'rm -r journal',
  'cp -r journal old && rm -r journal && mv old journal',
])
  for (const isBusy of [false, true])
    test(
      `a write ${isBusy ? 'among many ' : ''}is acknowledged only when all is on the disk again after: ${harm}`,
      withJournal(async ({ data, journal, told, troubles }) => {
        // A busy journal lists its directory only when that has changed.
        const endsAt = performance.now() + (isBusy ? 100 : 0)
        while (performance.now() < endsAt) await journal.write([{ key: 'log', value: 2 }])
        execSync(harm, { cwd: data })
        await journal.write([{ key: 'after', value: 3 }])
        assert.equal(await keysOnDisk(data), ['after', 'log', 'table'])
        assert.equal(told, ['error'])
        assert.match(troubles(), 'journal-rebuilt: its journal was damaged')
      }),
    )

test(
  'a loss is found while nothing is written',
  withJournal(async ({ data, journal, watch, told }) => {
    execSync('rm journal/*.log', { cwd: data })
    await watch.reconcile()
    await until(() => told.length > 0, 'the journal is written anew')
    await journal.close()
    assert.equal(await keysOnDisk(data), ['log', 'table'])
  }),
)

test(
  'writes are refused when the whole data directory is gone',
  withJournal(async ({ data, journal, troubles }) => {
    rmSync(data, { recursive: true })
    const outcome = await journal.write([{ key: 'after', value: 3 }]).catch(String)
    assert.match(String(outcome), 'the data directory was deleted')
    assert.match(troubles(), 'the data directory was deleted')
    assert.not.ok(existsSync(data))
  }),
)

for (const isIdle of [false, true])
  test(
    `the core is paused while the disk does not answer ${isIdle ? 'a look' : 'a write'}`,
    withJournal(async ({ data, journal, watch, told, troubles }) => {
      // All threads that could write wait for a pipe, as they would for a disk.
      const pipe = join(data, 'pipe')
      execFileSync('mkfifo', [pipe])
      const threads = Number(process.env.UV_THREADPOOL_SIZE ?? 4)
      const waiting = Array.from({ length: threads }, () => open(pipe, 'r'))
      if (!isIdle) void journal.write([{ key: 'slow', value: 3 }])
      const seen: string[] = []
      for (let i = 0; i < 6; i++) seen.push(await watch.reconcile().then(() => told.join()))
      const trouble = troubles()
      const writer = openSync(pipe, 'r+')
      for (const file of await Promise.all(waiting)) await file.close()
      closeSync(writer)
      assert.equal(seen, ['', '', '', '', 'pause,refuse,error', 'pause,refuse,error'])
      assert.match(trouble, 'the disk does not answer')
      await until(() => told.length === 6, 'the disk answers')
      assert.equal([told.slice(3), troubles()], [['resume', 'accept', 'info'], ''])
    }),
  )

test.run()
