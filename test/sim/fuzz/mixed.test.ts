/** A slice of the fuzzer's mixed scenarios keeps all promises, and leaves out no command, feature or fault. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commandTypes } from '../../../protocol/commands/rules.ts'
import { undrawnCommands } from '../../../sim/fuzz/commands.ts'
import { features } from '../../../sim/fuzz/features.ts'
import { judge } from '../../../sim/fuzz/finding.ts'
import { drawMixedScenario } from '../../../sim/fuzz/mixed.ts'
import { parseScenario, writeScenario } from '../../../sim/scenario/file.ts'
import { Run } from '../../../sim/scenario/run.ts'
import { seedsOf } from '../../protocol/worlds/seeds.ts'

const mixed = suite('sim/fuzz/mixed')
/** Seeds that once broke a guarantee, or that reach a rare case. */
const special = {
  43: 'a destroyed machine is forgotten',
  287: 'a version has failed, and there is none to go back to',
  441: 'a node is alone with a clock that is far ahead',
  808: 'two nodes restart in a network partition, one with a wrong clock',
  1116: 'a node is lost again before it has told of a restarted instance',
  1959: 'a Mesos task waits while its agent starts with a wrong clock',
  2198: 'a new node reaches none of its seeds',
  2295: 'a slot with two used volumes becomes healthy',
  2776: 'a framework subscribes at an agent that starts with its clock behind',
  3305: 'an instance gets its lease after its version was quarantined',
  3822: 'the record of a recovery arrives before that of its copy',
  4205: 'a slot is empty during a rolling update',
  4567: 'hosts end each new allocation as a duplicate',
  5011: 'a task exits after the agent that stopped it has ended',
  5296: 'nodes that were long down return together with a lost one',
  5311: 'one side of a network partition deletes a volume that the other has moved',
  6007: 'a volume on trial is lost too',
  6220: 'the proven version is beyond a quota',
  6244: 'a singleton that waits for its lease is reverted',
  6543: 'the record of a successor arrives late',
  7281: 'a node is drained with a canary and the instance beside it',
  7846: 'others return while a node is about to follow its wrong clock',
  7969: 'a quarantined version is retried at once',
  8163: 'a lost instance had waited long before it started',
  8355: 'one side of a network partition recovers a volume that the other has given away',
  8548: 'a node with a wrong clock counts available instances',
  8863: 'an archive is restored into the successor of a recovered volume',
  9316: 'the loss of a node is confirmed late',
  9526: 'the successor is deleted while the recovered volume is in use behind a network partition',
}
const seeds = [...seedsOf(1, 40), ...Object.keys(special).map(Number)]
const accepted = new Set()
const checked = { S9: 0, quotas: 0 }

for (const seed of seeds)
  mixed(`seed ${seed}: ${special[seed] ?? 'drawn'}`, () => {
    const run = new Run(drawMixedScenario(seed))
    assert.is(judge(run).finding?.text, undefined)
    for (const type of run.simulator.acceptedCommands) accepted.add(type)
    checked.S9 += run.minHealthy.checked
    checked.quotas += run.quotas.checked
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

mixed('each feature was drawn, and the checkers of S9 and of quotas had work', () => {
  const drawn = seeds.flatMap((seed) => drawMixedScenario(seed).about.split(', '))
  assert.equal([...new Set(drawn)].sort(), Object.keys(features).sort())
  assert.ok(checked.S9 > 0 && checked.quotas > 0, JSON.stringify(checked))
})

mixed('a drawn scenario can be written as a file and read again', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const scenario = drawMixedScenario(seed)
    assert.equal({ ...parseScenario(writeScenario(scenario), 'drawn.yaml'), seed }, scenario)
  }
})

mixed.run()
