/**
 * Checks the blast radius of a bad release. Once a version has taken a machine down, and an instance that began after
 * that has taken down another, no further instance may start before the shortest quarantine is over.
 *
 * Instances that began at the same time cannot be stopped by anybody, so they count as one. A node is only blamed for
 * what it can know when it decides: it has to have the records of both instances, and has to know that they were lost.
 * If it learned of the first loss only after the second instance began, and other machines failed too, it cannot tell
 * the two losses from one outage. They count as one then (docs/guides/rolling-updates.md, "Unrelated outages").
 */
import { type Millis, millisOf } from '../../protocol/base/id.ts'
import { isPresent } from '../../protocol/base/member-state.ts'
import { jobOfRun } from '../../protocol/records/job/job-id.ts'
import { type Condition, conditions } from '../base/condition.ts'
import type { HarmfulStart, HarmListener } from '../machine/harm.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** This is a little less than the first delay of a quarantine. */
const quietUs = 100_000_000
/** If this much of the cluster's time has passed meanwhile, it has leapt. */
const leapMs = 3_600_000
/** This is more than the usual skew of a scenario's clocks. */
const skewMs = 5000

/** The conditions in which others may find a machine dead. */
const failures: ReadonlySet<Condition> = new Set(['deaf', 'frozen', 'cut off', 'agent down', 'off'])

/** The outages of versions that have been replaced are only counted. */
const released = 'released'

interface Asked {
  readonly askedUs: number
  readonly skippedUs: number
  /** For each earlier outage of the version, the machines that knew of it by then. */
  readonly informed: ReadonlyMap<Outage, ReadonlySet<Machine>>
  /** The machines that had not noticed an earlier failure by then. To them it happens later. */
  readonly unaware: ReadonlySet<Machine>
}

interface Outage extends Asked {
  readonly machine: Machine
  readonly allocation: string
  /** How often the same allocation had lost its node before. */
  readonly lossesBefore: number
  readonly downUs: number
  /** The cluster's time then. It leaps if the nodes follow a clock that is far ahead, and that ends a quarantine. */
  readonly downAt: Millis
}

export class BlastRadius implements HarmListener {
  readonly #simulator: Simulator
  readonly #violations: string[]
  readonly #outages = new Map<string, Outage[]>()
  /** By allocation: its first start since its machine has booted. */
  readonly #asked = new Map<string, Asked>()
  /** Versions that have run for long enough to prove themselves, or whose losses have wrong times. */
  readonly #excused = new Set<string>()

  constructor(simulator: Simulator, violations: string[]) {
    this.#simulator = simulator
    this.#violations = violations
  }

  /** How often a task has taken its machine down. */
  get outages(): number {
    return [...this.#outages.values()].flat().length
  }

  onAsked(machine: Machine, start: HarmfulStart): void {
    const { nowUs, name } = machine
    if (this.#asked.has(start.allocation)) return
    const version = versionOf(start, machine)
    const outages = (version === undefined ? undefined : this.#outages.get(version)) ?? []
    const informed = new Map(outages.map((outage) => [outage, this.#whoKnows(outage)]))
    this.#asked.set(start.allocation, {
      askedUs: nowUs,
      skippedUs: this.#simulator.skippedUs,
      informed,
      unaware: this.#whoIsUnaware(),
    })
    if (version === undefined || this.#excused.has(version)) return
    const known = outages.filter((each) => isKnown(each, machine))
    const time = machine.core.view().time()
    const isRecent = ({ downUs, downAt, skippedUs }: Outage): boolean =>
      nowUs - downUs < quietUs && time - downAt < leapMs && skippedUs === this.#simulator.skippedUs
    for (const second of known.filter(isRecent)) {
      const first = known.find((each) => this.#isEarlier(each, second, machine))
      if (first === undefined) continue
      this.#violations.push(
        `blast radius: ${start.allocation} starts on ${name} after its version took down ` +
          `${first.machine.name} and then ${second.machine.name} (at ${nowUs} µs)`,
      )
      return
    }
  }

  onOutage(machine: Machine, start: HarmfulStart, isLate: boolean): void {
    const { allocation } = start
    const version = versionOf(start, machine) ?? released
    const asked = this.#asked.get(allocation) ?? {
      askedUs: machine.nowUs,
      skippedUs: this.#simulator.skippedUs,
      informed: new Map(),
      unaware: new Set<Machine>(),
    }
    this.#asked.delete(allocation)
    if (isLate || asked.skippedUs < this.#simulator.skippedUs) this.#excused.add(version)
    const view = machine.core.view()
    const { nodeLosses = [], createdStamp = 0 } = view.allocation(allocation)?.body ?? {}
    const [lossesBefore, downAt] = [nodeLosses.length, view.time()]
    // After a clock was ahead, stamps stand still until the time has caught up. They cannot order the losses then.
    if (millisOf(createdStamp) > downAt + skewMs) this.#excused.add(version)
    const outage = { ...asked, machine, allocation, lossesBefore, downUs: machine.nowUs, downAt }
    this.#outages.set(version, [...(this.#outages.get(version) ?? []), outage])
  }

  #whoKnows(outage: Outage): Set<Machine> {
    return new Set(this.#running().filter((machine) => isKnown(outage, machine)))
  }

  #whoIsUnaware(): Set<Machine> {
    const failed = this.#simulator.machines.filter(({ isUp }) => !isUp)
    const unaware = new Set<Machine>()
    for (const lost of failed) {
      const late = this.#running().filter(({ core }) => isPresent(core.view().memberState(lost.id)))
      // A machine that is off notices such a recent failure only after its reboot.
      const off = late.length > 0 ? failed.filter((each) => each !== lost) : []
      for (const machine of [...late, ...off]) unaware.add(machine)
    }
    return unaware
  }

  #running(): Machine[] {
    return this.#simulator.machines.filter(({ isUp, isLazy }) => isUp && !isLazy)
  }

  /** Whether the machine can tell that the second instance began after the first was lost. */
  #isEarlier(first: Outage, second: Outage, machine: Machine): boolean {
    if (first.downUs >= second.askedUs) return false
    if (first.machine === second.machine || second.informed.get(first)?.has(machine)) return true
    if (first.unaware.has(machine)) return false
    const victims = [first.machine.index, second.machine.index]
    return !this.#haveOthersFailed(first.askedUs, victims, machine)
  }

  /**
   * Two failures also count if they only end then. The healing of a network partition looks like restarts of other
   * nodes. And a machine that reboots does not know when it went down.
   */
  #haveOthersFailed(sinceUs: number, victims: readonly number[], observer: Machine): boolean {
    const countsEnd = new Map<number, boolean>()
    for (const [atUs, index, mark] of this.#simulator.metrics.marks) {
      const condition = conditions[mark]!
      const isFailure = failures.has(condition) || countsEnd.get(index)
      if (isFailure && atUs > sinceUs && !victims.includes(index)) return true
      countsEnd.set(
        index,
        condition === 'cut off' || (condition === 'off' && index === observer.index),
      )
    }
    return false
  }
}

/** Undefined if somebody has submitted the job again since, which releases a quarantine. */
function versionOf({ job, allocation }: HarmfulStart, machine: Machine): string | undefined {
  const view = machine.core.view()
  const version = view.allocation(allocation)?.body.version
  const id = jobOfRun(job)
  return version === view.job(id)?.version ? `${id} ${version}` : undefined
}

function isKnown({ machine: lost, allocation, lossesBefore }: Outage, machine: Machine): boolean {
  const view = machine.core.view()
  const known = view.allocation(allocation)
  if (known === undefined) return false
  const { body } = known
  const losses = body.nodeLosses?.length ?? 0
  // The silence of an agent that has announced its restart says nothing about its machine.
  const isAway = view.time() < (view.node(lost.id)?.body?.awayUntil ?? 0)
  const isDown = view.memberState(lost.id) === 'down' && body.state === 'running' && !isAway
  return losses > lossesBefore || (losses === lossesBefore && isDown)
}
