/**
 * A `nodePort` is open on every node, so it belongs to one folder in the whole cluster. Otherwise one team could take
 * the clients of another.
 */

import { compareText } from '../base/id.ts'
import type { Issue } from '../base/schema.ts'
import { newestVersionOf } from '../placement/job/deployment.ts'
import type { Job } from '../placement/job/job.ts'
import { byTerms } from '../placement/state/job-index.ts'
import type { JobSpec } from '../records/job/job.ts'
import { folderOf } from '../records/job/job-id.ts'
import { serviceIn } from '../records/job/service.ts'
import type { Facts } from './command.ts'

/** Kubernetes has the same range. It is above the ports that tasks are given, and no usual program listens in it. */
export const usualNodePorts = { first: 30_000, count: 2768 }

type Jobs = Pick<Facts, 'job' | 'index'>

/** Finds jobs by their node ports and their fixed host ports. */
export const byPort = byTerms((job) => [...nodePortsOf(job), ...hostPortsOf(job)].map(String))

/** Returns an issue for each port that the spec adds and another folder has. The issue does not name that folder. */
export function nodePortIssues(spec: JobSpec, job: Job | undefined, { index }: Jobs): Issue[] {
  const had = job === undefined ? [] : nodePortsOf(job)
  return spec.services.flatMap(({ nodePort }, i) => {
    if (nodePort === undefined || had.includes(nodePort)) return []
    const users = index(byPort).idsWith(String(nodePort))
    if (users.every((other) => folderOf(other) === folderOf(spec.id))) return []
    const message = 'is used by a service or a task in another folder: choose another one'
    return [{ path: `services[${i}].nodePort`, message }]
  })
}

/** Returns the service that the port leads to. Of two that were submitted at the same time, the older job has it. */
export function nodePortOwner(port: number, jobs: Jobs): string | undefined {
  const users = jobs
    .index(byPort)
    .idsWith(String(port))
    .map((id) => jobs.job(id)!)
  for (const { id, spec } of users.sort((a, b) => a.born - b.born || compareText(a.id, b.id))) {
    const service = spec.services.find(({ nodePort }) => nodePort === port)
    if (service !== undefined) return serviceIn(id, service.name)
  }
  return undefined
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
