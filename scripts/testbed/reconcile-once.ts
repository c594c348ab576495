/** Runs one reconcile of a controller that has not started, and rejects with its error. */
import type { Controller } from '../../node/base/controller/controller.ts'
import { VirtualTimers } from './worlds/virtual-timers.ts'

export async function reconcileOnce(controller: Controller): Promise<void> {
  const timers = new VirtualTimers()
  const errors: unknown[] = []
  controller.start({ timers, onError: (error) => errors.push(error) })
  controller.enqueue()
  await timers.advance(0)
  await controller.idle()
  if (errors.length > 0) throw errors[0]
}
