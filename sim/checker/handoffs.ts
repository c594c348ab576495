/** Checks that no planned stop comes before the task's handoff has succeeded. */

import type { AllocationId } from '../../protocol/base/id.ts'
import type { StopTask } from '../../protocol/contract/effect.ts'
import type { Command } from '../../protocol/contract/request.ts'
import { madeWayForChange } from '../../protocol/placement/job/stop-reasons.ts'
import { readReason } from '../../protocol/records/cause.ts'
import { observedConditions } from '../../protocol/records/condition.ts'
import type { Machine } from '../machine/machine.ts'
import type { BegunTask, TaskWatcher } from '../machine/task-watcher.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** A task without health checks is healthy by then. */
const startUs = 5_000_000

export class HandoffChecker implements TaskWatcher {
  readonly #violations: string[]
  readonly #starts = new Map<AllocationId, { readonly atUs: number; readonly life: number }>()

  constructor(simulator: Simulator, violations: string[]) {
    simulator.commandWatchers.push((command) => this.#onCommand(command))
    this.#violations = violations
  }

  onBegun({ nowUs, life }: Machine, { allocation, task }: BegunTask): void {
    if (task.handoff !== undefined) this.#starts.set(allocation, { atUs: nowUs, life })
  }

  /** A user may skip the handoff. */
  #onCommand(command: Command): void {
    if (command.type === 'stop-allocation') this.#starts.delete(command.allocation)
  }

  onStopAsked({ core, runtime, nowUs, life }: Machine, { allocation }: StopTask): void {
    const start = this.#starts.get(allocation)
    const body = start && core.view().allocation(allocation)?.body
    if (start === undefined || body?.state !== 'stopping') return
    this.#starts.delete(allocation)
    const reason = readReason('stop', body)
    const isRemoval = reason?.code === 'scaled-down' && reason.count !== 0
    const isRunning = runtime.running().some((task) => task.allocation === allocation)
    const isSettled = isRunning && life === start.life && nowUs > start.atUs + startUs
    const wasHealthy =
      isSettled &&
      body.wasHealthy &&
      !body.tasks.some((task) => observedConditions(task).length > 0)
    const isPlanned = madeWayForChange(body) || reason?.code === 'system-job-updated'
    if (!isRemoval && !(wasHealthy && isPlanned)) return
    const latest = runtime.handoffs.latest.get(allocation)
    if (latest?.isDone && latest.action === (isRemoval ? 'remove' : 'restart')) return
    this.#violations.push(
      `handoff: ${allocation} stops without one: ${body.reason} (at ${nowUs} µs)`,
    )
  }
}
