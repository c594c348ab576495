/** Runs a controller outside the agent's set, as in a child process. Its owner reports its errors, and stops it. */
import { Controller, type ControllerSpec, type Environment } from './controller.ts'
import { systemTimers } from './timers.ts'

export function runController(spec: ControllerSpec, onError: Environment['onError']): Controller {
  const controller = new Controller(spec)
  controller.start({ timers: systemTimers, onError })
  return controller
}
