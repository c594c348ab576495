/** Requests reach members without a link over the links that exist, and do not depend on the members between. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeMessage } from '../../protocol/contract/codec.ts'
import { type Envelope, signedBytesOfEnvelope } from '../../protocol/contract/forwarding.ts'
import { toySeal } from '../../sim/base/seal.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { Simulator, type SimulatorOptions } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'
import { sameAsFullCores } from './quiet/full-cores.ts'

const forwarding = suite('sim/forwarding')
const second = 1_000_000
const members = 16
const config = { ringsMin: 2, ringsMax: 2, fullMeshMax: 3 }

interface Hop {
  readonly from: string
  readonly to: string
  readonly envelope: Envelope
}

function cluster(
  options: Partial<SimulatorOptions> = {},
  isLost: (hop: Hop) => boolean = () => false,
): { simulator: Simulator; hops: Hop[] } {
  const simulator = new Simulator({ seed: 1, members, config, encode: true, ...options })
  const hops: Hop[] = []
  for (const { id, network, runtime } of simulator.machines) {
    runtime.failedPpm = 0
    const send = network.send.bind(network)
    network.send = (to, message) => {
      if (message.type !== 'forward') return send(to, message)
      hops.push({ from: id, to, envelope: message })
      if (!isLost(hops.at(-1)!)) send(to, message)
    }
  }
  startWarm(simulator)
  simulator.run(2 * second)
  return { simulator, hops }
}

/** Starts as many instances as there are members, each once and within a second. */
function place(simulator: Simulator): void {
  const tasks = [{ name: 'main', process: { command: ['x'] }, resources: { cpu: 50, memory: 64 } }]
  const spec = { id: 'web', count: members, tasks }
  const command = { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 } as const
  simulator.machines[0]!.request(command, (reply) => assert.ok(reply.ok))
  simulator.run(second)
  assert.is(simulator.metrics.running.tasks, members)
  simulator.run(second)
  assert.is(simulator.metrics.starts.tasks, members)
}

function deliver(simulator: Simulator, { from, to, envelope }: Hop): Machine {
  const receiver = simulator.byId.get(to)!
  receiver.receive({ type: 'message-received', from, message: envelope })
  return receiver
}

function isLastHop({ from, to, envelope: { route } }: Hop): boolean {
  return from === route.at(-2) && to === route.at(-1)
}

forwarding('a steward reaches all hosts without a dial, also on the fast path', () => {
  sameAsFullCores((fullCoresOnly) => {
    const { simulator, hops } = cluster({ fullCoresOnly })
    place(simulator)
    assert.is(simulator.links.dialler.counts.attempts, 0)
    assert.ok(hops.some(({ envelope }) => envelope.route.length > 3))
    return { hash: simulator.traceHash(), events: simulator.events }
  })
})

forwarding('a small cluster forwards nothing', () => {
  const { simulator, hops } = cluster({ config: {} })
  place(simulator)
  assert.equal(hops, [])
})

for (const lost of ['request', 'receipt'])
  forwarding(`after a lost ${lost} the sender dials, and the host answers once`, () => {
    const isLost = (hop: Hop): boolean =>
      isLastHop(hop) && (hop.envelope.confirms === undefined) === (lost === 'request')
    const { simulator, hops } = cluster({}, isLost)
    place(simulator)
    assert.ok(simulator.links.dialler.counts.attempts > 0)
    for (const late of hops.filter(isLost)) deliver(simulator, late)
    const { messages } = simulator.metrics.work
    assert.is(messages['place-response'], messages['place-request'])
  })

forwarding('older agents get no envelope', () => {
  const { simulator, hops } = cluster()
  const older = simulator.machines.slice(1, 5)
  for (const machine of older) {
    const { forwards: _, ...node } = machine.node
    machine.receive({ type: 'node-changed', node })
  }
  simulator.run(second)
  place(simulator)
  assert.ok(hops.length > 0)
  for (const { id } of older) assert.not(hops.some(({ envelope }) => envelope.route.includes(id)))
})

forwarding('a route does not cross a third site', () => {
  const labels = (index: number): { site: string } => ({ site: `site-${index % 3}` })
  const { simulator, hops } = cluster({ labels })
  place(simulator)
  assert.ok(hops.length > 0)
  for (const { envelope } of hops) {
    const sites = envelope.route.map((id) => simulator.byId.get(id)!.node.labels.site)
    assert.ok(sites.every((site) => site === sites[0] || site === sites.at(-1)))
  }
})

forwarding('only a request that a member has signed is answered', () => {
  const { simulator, hops } = cluster()
  place(simulator)
  const hop = hops.find(isLastHop)!
  const { envelope } = hop
  const signed = (changes: Partial<Envelope>): Envelope => {
    const changed = { ...envelope, ...changes }
    const signature = toySeal(changed.route[0]!).sign(signedBytesOfEnvelope(changed))
    return { ...changed, signature }
  }
  const { messages } = simulator.metrics.work
  const answers = messages['place-response']!
  for (const wrong of [
    { ...envelope, sequence: 1 },
    signed({ sequence: 2, route: envelope.route.with(0, 'stranger') }),
    signed({ sequence: 3, body: encodeMessage({ type: 'claim', updates: [] }) }),
    signed({ sequence: 4, body: Uint8Array.of(255) }),
    { ...envelope, route: [] },
  ])
    deliver(simulator, { ...hop, envelope: wrong })
  assert.is(messages['place-response'], answers)
  const receiver = deliver(simulator, { ...hop, envelope: signed({ sequence: 5 }) })
  assert.is(messages['place-response'], answers + 1)
  assert.equal(receiver.core.view().counts().rejections, { malformed: 3, 'wrong-signature': 1 })
})

forwarding.run()
