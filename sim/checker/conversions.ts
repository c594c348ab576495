/**
 * Checks S5 for a job that has become strict: no instance without a lease runs beside one with a lease, if its agent
 * knew only a version from before the change. An agent that knew more may have been told that the job is no longer
 * strict.
 */
import type { AllocationId } from '../../protocol/base/id.ts'
import { isStrict } from '../../protocol/placement/job/strict.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import type { Machine } from '../machine/machine.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'

interface Instance {
  readonly machine: Machine
  readonly allocation: AllocationId
  readonly isGuarded: boolean
  /** Without a lease: the newest version that its agent knew. With one: the versions that the change has replaced. */
  readonly versions: readonly string[]
}

export class ConversionChecker implements TaskWatcher {
  readonly #violations: string[]
  readonly #bySlot = new Map<string, Instance[]>()
  /** By leased allocation: the versions that had been replaced when its last start was requested. */
  readonly #replaced = new Map<AllocationId, readonly string[]>()

  constructor(violations: string[]) {
    this.#violations = violations
  }

  onStartAsked(machine: Machine, { allocation, job, guardedUntil }: BegunTask): void {
    if (guardedUntil !== undefined) this.#replaced.set(allocation, replacedVersions(machine, job))
  }

  onBegun(machine: Machine, { allocation, job, slot, guardedUntil }: BegunTask): void {
    if (!machine.isUp) return
    const isGuarded = guardedUntil !== undefined
    const newest = machine.core.view().job(job)?.version
    const versions = isGuarded ? this.#replaced.get(allocation)! : newest ? [newest] : []
    const key = `${job} ${slot}`
    const others = (this.#bySlot.get(key) ?? []).filter(isRunning)
    this.#bySlot.set(key, [...others, { machine, allocation, isGuarded, versions }])
    for (const other of others)
      if (other.isGuarded !== isGuarded && other.versions.some((each) => versions.includes(each)))
        this.#violations.push(
          `S5: instance ${slot} of ${job} runs on ${machine.name} and ${other.machine.name}, ` +
            `once without a lease (at ${machine.nowUs} µs)`,
        )
  }
}

function isRunning({ machine, allocation }: Instance): boolean {
  return machine.runtime.running().some((each) => each.allocation === allocation)
}

/** The versions before the newest one, if that is strict, and without those of concurrent edits. */
function replacedVersions(machine: Machine, job: string): string[] {
  const history = machine.core.view().history(job)
  const [newest, ...earlier] = history.filter(({ field }) => field === 'spec')
  if (!isStrict((newest?.value ?? {}) as JobSpec)) return []
  return earlier.flatMap(({ version, outcome, value }) =>
    outcome === 'replaced' && !isStrict((value ?? {}) as JobSpec) ? version : [],
  )
}
