/** The event history's files, merging and redaction. */
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { gapsIn, mergeParts } from '../../../node/features/history/merge.ts'
import { redactLines } from '../../../node/features/history/redact.ts'
import type { Entry, Part } from '../../../node/features/history/shapes.ts'
import { HistoryStore } from '../../../node/features/history/store.ts'
import { hideSecrets } from '../../../node/tasks/runtime/secret-variables.ts'

const history = suite('history')
const begin = Date.UTC(2026, 0, 1)
const dayMs = 24 * 3_600_000
const tierBytes = 32_768
const all = { since: 0, until: Infinity, tail: 1000 }
const death = { type: 'member-changed', node: 'n2', nodeId: 'id-2', state: 'down' }
const crash = { type: 'task-failed', job: 'shop/web' }
let directory: string

history.before.each(() => {
  directory = mkdtempSync(join(tmpdir(), 'starling-history-'))
})
history.after.each(() => rmSync(directory, { recursive: true, force: true }))

function entry<F extends { type: string }>(
  id: string,
  afterMs: number,
  fields: F,
  key?: string,
): Entry {
  return { event: { id, at: begin + afterMs, ...fields }, ...(key && { key }) }
}

async function opened(): Promise<HistoryStore> {
  const store = new HistoryStore(directory, tierBytes)
  await store.open()
  return store
}

function part(member: string, fields: Partial<Part>): Part {
  return {
    member,
    entries: [],
    spans: [],
    periods: [],
    dropped: { routine: 0, important: 0 },
    ...fields,
  }
}

const idsOf = (entries: Entry[]): string[] => entries.map(({ event }) => event.id)
const files = (): string[] => readdirSync(directory).map((name) => join(directory, name))

history(
  'a crash loop stays within its tier, and pushes out no death and no other failure',
  async () => {
    const store = await opened()
    store.add(entry('a.1', 0, death))
    store.add(entry('a.2', 1, { ...crash, job: 'db' }))
    for (let i = 3; i <= 3000; i++) {
      store.add(entry(`a.${i}`, i, crash))
      if (i % 100 === 0) await store.flush(begin + i, true)
    }
    assert.ok(files().reduce((sum, file) => sum + statSync(file).size, 0) < 1.2 * tierBytes)
    const again = await opened()
    assert.equal(idsOf(await again.read(all)).slice(0, 3), ['a.1', 'a.2', 'a.3'])
    assert.equal(idsOf(await again.read({ ...all, tail: 1 })), ['a.2999', 'a.3000'])
    assert.equal(idsOf(await again.read({ ...all, folder: ['bank'] })), ['a.1'])
    assert.ok(again.summary(begin).dropped.routine > begin)
    assert.is(again.summary(begin).dropped.important, 0)
  },
)

history('events last seven days, and then leave the disk', async () => {
  const store = await opened()
  store.add(entry('a.1', 0, death))
  await store.flush(begin)
  await store.flush(begin + 7 * dayMs)
  assert.equal(idsOf(await store.read(all)), ['a.1'])
  await store.flush(begin + 8 * dayMs + 1)
  assert.equal(readdirSync(directory), ['summary.json'])
})

history('torn files lose no other event', async () => {
  const store = await opened()
  store.add(entry('a.1', 0, death))
  await store.flush(begin)
  for (const file of files()) appendFileSync(file, '\n{"event":{"id\0\0')
  const again = await opened()
  again.add(entry('b.1', 5, death))
  await again.flush(begin + 5)
  assert.equal(idsOf(await (await opened()).read(all)), ['a.1', 'b.1'])
})

history('events wait in bounded memory while the disk refuses them', async () => {
  rmSync(directory, { recursive: true })
  writeFileSync(directory, '')
  const store = await opened()
  for (let i = 2; i < 400; i++)
    store.add(entry(`a.${i}`, i, { ...crash, lines: ['x'.repeat(4000)] }))
  store.add(entry('a.1', 0, death))
  assert.instance(await store.flush(begin).catch((error) => error), Error)
  assert.ok((await store.read(all)).length < 300)
  assert.is(store.summary(begin).dropped.routine, begin + 399)
  rmSync(directory)
  await store.flush(begin)
  assert.equal(idsOf(await (await opened()).read({ ...all, node: 'n2' })), ['a.1'])
})

history('what two agents saw is shown once, and what happened twice is shown twice', () => {
  const scaled = { type: 'job-changed', job: 'web', change: 'scaled' }
  const parts = [
    part('a', {
      entries: [entry('a.1', 0, death, 'k'), entry('a.2', 10, scaled), entry('a.3', 20, scaled)],
    }),
    part('b', {
      entries: [
        entry('b.1', 15, scaled),
        entry('b.2', 25, scaled),
        entry('b.3', dayMs, death, 'k'),
      ],
    }),
  ]
  const since = (from: number): string[] =>
    mergeParts(parts, { from, to: begin + dayMs }, 10, 'c').items.map(({ id }) => id)
  assert.equal(since(begin), ['a.1', 'a.2', 'a.3'])
  assert.equal(since(begin + 1000), [], 'an old death is no news')
})

history('each incomplete time has its cause', () => {
  const parts = [
    part('a', {
      spans: [{ from: 20_000, to: 50_000, archives: ['a'] }],
      dropped: { important: 30_000, routine: 40_000 },
    }),
    part('b', { spans: [{ from: 10_000, to: 50_000, archives: ['a'] }] }),
  ]
  assert.equal(
    gapsIn(parts, { from: 0, to: 60_000 }).map(
      ({ from, to, code }) => `${from / 1000}-${to / 1000} ${code}`,
    ),
    [
      '0-10 not-recorded',
      '10-20 no-archive',
      '20-30 dropped',
      '30-40 routine-dropped',
      '50-60 not-recorded',
    ],
  )
})

history('secrets are redacted if they are encoded, overlap, span lines or would be cut', () => {
  const secrets = ['p@ss"word', 'word-two', 'first\nsecond']
  const shown = (...texts: string[]): string[] =>
    redactLines(
      texts.map((text) => ({ stream: 'stdout', text })),
      secrets,
    )
  for (const text of ['p@ss"word-two', 'p%40ss%22word', 'p@ss\\"word', btoa('p@ss"word'), 'second'])
    assert.equal(shown(`<${text}>`), ['<[redacted]>'])
  assert.not.match(shown(`${'x'.repeat(295)}p@ss"word`).join(), 'p@ss')
  assert.not.match(shown(`${'x'.repeat(16_380)}p@ss`, '"word').join(), /p@ss|word/)
})

history('a secret is redacted in each dialect of an encoding, and inside a longer value', () => {
  const secret = 'Tr0ub4dor &3/horse!é???>>>'
  const shown = (text: string, stored = secret): string =>
    redactLines([{ stream: 'stdout', text }], [stored]).join()
  const texts = [
    new URLSearchParams({ p: secret }).toString().slice(2),
    encodeURI(secret),
    'Tr0ub4dor%20%263/horse%21%c3%a9%3f%3f%3f%3e%3e%3e',
    'Tr0ub4dor \\u00263\\/horse!\\u00E9???\\u003e\\u003e\\u003e',
  ]
  for (const stored of [secret, `${secret}\n`])
    for (const text of texts) assert.is(shown(`a%20 ${text} \\n`, stored), 'a%20 [redacted] \\n')
  assert.is(shown('a%41\\u0026b', 'a%41&b'), '[redacted]')
  for (const user of ['a:', 'ab:', 'abc:'])
    for (const encoding of ['base64', 'base64url'] as const) {
      const text = Buffer.from(`${user}${secret}\n`).toString(encoding)
      assert.match(shown(text), /^.{0,6}\[redacted\].{0,5}$/)
    }
})

history('the output of a check is searched in the same way', () => {
  const task = { env: { KEY: 'p@ss word', SHORT: 'dbs' }, secretVariables: ['KEY', 'SHORT'] }
  const text = `postgres://u:p%40ss%20word@dbs ${btoa('p@ss word')}`
  assert.is(hideSecrets(text, task), 'postgres://u:***@dbs ***')
})

history.run()
