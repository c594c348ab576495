/** Refuses changes of a stack that its running jobs cannot follow. */
import { isDeepStrictEqual } from 'node:util'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { localDriver, type VolumeDriver } from '../../../protocol/records/job/volume-driver.ts'
import type { Job } from '../../api/jobs.ts'
import { CommandFailure } from '../../client/failure.ts'
import { serviceLabel } from '../../compat/compose/stack.ts'
import type { StackJob } from '../../compat/compose/translate.ts'
import { toName } from '../../compat/shared/values.ts'

export function mountsOf(job: object): DockerSpec['mounts'] {
  const { tasks = [] } = job as Partial<JobSpec>
  return tasks.flatMap(({ docker }) => docker?.mounts ?? [])
}

/** A service that leaves a shared network would run twice, unless the job that it leaves is updated, too. */
export function requireOneJobEach(jobs: readonly StackJob[], staying: readonly Job[]): void {
  const untouched = staying.filter(({ id }) => jobs.every(({ job }) => job.id !== id))
  for (const { service } of jobs.flatMap(({ members }) => members)) {
    const old = untouched.find(({ spec }) =>
      spec.tasks.slice(1).some(({ name }) => name === toName(service)),
    )
    if (old !== undefined)
      throw new CommandFailure(`${service} is still a task of ${old.id}, so nothing was changed`, [
        `update both: \`starling up ${service} ${old.spec.labels[serviceLabel]}\``,
      ])
  }
}

/** Docker cannot change a volume. The old instance would stop, and the new one would fail or get the old options. */
export function requireSameVolumes(jobs: readonly StackJob[], present: readonly Job[]): void {
  const inUse = present.flatMap(({ running, spec }) => (running > 0 ? mountsOf(spec) : []))
  for (const { job, engineVolumes } of jobs)
    for (const { source, volume } of mountsOf(job)) {
      const uses = inUse.filter((each) => each.source === source)
      // A mount without options may be that of an external volume, which can have any.
      const known = uses.flatMap((each) => each.volume ?? [])
      if (engineVolumes.includes(source) && known.some((each) => !isSameDriver(each, volume)))
        throw new CommandFailure(
          `the Docker volume ${source} has another driver or other options, so nothing was changed`,
          [
            'Docker cannot change a volume: give it a new `name` in the file',
            `or run \`starling down\`, and \`docker volume rm ${source}\` on its node`,
          ],
        )
    }
}

function isSameDriver(a: VolumeDriver, b: VolumeDriver = {}): boolean {
  return (
    (a.driver ?? localDriver) === (b.driver ?? localDriver) &&
    isDeepStrictEqual({ ...a.options }, { ...b.options })
  )
}
