/**
 * In Compose a named volume belongs to the stack, and here it belongs to a job. So its data has to follow when another
 * service mounts it. No service may begin with an empty volume while the stack has one of that name.
 */
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import type { Job } from '../../api/jobs.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Project } from '../../doors/compose/project/project.ts'
import { folderOfProject } from '../../doors/compose/stack.ts'
import type { StackJob } from '../../doors/compose/translate.ts'
import { toName } from '../../doors/values.ts'
import type { Client } from '../client.ts'
import { CommandFailure } from '../failure.ts'
import { pathOf } from '../names.ts'
import { waitUntilStopped } from '../wait.ts'

export interface Gift {
  readonly volume: Volume
  readonly job: string
}

interface Change {
  readonly project: Project
  readonly jobs: readonly StackJob[]
  /** The jobs that the stack has now and keeps. */
  readonly staying: readonly Job[]
  readonly home: string
}

/** Returns the volumes that go to other jobs. Throws a CommandFailure where the data cannot follow. */
export async function planGifts(client: Client, change: Change): Promise<Gift[]> {
  const { project, jobs, staying } = change
  const folder = folderOfProject(project.name)
  const named = [...(project.document.get('volumes')?.entries().keys() ?? [])].map(toName)
  const all = named.length === 0 ? [] : await client.list<Volume>('/v1/volumes', { folder })
  const held = all.filter(
    ({ job, name, state }) =>
      folderOf(job) === folder &&
      named.includes(name) &&
      state !== 'left-behind' &&
      state !== 'deleted',
  )
  for (const volume of held) requireUnshared(volume, change)
  return jobs.flatMap(({ job }) =>
    ((job.volumes ?? []) as { name: string }[]).flatMap(({ name }) => {
      const [volume, ...more] = held.filter((each) => each.name === name)
      if (volume === undefined || [volume, ...more].some((each) => each.job === job.id)) return []
      if (more.length === 0 && !staying.some(({ id }) => id === volume.job))
        return [{ volume, job: String(job.id) }]
      throw new CommandFailure(
        `${volume.job} has the data of the volume ${name}, and nothing was changed`,
        [`run \`starling down\`, and \`starling volume give ${volume.id} ${job.id}\``],
      )
    }),
  )
}

/** A volume that a second container mounts is one of the engine from then on, and only a person can carry it there. */
function requireUnshared({ id, name }: Volume, { project, jobs, home }: Change): void {
  const shared = jobs
    .flatMap(({ engineVolumes }) => engineVolumes)
    .find(
      (each) =>
        each.startsWith(`${project.name}_`) && toName(each.slice(project.name.length + 1)) === name,
    )
  if (shared === undefined) return
  throw new CommandFailure(
    `the volume ${name} is shared from now on, and would begin empty, so nothing was changed. To take its data along:`,
    [
      'starling down',
      `starling volume archive ${id} ${name}.tar`,
      `docker run --rm -i -v ${shared}:/data busybox tar -xC /data < ${name}.tar    # on ${home}`,
      `starling volume delete ${id}`,
    ],
  )
}

/** The jobs that had the volumes are stopped by now, but their instances may not have ended yet. */
export async function giveVolumes(client: Client, gifts: readonly Gift[], timeoutMs?: number) {
  for (const { volume, job } of gifts) {
    await waitUntilStopped(client, volume.job, [volume.job], timeoutMs)
    await client.ask({
      method: 'POST',
      path: `${pathOf('volumes', volume.id)}/give`,
      body: { job },
    })
  }
}
