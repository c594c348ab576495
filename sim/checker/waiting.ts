/**
 * Decides whether a slot that does not run is right to wait, so that it is no violation of S4. It goes by what runs on
 * the machines, and not by the reason that an agent gives.
 */

import type { JobView } from '../../protocol/contract/view.ts'
import { isUnderPolicy } from '../../protocol/network-policy/restrictions.ts'
import { wasScaledAway } from '../../protocol/placement/job/stop-reasons.ts'
import { isLive } from '../../protocol/records/allocation.ts'
import { slotResources } from '../../protocol/records/job/job.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import { type Resources, shortage, subtract } from '../../protocol/records/job/resources.ts'
import { sharedVolumes } from '../../protocol/records/job/volume.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { mayBorrow } from '../../protocol/records/quota.ts'
import { harmOf } from '../machine/harm.ts'
import type { Machine } from '../machine/machine.ts'
import { holderOf } from '../machine/readers.ts'
import type { Tunnels } from '../machine/tunnels.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { type Instance, rivalAmong } from './neighbours.ts'
import { measures, type Taken, useOfFolder, useOfSlot } from './quotas.ts'

/** A quarantine that ends within this time is waited for. */
const quarantineMs = 130_000

export class Waiting {
  /** True once a slot was found to fit on no machine. */
  wasFull = false
  readonly #simulator: Simulator
  readonly #mayBeFull: boolean
  readonly #tunnels: Tunnels | undefined
  /** The jobs whose quarantine was found too long to wait for. */
  readonly #longQuarantined = new Set<string>()

  constructor(simulator: Simulator, mayBeFull: boolean, tunnels?: Tunnels) {
    this.#tunnels = tunnels
    this.#simulator = simulator
    this.#mayBeFull = mayBeFull
  }

  readonly isRight = (id: string, slot: number): boolean => {
    const witness = holderOf(this.#simulator, this.#simulator.up()[0]!, id)
    const job = witness.core.view().job(id)
    if (job === undefined) return false
    if (this.#isQuarantined(job, witness) || this.#isAtQuota(job, slot, witness)) return true
    const holders = this.#holdersOf(job, slot, witness)
    if (holders.some(({ isDestroyed }) => isDestroyed)) return true
    if (isSplit(job, slot, witness) || isRolledBack(job, slot, witness)) return true
    const needed = this.#holdersOf(job, slot, witness, job.activeSpec.volumes ?? [])
    const all = [needed, holders].find(({ length }) => length > 0) ?? this.#simulator.up()
    const view = witness.core.view()
    const isExcluded = (machine: Machine): boolean =>
      rivalAmong(
        this.#instancesOn(machine, witness),
        { job: id, slot },
        (each) => view.specs(each)?.spec,
      ) !== undefined
    const machines = all.filter(
      (machine) => !this.#lacksMesh(machine, job) && !hasFullShare(machine),
    )
    if (!this.#mayBeFull) return machines.every(isExcluded)
    const isFull = !machines.some((machine) => hasRoom(machine, job) && !isExcluded(machine))
    this.wasFull ||= isFull
    return isFull
  }

  /** Returns what each instance of a service needs that waits only because no machine has room for it. */
  shortage(): Map<string, Resources[]> {
    const up = this.#simulator.up()
    const tasks = up.flatMap(({ runtime }) => runtime.running())
    const running = new Set(tasks.map(({ job, slot }) => `${job} ${slot}`))
    const needs = new Map<string, Resources[]>()
    for (const job of up[0]?.core.view().jobs() ?? []) {
      if (job.spec.type !== 'service' || up.some((machine) => hasRoom(machine, job))) continue
      const slots = Array.from({ length: job.count }, (_, slot) => slot).filter(
        (slot) => !running.has(`${job.id} ${slot}`) && !this.isRight(job.id, slot),
      )
      needs.set(
        job.id,
        slots.map(() => slotResources(job.activeSpec)),
      )
    }
    return needs
  }

  /**
   * While the mesh is on, a machine that cannot run it or has found no block takes no job with ports. A job under a
   * network policy needs the mesh in any case.
   */
  #lacksMesh(machine: Machine, { activeSpec }: JobView): boolean {
    if (this.#tunnels === undefined || !machine.isUp) return false
    const view = machine.core.view()
    const isRestricted = isUnderPolicy(activeSpec, view)
    if (!view.meshSetting()?.isOn) return isRestricted
    if (!isRestricted && activeSpec.tasks.every(({ ports }) => ports.length === 0)) return false
    return this.#tunnels.isUnable(machine) || view.nodeBody(machine.id)?.lacksBlock === true
  }

  /** An instance whose restart waits for a quarantine keeps its place. */
  #instancesOn(machine: Machine, witness: Machine): Instance[] {
    const own = machine.isUp ? machine.core.view().allocations({ member: machine.id }) : []
    const held = own.flatMap(({ body: { id, job, slot, state } }) => {
      if (!isLive(state)) return []
      const holder = holderOf(this.#simulator, witness, job)
      const view = holder.core.view().job(job)
      return view && this.#isQuarantined(view, holder) ? [{ allocation: id, job, slot }] : []
    })
    return [...machine.runtime.running(), ...held]
  }

  #isQuarantined({ id, activeSpec, quarantine }: JobView, witness: Machine): boolean {
    if (quarantine === undefined) return false
    if (activeSpec.tasks.some((task) => harmOf(task) !== undefined)) return true
    const leftMs = (quarantine.retryAt ?? 0) - witness.core.view().time()
    if (leftMs > quarantineMs) this.#longQuarantined.add(id)
    return leftMs > 0 && this.#longQuarantined.has(id)
  }

  /** A share bounds a folder, too, as far as its instances cannot be preempted. */
  #isAtQuota({ id, activeSpec }: JobView, slot: number, witness: Machine): boolean {
    const quotas = witness.core.view().quotas().quotas
    const need = useOfSlot(slotResources(activeSpec))
    return quotas.some((quota) => {
      if (!isWithin(quota.folder, id)) return false
      const tasks = this.#simulator.machines.flatMap(({ runtime }) => runtime.running())
      const kept = [...keptPlaces(witness), ...keptForRollbacks(witness)].filter(
        (place) => place.job !== id || place.slot !== slot,
      )
      const used = useOfFolder(quota.folder, [...tasks, ...kept], Math.max)
      const share = mayBorrow(quota) ? (quota.share ?? { cpu: 0 }) : {}
      const bounds: readonly Partial<typeof used>[] = [quota.limit ?? {}, share]
      return bounds.some((most) =>
        measures.some((each) => used[each] + need[each] > (most[each] ?? Infinity)),
      )
    })
  }

  /**
   * The machines that have the slot's volumes, or `only` the named ones. A lost slot falls back to its earlier version,
   * and to what that shared.
   */
  #holdersOf(
    { id, activeSpec }: JobView,
    wanted: number,
    witness: Machine,
    only?: readonly { readonly name: string }[],
  ): Machine[] {
    const slot = sharedVolumes(activeSpec).length > 0 ? 0 : wanted
    const view = witness.core.view()
    const lost = view
      .allocations({ job: id })
      .filter(({ body }) => body.slot === wanted && isLive(body.state))
      .filter(({ member }) => this.#simulator.byId.get(member)?.isDestroyed)
      .flatMap(({ body }) => Object.values(body.volumes ?? {}))
    return view
      .volumes()
      .filter((each) => each.job === id && each.state !== 'left-behind')
      .filter((each) => only?.some(({ name }) => name === each.name) ?? true)
      .filter((each) => each.slot === slot || (each.isShared && lost.includes(each.id)))
      .flatMap(({ member }) => this.#simulator.byId.get(member) ?? [])
  }
}

/** A user has to decide with which data the slot continues. rollbacks.ts checks that the report is true. */
function isRolledBack({ id }: JobView, slot: number, { core }: Machine): boolean {
  const volumes = core.view().volumes(id)
  return volumes.some((each) => each.isRolledBack && (each.slot === slot || each.isShared))
}

/** Whether no machine has all of the slot's data. Then somebody has to move or delete a volume. */
function isSplit({ id, activeSpec }: JobView, slot: number, { core }: Machine): boolean {
  const names = activeSpec.volumes?.map(({ name }) => name) ?? []
  const all = core.view().volumes()
  const needed = all.filter(
    (each) =>
      each.job === id && each.slot === slot && each.state === 'free' && names.includes(each.name),
  )
  const byMember = Map.groupBy(needed, ({ member }) => member)
  const countNames = (volumes: typeof needed): number =>
    new Set(volumes.map(({ name }) => name)).size
  const isPartial = (volumes: typeof needed): boolean => countNames(volumes) < countNames(needed)
  return byMember.size > 1 && [...byMember.values()].every(isPartial)
}

/** A slot of a service keeps its place in a quota while it has no instance. */
function keptPlaces({ core }: Machine): Taken[] {
  const view = core.view()
  const services = view.jobs().filter(({ spec }) => spec.type === 'service')
  return services.flatMap(({ id, count }) => {
    const last = new Map(view.allocations({ job: id }).map(({ body }) => [body.slot, body]))
    return [...last.values()].filter(({ slot }) => slot < count)
  })
}

/**
 * Until a newer version is stable, a slot also keeps the size that it had in the last stable one.
 * A preemption or a scale-down ends that.
 */
function keptForRollbacks({ core }: Machine): Taken[] {
  const view = core.view()
  return view.jobs().flatMap(({ id, count, version }) => {
    const stable = kinds.proven.read(view.record(kinds.proven.key(id))?.body ?? null)?.version
    if (stable === version) return []
    const bodies = view.allocations({ job: id }).map(({ body }) => body)
    const slots = Map.groupBy(bodies, ({ slot }) => slot).values()
    return [...slots].flatMap((ofSlot) => {
      const gaveUp = ofSlot.findLastIndex((body) => body.preemptedFor || wasScaledAway(body))
      return ofSlot.slice(gaveUp + 1).filter((body) => body.version === stable && body.slot < count)
    })
  })
}

/** Such a node has also used the part of its share that is kept for new instances. */
function hasFullShare(machine: Machine): boolean {
  return machine.isUp && machine.core.view().stateUsed().share > 1.05
}

function hasRoom({ capacity, runtime }: Machine, { activeSpec }: JobView): boolean {
  return shortage(slotResources(activeSpec), subtract(capacity, runtime.used())) === undefined
}
