/**
 * In Compose a named volume belongs to the stack, and here it belongs to a job. So its data has to follow when another
 * service mounts it. No service may begin with an empty volume while the stack has one of that name.
 */

import { folderOf } from '../../../protocol/records/job/job-id.ts'
import type { Job } from '../../api/jobs.ts'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { Project } from '../../compat/compose/project/project.ts'
import { folderOfProject } from '../../compat/compose/stack.ts'
import type { StackJob } from '../../compat/compose/translate.ts'
import { toName } from '../../compat/shared/values.ts'
import { connectDocker } from '../../tasks/runtime/docker/engine/engine.ts'
import { engineHost, whyUnsupported } from '../../tasks/runtime/docker/engine/host.ts'
import { pathOf } from '../names.ts'
import { isCurrent } from '../volume-names.ts'
import { waitUntilStopped } from '../wait.ts'
import { mountsOf } from './running.ts'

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

function declaredIn({ document }: Project): string[] {
  return [...(document.get('volumes')?.entries().keys() ?? [])]
}

/** Returns the volumes of jobs that stand for named volumes of the stack. */
export async function heldVolumes(client: Client, project: Project): Promise<Volume[]> {
  const [folder, named] = [folderOfProject(project.name), declaredIn(project).map(toName)]
  const all = named.length === 0 ? [] : await client.list<Volume>('/v1/volumes', { folder })
  return all.filter(
    (each) => folderOf(each.job) === folder && named.includes(each.name) && isCurrent(each),
  )
}

/**
 * Returns the volumes that Docker Compose has made for this project in the engine of this machine. The stack goes on
 * with them, unless it has data of its own already. Throws a CommandFailure while a container of Compose uses one.
 */
export async function leftByCompose(project: Project, held: readonly Volume[]): Promise<string[]> {
  if (whyUnsupported(engineHost()) !== undefined) return []
  const docker = connectDocker({ host: engineHost() })
  const label = [`com.docker.compose.project=${project.name}`]
  const wanted = declaredIn(project)
    .filter((name) => !held.some((each) => each.name === toName(name)))
    .map((name) => `${project.name}_${name}`)
  // It is no failure if this machine has no engine.
  const listed =
    wanted.length === 0
      ? undefined
      : await docker.listVolumes({ filters: { label } }).catch(() => undefined)
  const volume = (listed?.Volumes ?? [])
    .map(({ Name }) => Name)
    .filter((name) => wanted.includes(name))
  if (volume.length === 0) return []
  if ((await docker.listContainers({ filters: { label, volume } })).length === 0) return volume
  throw new CommandFailure(
    `containers of Docker Compose use the volumes of ${project.name}, so nothing was changed`,
    ['run `docker compose down` first, and the stack keeps their data'],
  )
}

/** Returns the volumes that go to other jobs. Throws a CommandFailure where the data cannot follow. */
export function planGifts(held: readonly Volume[], change: Change): Gift[] {
  const { jobs, staying } = change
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
  const hasDriver = jobs
    .flatMap(({ job }) => mountsOf(job))
    .some(({ source, volume }) => source === shared && volume !== undefined)
  // Otherwise `docker run` would create a plain volume. The options may have a password, so they are not shown.
  const create = `docker volume create --driver … --opt … ${shared}    # on ${home}, as in the Compose file`
  const change = hasDriver ? 'has a driver' : 'is shared'
  throw new CommandFailure(
    `the volume ${name} ${change} from now on, and would begin empty, so nothing was changed. To keep its data:`,
    [
      'starling down',
      `starling volume archive ${id} ${name}.tar`,
      ...(hasDriver ? [create] : []),
      `docker run --rm -i -v ${shared}:/data busybox tar -xC /data < ${name}.tar    # on ${home}`,
      `starling volume delete ${id}`,
    ],
  )
}

/** The jobs that had the volumes are stopped by now, but their instances may not have ended yet. */
export async function giveVolumes(client: Client, gifts: readonly Gift[], timeoutMs?: number) {
  for (const { volume, job } of gifts) {
    await waitUntilStopped(client, volume.job, [volume.job], timeoutMs)
    await client.post(`${pathOf('volumes', volume.id)}/give`, { job })
  }
}
