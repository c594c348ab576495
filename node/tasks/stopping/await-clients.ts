/** Holds the stop signal of a task back while clients still come to its allocation, or wait for an answer. */
import type { StopTask } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { AllocationBody } from '../../../protocol/records/allocation.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { portInside } from '../../../protocol/records/job/service.ts'
import { isWish } from '../../../protocol/routing/wish.ts'
import { askedBy } from '../../../protocol/routing/wishes.ts'
import { untilUncalled } from '../runtime/callers.ts'
import type { CheckMonitor } from '../runtime/health.ts'
import { hasOwnNetwork } from '../runtime/sockets.ts'
import { type ServedPorts, untilAnswered } from './open-requests.ts'

/** To be called when the delay of the stop begins. */
export async function awaitClients(
  view: ClusterView,
  checks: Pick<CheckMonitor, 'unwatch'>,
  { allocation, delayMs, graceMs, drains }: StopTask,
): Promise<void> {
  const body = view.allocation(allocation)?.body
  if (body === undefined) return
  const spec = view.job(body.job)?.activeSpec
  // The health checks of a sidecar would look like clients, and decide nothing any more.
  for (const { name } of body.tasks) checks.unwatch(allocation, name)
  const containers = separatePids(body)
  const called = { ports: Object.values(body.ports), containers }
  const mayBeConnected = delayMs === 0 || (await untilUncalled(called, delayMs))
  const limitMs = drainLimitMs(spec ?? view.stoppedJob(body.job)?.spec, graceMs)
  if (drains && mayBeConnected) await untilAnswered(await servedPorts(body, spec), limitMs)
}

function drainLimitMs(spec: JobSpec | undefined, graceMs: number): number {
  const limits = (spec?.services ?? []).map(({ drainTimeout }) =>
    drainTimeout === undefined ? graceMs : durationMs(drainTimeout),
  )
  return limits.length === 0 ? graceMs : Math.min(graceMs, Math.max(...limits))
}

/**
 * The ports that services lead to, in each network of the allocation. Where the job is gone or has other ports now,
 * those are all ports that it has on this machine.
 */
async function servedPorts(
  body: AllocationBody,
  spec: JobSpec | undefined,
): Promise<ServedPorts[]> {
  const offered = (spec?.services ?? [])
    .map(({ port }) => port)
    .filter((name) => Object.hasOwn(body.ports, name))
  const names = offered.length > 0 ? offered : Object.keys(body.ports)
  const wishes = spec === undefined ? [] : askedBy(spec).filter(isWish)
  const routed = wishes
    .filter(({ route }) => route.port === undefined)
    .map(({ service }) => service.port)
  const at = (
    namespace: ServedPorts['namespace'],
    portOf: (name: string) => number[],
  ): ServedPorts => ({
    namespace,
    ports: names.flatMap(portOf),
    routed: routed.flatMap(portOf),
  })
  const onMachine = (name: string): number[] => [body.ports[name] ?? []].flat()
  const inContainer = (name: string): number[] =>
    (spec?.tasks ?? []).flatMap((task) =>
      task.ports
        .filter((port) => port.name === name)
        .flatMap((port) => portInside(task, port) ?? onMachine(name)),
    )
  const served = [at('self', onMachine)]
  for (const pid of separatePids(body))
    if (await hasOwnNetwork(pid)) served.push(at(pid, inContainer))
  return served.filter(({ ports }) => ports.length > 0)
}

/** The first processes of the tasks that may have a network namespace of their own. */
function separatePids({ tasks, address }: AllocationBody): number[] {
  return tasks.flatMap(({ containerId, pid }) => ((containerId || address) && pid ? [pid] : []))
}
