/**
 * The promises under faults, with twenty seeds of 50 members or more. Messages are not encoded, because that takes long
 * and changes nothing. One seed runs again with encoded messages to show that, and `encoding.test.ts` has smaller ones.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScenario, type Outcome, runScenario } from '../../sim/scenario/run.ts'

const promises = suite('sim/promises')

const seeds = Array.from({ length: 20 }, (_, i) => i + 1)
const outcomes: Outcome[] = []

/** Twice the members take four times as long, and rarely find more. So only one seed has more than 64. */
const drawn = (seed: number) =>
  drawScenario(seed, { membersMin: 50, membersMax: seed === 6 ? 200 : 64 })

const run = (seed: number, encode = false) => runScenario({ ...drawn(seed), encode })

for (const seed of seeds)
  promises(`seed ${seed}, ${drawn(seed).members.count} members`, () => {
    const outcome = run(seed)
    outcomes.push(outcome)
    const replay = `scripts/starling sim --seed ${seed} --members ${drawn(seed).members.count}`
    assert.equal(outcome.violations, [], `replay with: ${replay}\n${outcome.violations.join('\n')}`)
  })

promises('each fault and each knob had effect in some run', () => {
  const faults = new Set(outcomes.flatMap((outcome) => Object.keys(outcome.faults)))
  assert.equal([...faults].sort(), [
    'add-members',
    'cut',
    'deafen',
    'destroy',
    'drain',
    'fail-starts',
    'fill-disk',
    'flap',
    'flood',
    'jump-clock',
    'kill-agent',
    'lose',
    'power-off',
    'restart-agent',
    'slow',
  ])
  for (const fault of faults) {
    const idle = outcomes.flatMap((outcome) => outcome.idle.filter((knob) => knob.includes(fault)))
    const strikes = sum((outcome) => outcome.faults[fault] ?? 0)
    assert.ok(strikes > idle.length, `${fault}: ${strikes} strikes, ${idle.join('; ')}`)
  }
  for (const count of ['sent', 'lost', 'cut'] as const)
    assert.ok(sum((outcome) => outcome.network[count]) > 0, count)
  assert.ok(sum((outcome) => outcome.acknowledged) > 20 * seeds.length)
})

promises('the same seed gives the same trace, also with encoded messages', () => {
  const again = run(8, true)
  assert.is(again.traceHash, outcomes[7]!.traceHash)
  assert.equal(again.violations, [])
  assert.is.not(outcomes[6]!.traceHash, outcomes[7]!.traceHash)
})

function sum(of: (outcome: Outcome) => number): number {
  return outcomes.reduce((total, outcome) => total + of(outcome), 0)
}

promises.run()
