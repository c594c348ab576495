/** Finds the events of Marathon in what happens to allocations. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { Notification } from '../../../../protocol/contract/effect.ts'
import type { AllocationView, ClusterView } from '../../../../protocol/contract/view.ts'
import { isBackingOff, isEnded, troubleOf } from '../../../../protocol/records/allocation.ts'
import { addressesOf, healthOf, stateOf } from '../../shared/mesos/task-status.ts'
import { appDialect } from '../translate/app.ts'
import { about, type Happening, wholeSite } from './happening.ts'
import { shownTask, versionOf } from './shown-tasks.ts'

const conditions: { readonly [state: string]: string } = {
  ...{ TASK_STAGING: 'Staging', TASK_STARTING: 'Starting', TASK_RUNNING: 'Running' },
  ...{ TASK_KILLING: 'Killing', TASK_KILLED: 'Killed', TASK_FAILED: 'Failed' },
  TASK_UNREACHABLE: 'Unreachable',
}

/** An allocation whose node is lost never ends. When all are forgotten, some events come twice. */
const toldMax = 200_000

export class TaskEvents {
  /** What was last told of each allocation that has not ended. */
  readonly #told = new Map<string, { state: string; health: boolean | undefined }>()

  of(view: ClusterView, notification: Notification): Happening[] {
    if (notification.type === 'member-changed')
      return this.#ofMember(view, notification.update.member)
    const allocation =
      notification.type === 'allocation-changed' && view.allocation(notification.allocation)
    return allocation ? this.#ofAllocation(view, allocation) : []
  }

  /** No record changes when a node dies or comes back. */
  #ofMember(view: ClusterView, member: MemberId): Happening[] {
    const wasLost = (id: string) => this.#told.get(id)?.state === 'TASK_UNREACHABLE'
    return view
      .allocations({ member })
      .filter(({ state, body }) => state === 'lost' || wasLost(body.id))
      .flatMap((each) => this.#ofAllocation(view, each))
  }

  #ofAllocation(view: ClusterView, allocation: AllocationView): Happening[] {
    const site = wholeSite(view)
    const { member, body } = allocation
    if ((view.job(body.job) ?? view.stoppedJob(body.job))?.spec.type !== 'service') return []
    // A program that is started again within its task has failed all the same.
    const hasFailed = allocation.state === 'running' && isBackingOff(body)
    const [state, health] = [hasFailed ? 'TASK_FAILED' : stateOf(allocation), healthOf(allocation)]
    const told = this.#told.get(body.id)
    if (this.#told.size >= toldMax) this.#told.clear()
    if (isEnded(body.state)) this.#told.delete(body.id)
    else this.#told.set(body.id, { state, health })
    const entry = site.entry(appDialect, body.job)
    const [path, version, host] = [
      `/${body.job}`,
      versionOf(site, allocation),
      site.view.hostOf(allocation),
    ]
    const ofInstance = { instanceId: body.id, runSpecId: path, runSpecVersion: version }
    const ofTask = { taskId: body.id, appId: path, version }
    const ports = entry ? shownTask(site, entry, allocation).ports : Object.values(body.ports)
    const status = {
      ...ofTask,
      slaveId: member,
      taskStatus: state,
      message: body.reason ?? troubleOf(body) ?? '',
      ...{ host, ports, ipAddresses: addressesOf(site, allocation) },
    }
    const instance = { ...ofInstance, condition: conditions[state], agentId: member, host }
    const hasChecks = view.job(body.job)?.spec.tasks.some(({ checks }) => checks.length > 0)
    const events = {
      ...(told?.state !== state && {
        status_update_event: status,
        instance_changed_event: instance,
      }),
      ...(hasChecks &&
        health !== undefined &&
        health !== told?.health && {
          health_status_changed_event: { ...ofTask, instanceId: body.id, alive: health },
          instance_health_changed_event: { ...ofInstance, healthy: health },
        }),
    }
    return Object.entries(events).map(([eventType, fields]) => about(body.job, eventType, fields))
  }
}
