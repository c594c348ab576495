/** The effects that start, watch and stop one task. Each function returns the state of the task after the request. */

import type { Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import type { EffectSink, GivenValues } from '../../contract/effect.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { durationMs } from '../../records/job/duration.ts'
import { followsChanges } from '../../records/job/file.ts'
import { digestOf } from '../../records/job/images.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { hasLiveDirectories } from '../../records/job/mount.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { MeshAddresses } from '../../records/mesh.ts'
import { sharedGpuOf } from '../fit/devices.ts'
import { isStartupOver, passedChecks } from './health.ts'
import type { RunStep, Step } from './step.ts'
import { owesAfterStart, startAsked, stopAsked, type TaskRun } from './task-state.ts'

/** The default of a job. It is used for a task whose version of the job is no longer known. */
export const stopGraceDefaultMs = 10_000

export function startTask(
  run: TaskRun,
  task: TaskSpec,
  { spec, body, given: settings }: { spec: JobSpec; body: AllocationBody; given: GivenValues },
  { out, issue, volumes: own, lease }: RunStep,
): TaskRun {
  const { id: allocation, job, slot, ports } = body
  const id = issue()
  const { payload } = spec.run ?? {}
  const volumes = own.forTasks(spec, body)
  const sharedGpu = task.resources.gpuShare && sharedGpuOf(body.resources)
  const { pid, containerId } = run.status
  const imageDigest = digestOf(body.images, task.name)
  const given = {
    ...(imageDigest !== undefined && { imageDigest }),
    ...(sharedGpu !== undefined && { sharedGpu }),
    ...(payload !== undefined && { payload }),
    ...(Object.keys(settings).length > 0 && { given: settings }),
    ...(volumes && { volumes }),
    ...meshOf(body),
    ...(isInGroup(task) && {
      groupPorts: spec.tasks.filter(isInGroup).flatMap((each) => each.ports),
    }),
    ...(lease?.type === 'held' && { guardedUntil: lease.guardedUntil }),
    ...(owesAfterStart(run) && { adopted: { pid, containerId } }),
  }
  out.push({ type: 'start-task', id, allocation, job, slot, task, ports, ...given })
  return startAsked(run, id)
}

function meshOf({ host, address }: AllocationBody): { readonly mesh?: MeshAddresses } {
  return host === undefined ? {} : { mesh: { host, ...(address !== undefined && { address }) } }
}

function isInGroup({ docker }: TaskSpec): boolean {
  return docker?.network === 'group'
}

export function stopTask(
  run: TaskRun,
  body: AllocationBody,
  { out, issue }: Step,
  times: { delayMs?: Millis; graceMs?: Millis; drains?: boolean } = {},
): TaskRun {
  const delayMs = asVictim(times.delayMs ?? 0, body)
  const graceMs = asVictim(times.graceMs ?? graceOf(run), body)
  const unwatched = unwatchChecks(run, body, out)
  const id = issue()
  const task = run.status.name
  const command = run.spec?.beforeStop
  const hook = command !== undefined && graceMs > 0 && { command }
  // A sidecar stops after the main tasks have drained. A more urgent job waits for the room of a victim.
  const mayDrain = run.status.role !== 'sidecar' && body.preemptedFor === undefined
  const drain = times.drains && mayDrain && graceMs > 0 && { drains: true as const }
  out.push({
    type: 'stop-task',
    id,
    allocation: body.id,
    task,
    delayMs,
    graceMs,
    ...hook,
    ...drain,
  })
  return stopAsked(unwatched, id)
}

/** A job could otherwise keep what it has borrowed for as long as it likes. */
function asVictim(ms: Millis, { preemptedFor }: AllocationBody): Millis {
  return preemptedFor === undefined ? ms : Math.min(ms, limits.victimGraceMs)
}

function graceOf({ spec }: TaskRun): Millis {
  return spec === undefined ? stopGraceDefaultMs : durationMs(spec.stopGrace)
}

function needsWatch({ checks, files = [], docker, handoff }: TaskSpec): boolean {
  // The driver knows which secrets to hide in an output only for a watched task.
  if (handoff !== undefined) return true
  return checks.length > 0 || files.some(followsChanges) || hasLiveDirectories(docker)
}

/** Lets the driver run the health checks of the task, and keep its files up to date. */
export function watchChecks(
  run: TaskRun,
  spec: JobSpec | undefined,
  body: AllocationBody,
  { out, volumes: own }: RunStep,
): TaskRun {
  if (run.isWatched || run.spec === undefined || !needsWatch(run.spec)) return run
  const { id: allocation, job, slot, ports } = body
  const isUp = isStartupOver(run.spec.checks, run.checks) && { isUp: true as const }
  const passed = passedChecks(run.spec.checks, run.checks)
  const volumes = own.forTasks(spec, body)
  const given = {
    ...(volumes && { volumes }),
    ...meshOf(body),
    ...isUp,
    ...(passed.length > 0 && { passed }),
  }
  out.push({ type: 'watch-checks', allocation, job, slot, task: run.spec, ports, ...given })
  return { ...run, isWatched: true }
}

export function unwatchChecks(run: TaskRun, { id }: AllocationBody, out: EffectSink): TaskRun {
  if (!run.isWatched) return run
  out.push({ type: 'unwatch-checks', allocation: id, task: run.status.name })
  return { ...run, isWatched: false }
}
