/** The fuzzer draws outages and network partitions that outlast every time constant of the protocol. */
import { globSync, readFileSync } from 'node:fs'
import { parseAst } from 'rolldown/parseAst'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { parseDurationUs } from '../../../protocol/base/quantity.ts'
import { durationRangeUs, durationUs } from '../../../sim/base/quantity.ts'
import { drawAnyScenario } from '../../../sim/fuzz/long.ts'

const test = suite('sim/fuzz/time-constants')
const root = new URL('../../../', import.meta.url)
const drawn = Array.from({ length: 600 }, (_, seed) => drawAnyScenario(seed))
const absences = ['cut', 'power-off', 'stop-agent', 'kill-agent']

/** Any large number counts as milliseconds, whatever its name, unless it is listed here. */
const noDurations = new Set(['earliestPossibleMs', 'loadMax', 'unitsUs'])
const unitsMs = { Seconds: 1000, Minutes: 60_000, Hours: 3_600_000, Days: 86_400_000 }
const operators = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
}

/** The longest fault of that kind in the scenario. */
function longestMs({ faults, durations }, kind: string, countsSkips: boolean): number {
  const skips = faults.filter(({ fault }) => countsSkips && fault === 'skip-time')
  const lengths = faults
    .filter(({ fault }) => fault === kind)
    .map((fault) => {
      const from = durationUs(fault.at)
      const to = Math.min(from + durationRangeUs(fault.for).max, durationUs(durations.safety))
      const within = skips.filter(({ at }) => from < durationUs(at) && durationUs(at) < to)
      return within.reduce((sum, { by }) => sum + durationUs(by), to - from)
    })
  return Math.max(0, ...lengths) / 1000
}

/** Each kind of absence lasts this long in at least 3 of the 600 seeds. */
const reachedMs = Math.min(
  ...absences.map(
    (kind) => drawn.map((each) => longestMs(each, kind, true)).sort((a, b) => b - a)[2],
  ),
)

/** NaN unless the expression is constant. Powers are sizes of integers, and no times. */
function evaluate(node, known: Map<string, number>): number {
  if (node.type === 'Identifier') return known.get(node.name) ?? Number.NaN
  if (node.type === 'MemberExpression') return evaluate(node.property, known)
  if (node.type === 'BinaryExpression' && node.operator in operators)
    return operators[node.operator](evaluate(node.left, known), evaluate(node.right, known))
  if (typeof node.value === 'string') return (parseDurationUs(node.value) ?? Number.NaN) / 1000
  return typeof node.value === 'number' ? node.value : Number.NaN
}

function visit(node, name: string, known: Map<string, number>, found: Set<string>): void {
  if (typeof node !== 'object' || node === null) return
  const own = node.id?.name ?? node.key?.name
  if (noDurations.has(own)) return
  const given = own && (node.init ?? node.value)
  if (given && evaluate(given, known) > 0) known.set(own, evaluate(given, known))
  const unit = Object.keys(unitsMs).find((each) => name.endsWith(each))
  const isComputed = node.type === 'Literal' || node.type === 'BinaryExpression'
  if (isComputed && evaluate(node, known) * (unitsMs[unit] ?? 1) >= reachedMs) found.add(name)
  for (const child of Object.values(node)) visit(child, own ?? name, known, found)
}

/** The names of the constants that no fault outlasts. A second pass knows the times that other files define. */
function unreachedIn(sources: string[]): string[] {
  const trees = sources.map((text) => parseAst(text, { lang: 'ts' }))
  const times = new Map<string, number>()
  const found = new Set<string>()
  for (const tree of [...trees, ...trees]) {
    const known = new Map(times)
    visit(tree, '', known, found)
    for (const [name, ms] of known)
      if (name.endsWith('Ms')) times.set(name, Math.max(ms, times.get(name) ?? 0))
  }
  return [...found].sort()
}

test('each setting is outlasted while the agents run, without skipped time', () => {
  const outlasts = (name: string, kind: string): boolean =>
    drawn.some(
      (each) => longestMs(each, kind, false) > (each.protocol?.[name] ?? defaultConfig[name]),
    )
  const times = Object.keys(defaultConfig).filter((name) => name.endsWith('Ms'))
  assert.equal(
    times.filter((name) => !outlasts(name, 'cut') || !outlasts(name, 'power-off')),
    [],
  )
})

test('each constant in protocol/ is outlasted', () => {
  const paths = globSync('protocol/**/*.ts', { cwd: root })
  assert.ok(paths.length > 100)
  const sources = paths.map((path) => readFileSync(new URL(path, root), 'utf8'))
  assert.equal(unreachedIn(sources), [], 'draw longer skips in sim/fuzz/long.ts')
})

test('a constant of ten years is found, however it is written', () => {
  const sources = [
    'const imported = 3650 * limits.dayMs',
    'export const limits = { dayMs: 86_400_000, keptDays: 3650, text: "87600h" }',
    'function inline(now: number) { return now + 10 * 365 * 24 * 3_600_000 }',
  ]
  assert.equal(unreachedIn(sources), ['imported', 'inline', 'keptDays', 'text'])
})

test.run()
