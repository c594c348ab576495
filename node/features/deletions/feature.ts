/** The gate for automatic deletions, and their log. */

import { raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { askVersions } from './catch-up.ts'
import { conditions } from './conditions.ts'
import { expiryController } from './expiry.ts'
import { DeletionGate, patienceMs } from './gate.ts'
import { deletionRoutes, type Restore } from './routes.ts'

export interface DeletionsFeature extends Feature {
  readonly gate: DeletionGate
}

const waiting = raise(conditions.waiting, 'automatic deletions wait for other nodes')

export function deletionsFeature(context: Context, restore: Restore): DeletionsFeature {
  const { backend, logger, view } = context
  const stopped = new AbortController()
  const versionsAt = askVersions(backend, stopped.signal, patienceMs / 2)
  const gate = new DeletionGate({ backend, logger, versionsAt, timers: context.controllers.timers })
  return {
    gate,
    routes: deletionRoutes(gate, view, restore),
    controllers: [expiryController(gate, view)],
    conditions: () => (gate.waiting().length > 0 ? [waiting] : []),
    stop: () => stopped.abort(),
  }
}
