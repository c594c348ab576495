/** An allocation as a task. It has the id of the allocation. */

import { millisOf } from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { isEnded, isLive, troubleOf } from '../../../../protocol/records/allocation.ts'
import { addressesOf, healthOf, stateOf, states } from '../../shared/mesos/task-status.ts'
import { timeText } from '../http/call.ts'
import type { App } from '../schema/app.ts'
import type { Entry, Site } from '../store/site.ts'
import { portsOf } from '../translate/app.ts'

/** Returns the allocations that have not ended. One that is lost counts until another has its slot. */
export function presentOf<T>({ view }: Site, { id, job }: Entry<T>): AllocationView[] {
  const all = view.allocations({ job: id })
  const filled = new Set(
    all.flatMap(({ state, body }) => (state !== 'lost' && isLive(state) ? body.slot : [])),
  )
  return all.filter(({ state, body }) =>
    state === 'lost' ? body.slot < job.count && !filled.has(body.slot) : !isEnded(state),
  )
}

/** The time of the version for which the allocation was started. */
export function versionOf({ view }: Site, { body }: AllocationView): string {
  const written = view
    .history(body.job)
    .find(({ field, version }) => field === 'spec' && version === body.version)
  return timeText(written?.at ?? millisOf(body.createdStamp))
}

export function shownTask(
  site: Site,
  { definition: app, spec }: Entry<App>,
  allocation: AllocationView,
) {
  const { member, body } = allocation
  const [host = '', labels = {}] = [site.view.hostOf(allocation), site.node(member)?.labels]
  const ports = portsOf(app)
  // A task of an earlier version has its ports under the names that they had then.
  const isGone = (name: string) =>
    !spec.tasks.some((task) => task.ports.some((port) => port.name === name))
  const renamed = Object.entries(body.ports).flatMap(([name, port]) => (isGone(name) ? port : []))
  const alive = healthOf(allocation)
  const result = { alive, instanceId: body.id, lastFailureCause: troubleOf(body) ?? null }
  return {
    ...{ id: body.id, appId: app.id, host, slaveId: member, state: stateOf(allocation) },
    ports: ports.flatMap(({ name, isInternal }) =>
      isInternal ? [] : (body.ports[name] ?? renamed.shift() ?? []),
    ),
    servicePorts: ports.map(({ service }) => service),
    ipAddresses: addressesOf(site, allocation),
    stagedAt: timeText(millisOf(body.createdStamp)),
    startedAt: body.runningSince === null ? undefined : timeText(body.runningSince),
    ...{ version: versionOf(site, allocation), role: app.role },
    healthCheckResults: alive === undefined ? [] : app.healthChecks.map(() => result),
    localVolumes: Object.entries(body.volumes ?? {}).map(([containerPath, persistenceId]) => ({
      ...{ containerPath, persistenceId },
      runSpecId: app.id,
    })),
    ...{ region: labels.region, zone: labels.zone },
  }
}

/** Marathon has these only while a deployment goes on. Load balancers leave out the tasks that are not ready. */
export function readinessOf({ readinessChecks }: App, present: readonly AllocationView[]) {
  const running = present.filter(({ state, isCurrent }) => state === 'running' && isCurrent)
  return running.flatMap(({ body: { id: taskId, healthy, wasHealthy } }) =>
    readinessChecks.map(({ name }) => ({ name, taskId, ready: healthy || wasHealthy === true })),
  )
}

export function countsOf({ healthChecks }: App, present: readonly AllocationView[]) {
  const inState = (...wanted: string[]) =>
    present.filter((each) => wanted.includes(stateOf(each))).length
  const withHealth = (health: boolean) =>
    healthChecks.length === 0 ? 0 : present.filter((each) => healthOf(each) === health).length
  return {
    ...{ staged: inState(states.pending, states.starting), running: inState(states.running) },
    ...{ healthy: withHealth(true), unhealthy: withHealth(false) },
  }
}

/** A task that has failed is first started again in its place, so its allocation may still be there. */
export function lastFailureOf(site: Site, { id }: Entry<App>) {
  const failures = site.view.allocations({ job: id }).flatMap((allocation) => {
    const { state, body } = allocation
    const restarted = body.tasks.find(
      (task) => task.reason !== null && (task.restarts > 0 || task.state === 'backing-off'),
    )
    const message = state === 'failed' ? body.reason : restarted?.reason
    const at = Math.max(
      millisOf(body.createdStamp),
      ...body.tasks.map((task) => task.startedAt ?? 0),
    )
    return message ? [{ allocation, message, at }] : []
  })
  const [last] = failures.sort((a, b) => b.at - a.at)
  if (last === undefined) return undefined
  const { allocation, message, at } = last
  const { member, body } = allocation
  return {
    appId: `/${id}`,
    host: site.view.hostOf(allocation),
    slaveId: member,
    taskId: body.id,
    ...{ message, state: states.failed, timestamp: timeText(at) },
    version: versionOf(site, allocation),
  }
}
