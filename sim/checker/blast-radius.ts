/**
 * Checks the blast radius of a bad release. Once a version has taken a machine down, and an instance that began after
 * that has taken down another, no further instance may start before the shortest quarantine is over.
 *
 * Instances that began at the same time cannot be stopped by anybody, so they count as one. A node is only blamed for
 * what it can know: it has to have the records of both instances, and has to know that they were lost.
 */
import { jobOfRun } from '../../protocol/records/job/job-id.ts'
import type { HarmfulStart, HarmListener } from '../machine/harm.ts'
import type { Machine } from '../machine/machine.ts'

/** This is a little less than the first delay of a quarantine. */
const quietUs = 100_000_000

/** The outages of versions that have been replaced are only counted. */
const released = 'released'

interface Outage {
  readonly machine: string
  readonly allocation: string
  /** How often the same allocation had lost its node before. */
  readonly lossesBefore: number
  readonly askedUs: number
  readonly downUs: number
}

export class BlastRadius implements HarmListener {
  readonly #violations: string[]
  readonly #outages = new Map<string, Outage[]>()
  /** By allocation: its first start since its machine has booted. */
  readonly #askedUs = new Map<string, number>()
  /** Versions that have run for long enough to prove themselves. */
  readonly #excused = new Set<string>()

  constructor(violations: string[]) {
    this.#violations = violations
  }

  /** How often a task has taken its machine down. */
  get outages(): number {
    return [...this.#outages.values()].flat().length
  }

  onAsked(machine: Machine, start: HarmfulStart): void {
    const { nowUs, name } = machine
    if (this.#askedUs.has(start.allocation)) return
    this.#askedUs.set(start.allocation, nowUs)
    const version = versionOf(start, machine)
    if (version === undefined || this.#excused.has(version)) return
    const known = (this.#outages.get(version) ?? []).filter((each) => isKnown(each, machine))
    for (const second of known.filter(({ downUs }) => nowUs - downUs < quietUs)) {
      const first = known.find(({ downUs }) => downUs < second.askedUs)
      if (first === undefined) continue
      this.#violations.push(
        `blast radius: ${start.allocation} starts on ${name} after its version took down ` +
          `${first.machine} and then ${second.machine} (at ${nowUs} µs)`,
      )
      return
    }
  }

  onOutage(machine: Machine, start: HarmfulStart, isLate: boolean): void {
    const { allocation } = start
    const version = versionOf(start, machine) ?? released
    const askedUs = this.#askedUs.get(allocation) ?? machine.nowUs
    this.#askedUs.delete(allocation)
    if (isLate) this.#excused.add(version)
    const lossesBefore = machine.core.view().allocation(allocation)?.body.nodeLosses?.length ?? 0
    const outage = {
      machine: machine.name,
      allocation,
      lossesBefore,
      askedUs,
      downUs: machine.nowUs,
    }
    this.#outages.set(version, [...(this.#outages.get(version) ?? []), outage])
  }
}

/** Undefined if somebody has submitted the job again since, which releases a quarantine. */
function versionOf({ job, allocation }: HarmfulStart, machine: Machine): string | undefined {
  const view = machine.core.view()
  const version = view.allocation(allocation)?.body.version
  const id = jobOfRun(job)
  return version === view.job(id)?.version ? `${id} ${version}` : undefined
}

function isKnown({ allocation, lossesBefore }: Outage, machine: Machine): boolean {
  const known = machine.core.view().allocation(allocation)
  if (known === undefined) return false
  const { state, body } = known
  const losses = body.nodeLosses?.length ?? 0
  const isDown = state === 'lost' && body.state === 'running'
  return losses > lossesBefore || (losses === lossesBefore && isDown)
}
