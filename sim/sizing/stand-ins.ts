/** Reduces jobs to what decides their placement, so that they need no secret, file, image or other job to start. */
import type { DockerSpec } from '../../protocol/records/job/docker.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import { keptVolumes, sharedVolumes } from '../../protocol/records/job/volume.ts'

const container: Omit<DockerSpec, 'args' | 'network'> = {
  image: 'stand-in',
  pull: 'never',
  mounts: [],
  readOnly: false,
}

/** System jobs come first. A batch job is kept only if it may have to create a volume that others share. */
export function standInsFor(jobs: readonly JobSpec[]): JobSpec[] {
  return jobs
    .filter((job) => job.type !== 'batch' || sharedVolumes(job).length > 0)
    .map(standInFor)
    .sort((a, b) => Number(b.type === 'system') - Number(a.type === 'system'))
}

/** Whether its instances wait for a lost node, however many other nodes there are. */
export function isTiedToNode(job: JobSpec): boolean {
  if (pinnedNodeOf(job) !== undefined) return true
  return keptVolumes(job).some(({ keep, onLost = 'wait' }) => keep !== 'node' && onLost === 'wait')
}

export function pinnedNodeOf({ constraints }: JobSpec): string | undefined {
  return constraints.find(
    ({ attribute, operator }) => attribute === 'node.name' && operator === '=',
  )?.value
}

/** The names of the nodes to which jobs are pinned. */
export function pinnedNodes(jobs: readonly JobSpec[]): string[] {
  return [...new Set(standInsFor(jobs).flatMap((job) => pinnedNodeOf(job) ?? []))]
}

function standInFor(job: JobSpec): JobSpec {
  const { autoscale, needs: _needs, after: _after, network: _network, ...kept } = job
  const tasks = job.tasks.map((task) =>
    taskFor(task, ['sleep', job.type === 'batch' ? '1' : 'infinity']),
  )
  return { ...kept, count: autoscale?.max ?? job.count, tasks }
}

function taskFor(task: TaskSpec, command: string[]): TaskSpec {
  const { name, resources, ports, stopGrace, role, docker } = task
  const program = docker
    ? { docker: { ...container, args: command, network: docker.network } }
    : { process: { command } }
  return {
    name,
    resources,
    ports,
    stopGrace,
    env: {},
    checks: [],
    ...program,
    ...(role && { role }),
  }
}
