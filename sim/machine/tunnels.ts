/**
 * The part of each agent that sets up the mesh. It serves the block that its core holds, a moment later, and reports
 * that in the node's record. A restarted agent reports nothing at first. No packets of tasks are simulated.
 */
import type { Random } from '../../protocol/base/random.ts'
import { type BlockClaim, lacksFor, type NodeMesh } from '../../protocol/records/mesh.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Machine } from './machine.ts'

const lookUs = 250_000

export const abilities: NodeMesh = { hasAddresses: true, enforcesPolicy: true }

interface Tunnel {
  readonly isUnable: boolean
  serves: string | undefined
  claim: BlockClaim | undefined
}

export class Tunnels {
  /** How many claims were seen to lose, and how many of those were in use on their machines by then. */
  readonly counts = { lost: 0, lostInUse: 0 }
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #unablePpm: number
  readonly #tunnels = new Map<Machine, Tunnel>()

  /** So many millionths of the machines lack what the mesh needs. */
  constructor(simulator: Simulator, random: Random, unablePpm: number) {
    this.#simulator = simulator
    this.#random = random
    this.#unablePpm = unablePpm
    this.#look()
  }

  /** The block for which the machine is set up. It stays while only the agent is down. */
  blockOf(machine: Machine): string | undefined {
    return machine.isOff ? undefined : this.#tunnels.get(machine)?.serves
  }

  isUnable(machine: Machine): boolean {
    return this.#tunnels.get(machine)?.isUnable ?? false
  }

  #look(): void {
    for (const machine of this.#simulator.up())
      if (!machine.isFrozen && this.#random.chance(1, 2)) this.#follow(machine)
    const place = { destination: -1, source: -1 }
    this.#simulator.schedule(lookUs, 'task', place, () => this.#look())
  }

  #follow(machine: Machine): void {
    const tunnel = this.#tunnelOf(machine)
    const view = machine.core.view()
    const body = view.nodeBody(machine.id)
    if (body === undefined) return
    if (tunnel.claim !== undefined && tunnel.claim.cidr !== body.block?.cidr) {
      this.counts.lost++
      if (tunnel.serves === tunnel.claim.cidr) this.counts.lostInUse++
    }
    tunnel.claim = body.block
    const isNeeded = view.meshSetting()?.isOn || view.meshUse().meshed > 0
    const serves = isNeeded && !tunnel.isUnable ? view.blockOf(machine.id) : undefined
    tunnel.serves = serves
    if (body.mesh !== undefined && body.mesh.serves === serves) return
    const mesh: NodeMesh = tunnel.isUnable
      ? { lacks: ['root'] }
      : { ...abilities, ...(serves && { serves }) }
    machine.receive({ type: 'node-changed', node: { ...machine.node, mesh } })
  }

  #tunnelOf(machine: Machine): Tunnel {
    const held = this.#tunnels.get(machine)
    if (held !== undefined) return held
    const isUnable = this.#random.chance(this.#unablePpm, 1_000_000)
    const tunnel = { isUnable, serves: undefined, claim: undefined }
    this.#tunnels.set(machine, tunnel)
    return tunnel
  }
}

/** Lets one machine serve whichever block it holds, unless its record says that it cannot run the mesh. */
export function keepServing(machine: Machine): void {
  if (!machine.isUp) return
  const view = machine.core.view()
  const { node } = machine
  const isAble = lacksFor(node.mesh, view.meshSetting()?.tunnel ?? 'none').length === 0
  const serves = view.blockOf(machine.id)
  if (isAble && serves !== undefined && serves !== view.nodeBody(machine.id)?.mesh?.serves)
    machine.receive({ type: 'node-changed', node: { ...node, mesh: { ...node.mesh, serves } } })
  machine.after(lookUs, () => keepServing(machine))
}
