/** Chooses the range of the virtual IPs, and warns if the machine uses a range of the cluster for something else. */
import { type Condition, type ConditionKind, raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { collisionWith } from './choice.ts'
import { conditions } from './conditions.ts'
import { readMachineUse } from './machine-use.ts'
import { ServiceRange } from './service-range.ts'

export interface RangesFeature extends Feature {
  readonly services: ServiceRange
}

interface RangeSettings {
  readonly serviceCidr: string | undefined
  readonly mesh: { readonly cidr: string | undefined } | undefined
}

const recheckMs = 10_000
/** The machine may use our own DNS server, which is recognised by its route. */
const routedMs = 2000

export function rangesFeature(context: Context, settings: RangeSettings): RangesFeature {
  const services = new ServiceRange(context, settings.serviceCidr, settings.mesh?.cidr)
  let collisions: Condition[] = []
  let checked = ''
  const routed = (): [ConditionKind, string][] => {
    const mesh = context.view().meshSetting()
    const ranges: [ConditionKind, string][] = mesh?.isOn ? [[conditions.mesh, mesh.cidr]] : []
    if (context.backend.servicePath?.().servicePath !== 'host-ports')
      ranges.push([conditions.services, services.current.cidr])
    return ranges
  }
  const reconcile = async (): Promise<Result> => {
    const ranges = routed()
    const uses = ranges.length === 0 ? [] : await readMachineUse({ withConnections: false })
    collisions = ranges.flatMap(([kind, cidr]) => {
      const use = collisionWith(cidr, uses)
      if (use === undefined) return []
      return raise(kind, `${cidr} overlaps ${use.text}, so hosts there can become unreachable`)
    })
    context.onChanged()
    if (collisions.length > 0) return { requeueAfterMs: recheckMs }
  }
  const controller = new Controller({
    name: 'range-collisions',
    startDelayMs: routedMs,
    resyncMs: 60_000,
    reconcile,
  })
  return {
    services,
    init: () => services.open(),
    controllers: [services.controller, controller],
    conditions: () => collisions,
    onChange() {
      const now = routed()
        .map(([, cidr]) => cidr)
        .join()
      if (now !== checked) controller.resync(routedMs)
      checked = now
    },
  }
}
