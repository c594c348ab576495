/** What the translation of a service knows of its stack and of the cluster. */
import type { ImageFacts } from '../../tasks/runtime/runtime.ts'
import type { Entries, Field } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import type { Copy, Staying } from './copy-archive.ts'
import type { Project } from './project/project.ts'

/** What somebody has found out about the cluster. `convert` has none, and leaves all of it out. */
export interface Surroundings {
  /** The key is the name of a service. */
  readonly images?: ReadonlyMap<string, KnownImage>
  /** The node that has the host paths of the stack, and the volumes that its services share. */
  readonly home?: string | undefined
  /** By absolute path: what travels with the jobs that mount it, or why it does not. */
  readonly copies?: ReadonlyMap<string, Copy | Staying>
  /** The volumes of the engine that the stack has there already. */
  readonly engineVolumes?: readonly string[]
  /** All nodes are on the loopback of one machine, so no port is open to others. */
  readonly isLoopback?: boolean
  /** The mesh is on, so networks can be enforced and only published ports are open. */
  readonly hasMesh?: boolean
  /** A node runs 0.2.0 or earlier, and cannot read later fields of jobs. */
  readonly hasOlderAgents?: boolean
  /** The secrets that the user can see, with the jobs that name them. */
  readonly secrets?: ReadonlyMap<string, readonly string[]>
  /** The user has agreed that restrictions do not hold which Starling cannot enforce. */
  readonly isUnrestricted?: boolean | undefined
  /** The jobs are for a file that somebody keeps, so `up` neither prepares them nor knows them later. */
  readonly isByHand?: boolean
}

export interface KnownImage extends ImageFacts {
  /** The SHA-256 of the file by which the cluster has it, if it comes from no registry. */
  readonly archive?: string
}

export interface Stack extends Surroundings {
  readonly project: Project
  /** The copy of the project's document that this translation reads. */
  readonly document: Field
  /** The services that the profiles allow. */
  readonly services: Entries
  /** For each service that uses the network of another one: the service whose job it is a task of. */
  readonly owners: ReadonlyMap<string, string>
}

export interface Service {
  /** The name as it is written in the file. */
  readonly name: string
  readonly field: Field
  readonly stack: Stack
}

/** The labels by which `up` and `down` know the jobs of a stack. */
export { stackLabel } from '../../../protocol/records/job/service.ts'
export const serviceLabel = 'compose.service'
/** The id of the image in `docker.archive`. As long as that stays, the image need not be sent again. */
export const imageLabel = 'compose.image'

/** Returns the label with the image id of the task at this index. */
export function imageLabelOf(task: number): string {
  return task === 0 ? imageLabel : `${imageLabel}.${task}`
}

/** Returns the service after which the job of this one is named. */
export function ownerOf({ owners }: Stack, service: string): string {
  return owners.get(service) ?? service
}

/** No folder may be called `default` or have `--` in its name. */
export function folderOfProject(name: string): string {
  const folder = toName(name).replace(/-+/g, '-')
  return folder === 'default' ? 'default-stack' : folder
}

export function jobOfService(project: Pick<Project, 'name'>, service: string): string {
  return `${folderOfProject(project.name)}/${toName(service)}`
}

/** The secrets and variables that `up` sets are in this folder, so `down` deletes nobody else's. */
export function ownFolder(project: Pick<Project, 'name'>): string {
  return `${folderOfProject(project.name)}/compose`
}

/** The field restricts access in a way that Starling cannot enforce. `what` says how, and `remedy` what to change. */
export function unenforced(
  { isUnrestricted, isByHand }: Stack,
  field: Field,
  what: string,
  remedy: string,
) {
  if (isUnrestricted) field.warn(what)
  else if (isByHand) field.refuse(what)
  else
    field.refuse(
      `${what} ${remedy}, or continue without this protection by passing --unrestricted.`,
    )
}
