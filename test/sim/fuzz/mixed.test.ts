/** A slice of the fuzzer's mixed scenarios keeps all promises, and leaves out no command, feature or fault. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commandTypes } from '../../../protocol/commands/rules.ts'
import { undrawnCommands } from '../../../sim/fuzz/commands.ts'
import { features } from '../../../sim/fuzz/features.ts'
import { judge } from '../../../sim/fuzz/finding.ts'
import { drawLongScenario } from '../../../sim/fuzz/long.ts'
import { drawMixedScenario } from '../../../sim/fuzz/mixed.ts'
import { withShards } from '../../../sim/fuzz/shards.ts'
import { parseScenario, writeScenario } from '../../../sim/scenario/file.ts'
import { Run } from '../../../sim/scenario/run.ts'
import { seedsOf } from '../../protocol/worlds/seeds.ts'

const mixed = suite('sim/fuzz/mixed')
/**
 * Scenarios that once broke a guarantee, or that reach a rare case. They are stored as they were drawn, one a line,
 * because a change to the fuzzer draws another scenario from the same seed.
 */
const regressions = readFileSync(new URL('regressions.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))
  .map(({ seed, ...stored }) => ({ ...parseScenario(JSON.stringify(stored), stored.name), seed }))
const drawn = seedsOf(1, 40).map((seed) => drawMixedScenario(seed))
const long = seedsOf(1, 40).map((seed) => drawLongScenario(seed))
const sharded = [...drawn.slice(0, 8), ...long.slice(0, 4)].map(withShards)
const accepted = new Set()
const checked = { S9: 0, quotas: 0, reserve: 0, routing: 0, rollbacks: 0, locks: 0, deletions: 0 }

/** A run that changed its scenario could not be repeated or shrunk. */
function frozen(value) {
  if (typeof value === 'object' && value !== null) Object.values(value).forEach(frozen)
  return Object.freeze(value)
}

for (const scenario of [...drawn, ...long, ...sharded, ...regressions])
  mixed(`seed ${scenario.seed}: ${scenario.about}`, () => {
    const run = new Run(frozen(scenario))
    assert.is(judge(run).finding?.text, undefined)
    for (const type of run.simulator.acceptedCommands) accepted.add(type)
    checked.S9 += run.minHealthy.checked
    checked.quotas += run.quotas.checked
    checked.routing += run.routing?.counts.joined ?? 0
    checked.rollbacks += run.volumes.rollbacks.checked
    checked.locks += run.workload.locks.granted
    checked.deletions += run.workload.writer.counts.deleted
    checked.reserve += run.workload.room.accepted.reserve
  })

mixed('a node that knows of only one loss of an instance is not blamed', () => {
  const text = readFileSync(new URL('one-known-loss.yaml', import.meta.url), 'utf8')
  const run = new Run({ ...parseScenario(text, 'one-known-loss.yaml'), seed: 477 })
  assert.is(judge(run).finding?.text, undefined)
})

mixed('each command of the core was accepted, or is listed with a reason', () => {
  const isCovered = (type) => accepted.has(type) !== Object.hasOwn(undrawnCommands, type)
  assert.equal(
    commandTypes.filter((type) => !isCovered(type)),
    [],
  )
})

mixed('each feature was drawn, and each checker had work', () => {
  const names = drawn.flatMap(({ about }) => about.split(', '))
  assert.equal([...new Set(names)].sort(), Object.keys(features).sort())
  assert.ok(
    Object.values(checked).every((count) => count > 0),
    JSON.stringify(checked),
  )
})

mixed('a drawn scenario can be written as a file and read again', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const scenario = seed % 3 === 0 ? drawLongScenario(seed) : drawMixedScenario(seed)
    assert.equal({ ...parseScenario(writeScenario(scenario), 'drawn.yaml'), seed }, scenario)
  }
})

mixed.run()
