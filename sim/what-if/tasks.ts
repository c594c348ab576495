/** Gives each machine's runtime the tasks that ran there when the snapshot was taken. */
import type { JobId } from '../../protocol/base/id.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { Snapshot, SnapshotRecord } from '../../protocol/contract/snapshot.ts'
import { sharedGpuOf } from '../../protocol/placement/fit/devices.ts'
import { jobVersion } from '../../protocol/placement/job/job.ts'
import type { AllocationBody, TaskStatus } from '../../protocol/records/allocation.ts'
import { isEnded } from '../../protocol/records/allocation.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { noResources } from '../../protocol/records/job/resources.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { Machine } from '../machine/machine.ts'

type TaskHolder = Pick<Machine, 'id' | 'runtime'>

export function restoreTasks(
  machines: readonly TaskHolder[],
  { at, records }: Pick<Snapshot, 'at' | 'records'>,
): void {
  const byId = new Map(machines.map((machine) => [machine.id, machine]))
  const specs = specsOf(records)
  for (const { key, author, body } of records) {
    const machine = byId.get(author)
    const allocation = kinds.allocation.isKindOf(key)
      ? kinds.allocation.read(body as Value)
      : undefined
    if (machine === undefined || allocation === undefined || isEnded(allocation.state)) continue
    const versions = specs.get(allocation.job)
    const spec = versions?.get(allocation.version) ?? versions?.values().next().value
    for (const status of allocation.tasks)
      if (status.state === 'running') restore(machine, allocation, status, spec, at)
  }
}

function restore(
  machine: TaskHolder,
  { id: allocation, job, slot, ports, resources }: AllocationBody,
  { name, startedAt, pid, containerId }: TaskStatus,
  spec: JobSpec | undefined,
  at: number,
): void {
  const task = spec?.tasks.find((each) => each.name === name) ?? forgottenTask(name, resources)
  const sharedGpu = task.resources.gpuShare && sharedGpuOf(resources)
  const share = sharedGpu !== undefined && { sharedGpu }
  const ranUs = Math.max(0, at - (startedAt ?? at)) * 1000
  machine.runtime.restore(
    { allocation, job, slot, task, ports, ...share },
    { pid, containerId, ranUs },
  )
}

/** The specs of each job by version, the newest first. */
function specsOf(records: readonly SnapshotRecord[]): Map<JobId, Map<string, JobSpec>> {
  const specs = new Map<JobId, Map<string, JobSpec>>()
  for (const { key, author, counter, body } of records) {
    const parsed = kinds.spec.isKindOf(key) ? kinds.spec.read(body as Value) : undefined
    if (parsed === undefined) continue
    const [job] = kinds.spec.idsOf(key)
    const versions = specs.get(job) ?? new Map<string, JobSpec>()
    specs.set(job, versions.set(jobVersion(parsed.generation, author, counter), parsed.spec))
  }
  return specs
}

/** Stands for a task whose spec is no longer known: its job was deleted, or has changed too often since. */
function forgottenTask(name: string, resources: TaskSpec['resources'] = noResources): TaskSpec {
  return {
    name,
    process: { command: ['forgotten'] },
    env: {},
    resources,
    ports: [],
    checks: [],
    stopGrace: '10s',
  }
}
