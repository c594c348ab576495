/** Counts the nodes that a DHT lookup asks in the simulator's model, just after 1% of them have lost power. */
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'
import { atMost, type Figure, median } from './figure.ts'

const services = 200
const secondUs = 1_000_000

export function benchDht(members: number, askedMax: number): Figure[] {
  const simulator = new Simulator({ seed: 1, members })
  startWarm(simulator)
  const { machines, dht } = simulator
  const living = machines.filter(({ index }) => index % 100 !== 99)
  const names = Array.from({ length: services }, (_, i) => `service-${i}`)
  for (const [i, name] of names.entries()) dht.provide(living[(7 * i) % living.length]!, name)
  simulator.run(secondUs)
  for (const machine of machines) if (machine.index % 100 === 99) machine.powerOff()
  const lookups = names.map((name, i) => dht.find(living[(11 * i + 1) % living.length]!, name))
  const asked = lookups.map(({ walk }) => walk.asked)
  const found = lookups.filter(({ providers }) => providers.length > 0).length
  const figure = {
    name: `most nodes asked by a DHT lookup among ${members}`,
    value: Math.max(...asked),
    unit: 'nodes',
    note: `median ${median(asked)}; ${found} of ${services} lookups found their provider`,
  }
  return [atMost(askedMax, figure)]
}
