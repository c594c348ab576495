/**
 * A `nodePort` is open on every node, so it belongs to one folder in the whole cluster. Otherwise one team could take
 * the clients of another.
 */
import { compareText } from '../base/id.ts'
import type { Issue } from '../base/schema.ts'
import { newestVersionOf } from '../placement/job/deployment.ts'
import type { Job } from '../placement/job/job.ts'
import type { JobSpec } from '../records/job/job.ts'
import { folderOf } from '../records/job/job-id.ts'
import { serviceIn } from '../records/job/service.ts'

/** Kubernetes has the same range. It is above the ports that tasks are given, and no usual program listens in it. */
export const usualNodePorts = { first: 30_000, count: 2768 }

/** Returns an issue for each port that the spec adds and another folder has. The issue does not name that folder. */
export function nodePortIssues(
  spec: JobSpec,
  job: Job | undefined,
  jobs: () => Iterable<Job>,
): Issue[] {
  const had = job === undefined ? [] : nodePortsOf(job)
  return spec.services.flatMap(({ nodePort }, i) => {
    if (nodePort === undefined || had.includes(nodePort)) return []
    const isRival = (other: Job) =>
      folderOf(other.id) !== folderOf(spec.id) &&
      [...nodePortsOf(other), ...hostPortsOf(other)].includes(nodePort)
    const message = 'is used by a service or a task in another folder: choose another one'
    return [...jobs()].some(isRival) ? [{ path: `services[${i}].nodePort`, message }] : []
  })
}

/** Returns the service that each port leads to. Of two that were submitted at the same time, the older job has it. */
export function nodePortOwners(jobs: readonly Job[]): ReadonlyMap<number, string> {
  const owners = new Map<number, string>()
  const claiming = jobs.filter(({ spec }) => spec.services.some(({ nodePort }) => nodePort))
  for (const { id, spec } of claiming.sort((a, b) => a.born - b.born || compareText(a.id, b.id)))
    for (const { name, nodePort } of spec.services)
      if (nodePort !== undefined && !owners.has(nodePort)) owners.set(nodePort, serviceIn(id, name))
  return owners
}

/** A roll-out may go either way, so a job holds the ports of both versions. */
function nodePortsOf(job: Job): number[] {
  const specs = [job.spec, newestVersionOf(job).spec, job.proven?.spec]
  return specs.flatMap((spec) => spec?.services.flatMap(({ nodePort }) => nodePort ?? []) ?? [])
}

/** A node would open the `nodePort` in the moment in which such a task is restarted. */
function hostPortsOf({ spec }: Job): number[] {
  return spec.tasks.flatMap(({ ports }) => ports.flatMap(({ host }) => host ?? []))
}
