/** What connections cost, and how many an agent makes and accepts. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { networkLimits } from '../../../sim/base/limits.ts'
import { cpuCost } from '../../../sim/base/measured.ts'
import type { Machine } from '../../../sim/machine/machine.ts'
import { Simulator, type SimulatorOptions } from '../../../sim/simulator/simulator.ts'
import { startWarm } from '../../../sim/simulator/warm-start.ts'

const dialler = suite('sim/network/dialler')
const second = 1_000_000
const config = { ringsMin: 2, ringsMax: 2, fullMeshMax: 3 }

/** `strangers` have no link to `hub`. */
function cluster(options: Partial<SimulatorOptions>): {
  simulator: Simulator
  hub: Machine
  strangers: Machine[]
} {
  const simulator = new Simulator({ seed: 1, members: 30, config, ...options })
  startWarm(simulator)
  simulator.run(second / 10)
  const [hub, ...others] = simulator.machines as Machine[]
  return {
    simulator,
    hub: hub!,
    strangers: others.filter((each) => !simulator.links.isOpen(hub!, each)),
  }
}

dialler('a warm start has its links without dialling', () => {
  const { simulator } = cluster({})
  assert.is(simulator.links.dialler.counts.attempts, 0)
  assert.ok(simulator.machines.every((each) => simulator.links.countOf(each) >= 2))
})

for (const role of ['dials', 'accepts'])
  dialler(`with a CPU cost, an agent ${role} one connection after the other`, () => {
    const { simulator, hub, strangers } = cluster({ cpuCost: true })
    const { links } = simulator
    const linked = (): number => strangers.filter((each) => links.isOpen(hub, each)).length
    for (const each of strangers)
      if (role === 'dials') links.dialler.dialOnce(hub, each)
      else links.dialler.dialOnce(each, hub)
    simulator.run(10 * cpuCost.connectionUs)
    assert.ok(linked() >= 5 && linked() <= 10, `${linked()} links`)
    simulator.run(second)
    assert.is(linked(), strangers.length)
  })

dialler('dials to silent machines hold up the next one until they time out', () => {
  const { simulator, hub, strangers } = cluster({})
  const silent = strangers.splice(0, networkLimits.parallelDials)
  for (const each of silent) each.powerOff()
  for (const each of [...silent, strangers[0]!]) simulator.links.dialler.dialOnce(hub, each)
  simulator.run(second / 2)
  assert.not(simulator.links.isOpen(hub, strangers[0]!))
  simulator.run(5 * second)
  assert.ok(simulator.links.isOpen(hub, strangers[0]!))
})

dialler('an agent refuses handshakes and connections beyond its limits', () => {
  const { simulator, hub, strangers } = cluster({ members: 210 })
  const { links } = simulator
  for (const each of strangers) links.dialler.dialOnce(each, hub)
  simulator.run(second / 2)
  assert.is(links.dialler.counts.overLimit, strangers.length - networkLimits.pendingHandshakes)
  for (const each of strangers.slice(networkLimits.pendingHandshakes)) {
    links.dialler.dialOnce(each, hub)
    simulator.run(second / 5)
  }
  assert.is(links.countOf(hub), networkLimits.connections)
})

dialler.run()
