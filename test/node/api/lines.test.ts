/** Lines of many instances: their order, and reading on after an interruption. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonReader, jsonWriter } from '../../../node/api/lines/json.ts'
import { keepReading } from '../../../node/api/lines/keep-reading.ts'
import type { Line } from '../../../node/api/lines/line.ts'
import { Merge } from '../../../node/api/lines/merge.ts'
import { httpLimits } from '../../../node/base/limits.ts'
import { time } from '../../../node/http/time-parameter.ts'
import { startApi, webJob } from './fixture.ts'

const lines = suite('lines of logs')

function lineAt(at: number, task = 'main', position = String(at).padStart(9, '0')): Line {
  const origin = { allocation: 'a', slot: 0, node: 'n1', task, stream: 'stdout' } as const
  return { at, ...origin, position, text: `${task} ${at}` }
}

async function* inBatches<T>(all: readonly T[], size: number): AsyncGenerator<readonly T[]> {
  for (let at = 0; at < all.length; at += size) yield all.slice(at, at + size)
}

async function gather<T>(batches: AsyncIterable<readonly T[]>): Promise<T[]> {
  const all: T[] = []
  for await (const batch of batches) all.push(...batch)
  return all
}

lines('are written and read as JSON, whatever they are and whichever came before', () =>
  fc.assert(
    fc.property(
      fc.array(
        fc.record(
          {
            at: fc.option(fc.integer({ min: 1, max: 2 })),
            allocation: fc.constantFrom('a', 'b"'),
            ...{ slot: fc.constant(0), node: fc.constant('n1'), task: fc.constant('main') },
            stream: fc.constantFrom('stdout' as const, 'stderr' as const),
            position: fc.constantFrom('', '01', '\\'),
            text: fc.oneof(
              fc.string({ unit: 'binary' }),
              fc.constantFrom('plain', 'a":"b', '\ud800'),
            ),
          },
          { noNullPrototype: true },
        ),
      ),
      (all: Line[]) => {
        const written = all.map(jsonWriter())
        assert.equal(
          written,
          all.map((line) => `${JSON.stringify(line)}\n`),
        )
        assert.equal(written.map((json) => json.trimEnd()).map(jsonReader()), all)
      },
    ),
  ),
)

lines('a merge has all lines of its sources by their times', () =>
  fc.assert(
    fc.property(
      fc.array(fc.array(fc.nat(50), { maxLength: 20 }), { maxLength: 5 }),
      fc.integer({ min: 1, max: 7 }),
      async (sources, size) => {
        const merge = new Merge<Line>(Number.POSITIVE_INFINITY)
        const times = sources.map((source) => source.toSorted((a, b) => a - b))
        for (const [i, source] of times.entries())
          merge.add(
            inBatches(
              source.map((at) => lineAt(at, `t${i}`)),
              size,
            ),
          )
        merge.close()
        const merged = await gather(merge)
        assert.equal(
          merged.map(({ at }) => at),
          times.flat().sort((a, b) => a - b),
        )
      },
    ),
  ),
)

lines('a silent source does not hold up the others for ever', async () => {
  const merge = new Merge<Line>(1)
  const silence = Promise.withResolvers<void>()
  async function* silent(): AsyncGenerator<readonly Line[]> {
    await silence.promise
    yield [lineAt(1, 'late')]
  }
  merge.add(silent())
  merge.add(inBatches([lineAt(2), lineAt(3)], 1))
  merge.close()
  const seen: (number | null)[] = []
  for await (const batch of merge) {
    seen.push(...batch.map(({ at }) => at))
    if (seen.length === 2) silence.resolve()
  }
  assert.equal(seen, [2, 3, 1])
})

lines('reading goes on where it was interrupted', async () => {
  const all = [1000, 1000, 5000, 9000, 9000, 9001].map((at, i) => lineAt(at, 'main', `p${i}`))
  const asked: (number | undefined)[] = []
  async function* read(since: number | undefined): AsyncGenerator<readonly Line[]> {
    asked.push(since)
    const from = all.filter(({ at }) => at! >= (since ?? 0))
    yield* inBatches(from.slice(0, asked.length === 1 ? 4 : 9), 3)
    if (asked.length === 1) throw new Error('the link broke')
  }
  const { signal } = new AbortController()
  const found = await gather(keepReading({ read, mayGoOn: () => true, now: () => 7, signal }))
  assert.equal(found, all)
  assert.equal(asked, [undefined, 7000])
  asked.length = 0
  const refused = gather(keepReading({ read, mayGoOn: () => false, now: () => 7, signal }))
  assert.is(await refused.catch((error: Error) => error.message), 'the link broke')
})

lines('more readers than an agent can serve are refused, until others have left', async () => {
  const api = await startApi()
  await api.ask('POST', '/v1/jobs', webJob())
  const path = '/v1/jobs/web/logs?slot=0&tail=0'
  const leave = new AbortController()
  const { signal } = leave
  const follow = () => fetch(`${api.url}${path}&follow=true`, { signal })
  await Promise.all(Array.from({ length: httpLimits.logReaders }, follow))
  assert.is((await api.ask('GET', path)).status, 503)
  leave.abort()
  while ((await api.ask('GET', path)).status === 503) await new Promise(setImmediate)
  await api.close()
  assert.equal(api.failures, [])
})

lines('a time is one, or how long ago it was', () => {
  const now = Date.parse('2026-12-22T14:00:00Z')
  const read = (text: string) => time('').read(text)?.(now)
  assert.is(read('10m'), now - 600_000)
  for (const text of ['2026-12-22T13:50:00Z', '2026-12-22T13:50', '2026-12-22T14:50:00+01:00'])
    assert.is(read(text), now - 600_000, text)
  assert.is(read('2026-12-22'), now - 14 * 3_600_000)
  for (const text of ['', 'now', '10', '-5m', '2026-13-40', '5']) assert.is(read(text), undefined)
})

lines.run()
