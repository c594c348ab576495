/** Runs the controllers of a process, and reports their errors in the log and as conditions. */
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { Logger } from '../logger.ts'
import { named } from '../named.ts'
import type { Controller, ControllerStatus } from './controller.ts'
import { systemTimers, type Timers } from './timers.ts'

export class ControllerSet {
  readonly timers: Timers
  readonly #logger: Pick<Logger, 'warn'>
  #controllers: Controller[] = []
  #isStopped = false

  constructor(logger: Pick<Logger, 'warn'>, timers: Timers = systemTimers) {
    this.#logger = logger
    this.timers = timers
  }

  /** Starts the controllers. They run until they or the set stop. */
  run(...controllers: readonly Controller[]): void {
    const all = new Set([...this.#controllers, ...controllers])
    this.#controllers = [...all].filter(({ isStopped }) => !isStopped)
    for (const controller of controllers) {
      const onError = (err: unknown, key: string | undefined, failures: number): void => {
        // An error that lasts is logged less and less often.
        if (Number.isInteger(Math.log2(failures)))
          this.#logger.warn({ err, controller: controller.name, key, failures }, 'reconcile failed')
      }
      if (this.#isStopped) controller.stop()
      else controller.start({ timers: this.timers, onError })
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const controller of this.#controllers) controller.stop()
  }

  onRecordsChanged(): void {
    for (const controller of this.#controllers) controller.onRecordsChanged()
  }

  statuses(): (readonly [name: string, status: ControllerStatus])[] {
    return this.#controllers
      .filter(({ isStopped }) => !isStopped)
      .map((controller) => [controller.name, controller.status()])
  }

  /** Everybody may read conditions, so they name neither keys nor errors. */
  conditions(): Condition[] {
    const statuses = this.statuses()
    const namesOf = (flag: 'isFailing' | 'isStuck'): string =>
      named(statuses.filter(([, status]) => status[flag]).map(([name]) => name))
    const failing = namesOf('isFailing')
    const stuck = namesOf('isStuck')
    const { controllerFailing, controllerStuck } = nodeConditions
    return [
      ...(failing ? [raise(controllerFailing, `a controller keeps failing: ${failing}`)] : []),
      ...(stuck ? [raise(controllerStuck, `a controller is stuck: ${stuck}`)] : []),
    ]
  }
}
