/** Which changes of a surface count as breaks, and that its files lose nothing. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  integer,
  list,
  literal,
  nullable,
  object,
  optional,
  type Schema,
  text,
  union,
  withDefault,
} from '../../protocol/base/schema.ts'
import { breaksBetween } from '../../scripts/compatibility/surface/compare.ts'
import { entry, type Surface, type Traits } from '../../scripts/compatibility/surface/entry.ts'
import { readSurface, writeSurface } from '../../scripts/compatibility/surface/files.ts'
import { describeSchema } from '../../scripts/compatibility/surface/schemas.ts'

const rules = suite('compatibility/surface-rules')

type Fields = { [name: string]: Schema<unknown> }

function surfaceOf(flow: Traits['flow'], fields: Fields): Surface {
  const { traits, parts } = describeSchema(object(fields).json)
  return new Map([['it', entry({ flow, ...traits }, parts)]])
}

const digit = integer(0, 9)
const matching = (pattern: RegExp) => text({ max: 9, pattern })
const kinds = (...names: string[]) =>
  union('kind', Object.fromEntries(names.map((name) => [name, object({ kind: literal(name) })])))

/** What changes, and how that breaks an input and an output. */
const changes: [before: Fields, now: Fields, input: string, output: string][] = [
  [{ a: digit }, {}, 'it.a is gone', 'it.a is gone'],
  [{}, { a: optional(digit) }, '', ''],
  [{}, { a: digit }, 'it.a is new and required', ''],
  [{}, { a: optional(object({ b: digit })) }, '', ''],
  [{ a: optional(digit) }, { a: digit }, 'it.a is now required', ''],
  [{ a: digit }, { a: optional(digit) }, '', 'it.a may now be missing'],
  [{ a: digit }, { a: integer(-1, 99) }, '', ''],
  [{ a: digit }, { a: integer(1, 9) }, 'it.a has min 1 instead of 0', ''],
  [{ a: list(digit, 2) }, { a: list(digit, 1) }, 'it.a has maxItems 1 instead of 2', ''],
  [{ a: text({ max: 2 }) }, { a: text({ max: 1 }) }, 'it.a has maxLength 1 instead of 2', ''],
  [{ a: text({ max: 2 }) }, { a: literal('x') }, 'it.a takes only x', ''],
  [{ a: literal('x') }, { a: literal('x', 'y') }, '', ''],
  [
    { a: literal('x', 'y') },
    { a: literal('x') },
    'it.a has lost the value y',
    'it.a has lost the value y',
  ],
  [{ a: matching(/^[ab]$/) }, { a: matching(/^[a-z]+$/) }, '', ''],
  [{ a: matching(/^[ab]$/) }, { a: matching(/^a$/) }, 'it.a no longer takes "b"', ''],
  [{ a: digit }, { a: nullable(digit) }, '', 'it.a is integer or null instead of integer'],
  [{ a: nullable(digit) }, { a: digit }, 'it.a takes integer instead of integer or null', ''],
  [
    { a: withDefault(digit, 1) },
    { a: withDefault(digit, 2) },
    'it.a has the default 2 instead of 1',
    '',
  ],
  [{ a: kinds('x', 'y') }, { a: kinds('w', 'y', 'x') }, '', ''],
  [{ a: kinds('x', 'y') }, { a: kinds('x') }, 'it.a(kind=y) is gone', 'it.a(kind=y) is gone'],
]

rules('an input may only take more, and an output may only say more', async () => {
  for (const [i, [before, now, input, output]] of changes.entries()) {
    const breaks = (['input', 'output'] as const).map(async (flow) =>
      (await breaksBetween(surfaceOf(flow, before), surfaceOf(flow, now)))
        .map(({ path, change }) => `${path} ${change}`)
        .join('\n'),
    )
    assert.equal(await Promise.all(breaks), [input, output], `change ${i}`)
  }
})

rules('a surface is read as it was written, also where an entry is shared', () => {
  const shared = object({ on: literal('null', '1', 'off'), types: list(matching(/^#: \[$/), 3) })
  const surface = surfaceOf('input', { a: shared, b: shared, c: withDefault(digit, 1) })
  const directory = mkdtempSync(join(tmpdir(), 'starling-surface-'))
  try {
    writeSurface(directory, surface)
    assert.equal(readSurface(directory), surface)
  } finally {
    rmSync(directory, { recursive: true })
  }
})

rules.run()
