/** The scheduler, executor and operator APIs of Mesos. */

import { isUsed } from '../../../protocol/frameworks/records.ts'
import type { Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Agent } from '../shared/agent.ts'
import { Lazy } from '../shared/mount.ts'
import { driverFor, mesosDoor } from './mount.ts'

export function mesosFeature(agent: Agent): Feature {
  const driver = new Lazy(() => driverFor(agent))
  // Every agent reports on the tasks that it runs, so it needs its driver also if no framework ever calls it.
  const loader = new Controller({
    name: 'mesos-loader',
    isNeeded: () => isUsed(agent.backend.view()),
    reconcile: async () => void (await driver.get()),
  })
  return {
    plugins: [mesosDoor(agent), async (app) => driver.closeWith(app)],
    controllers: [loader],
  }
}
