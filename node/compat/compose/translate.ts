/** Turns a Compose project into jobs: one for each service, in the folder of the stack. It changes nothing anywhere. */
import { misspelt } from '../../../protocol/base/nearest.ts'
import type { Conversion, ConvertedJob, Note } from '../shared/conversion.ts'
import { childrenOf, type Field, notesIn } from '../shared/field.ts'
import { requireValid, toName } from '../shared/values.ts'
import { secretsOf } from './copy-mounts.ts'
import type { WantedImage } from './image.ts'
import type { Kinds } from './lifetime.ts'
import { networkOwnersOf } from './network-owners.ts'
import { checkNetworks } from './networks.ts'
import type { Project } from './project/project.ts'
import { kindOf, type ReadService, readService } from './read-service.ts'
import { warnOfLostRoutes } from './routes.ts'
import { jobOf, type ServiceJob } from './service.ts'
import { joinedJob } from './shared-network.ts'
import type { Stack, Surroundings } from './stack.ts'
import { wantedJobs } from './start-order.ts'

export interface StackJob extends ConvertedJob {
  readonly service: string
  /** The services that are its tasks. There are several if they share a network. */
  readonly members: readonly { readonly service: string; readonly image: WantedImage }[]
  /** The values of the secrets that the service needs, by their names. */
  readonly secrets: ReadonlyMap<string, string>
  /** The absolute paths of its node that it mounts. */
  readonly hostPaths: readonly { readonly source: string; readonly create?: boolean }[]
  /** It has to run on the home node of the stack, or prefers that. */
  readonly isAtHome: boolean
  /** Where its host paths and shared volumes are, for a person. Undefined if it has none. */
  readonly whereabouts: string | undefined
  /** The paths of the project that travel with it. */
  readonly copies: readonly string[]
  /** The ports that are meant for clients outside of the stack. */
  readonly published: readonly { readonly name: string; readonly bind: string | undefined }[]
  /** The fields of `update` that the file sets. The others are defaults. */
  readonly statedUpdate: readonly string[]
  readonly hasInnerPorts: boolean
  /** The volumes that it has in the engine of its node, and that belong to the stack. */
  readonly engineVolumes: readonly string[]
}

export interface TranslatedStack extends Conversion {
  /** The jobs of the wanted services. Each comes after those that it depends on. */
  readonly jobs: readonly StackJob[]
}

export function translateStack(project: Project, around: Surroundings = {}): TranslatedStack {
  const document = project.document.copy()
  const all = document.get('services')!.entries()
  const services = new Map([...all].filter(([name]) => project.enabled.includes(name)))
  const stack: Stack = { ...around, project, document, services, owners: networkOwnersOf(services) }
  const read = [...services].map(([name, field]) => readService({ name, field, stack }))
  const othersOf = (service: ReadService) => read.filter((each) => each !== service)
  const alone = new Map(read.map((each) => [each.name, kindOf(each, othersOf(each))] as const))
  const sharing = new Set([...stack.owners].flat())
  const kinds: Kinds = new Map(
    [...alone].map(([name, kind]) => [name, sharing.has(name) ? 'service' : kind]),
  )
  const made = new Map(read.map((each) => [each, jobOf(each, othersOf(each), kinds)]))
  checkNetworks(stack)
  checkNames(read)
  const jobs = wantedJobs(stack, read).map((own) => {
    const members = own.map((service, i) => ({
      service,
      made: made.get(service)!,
      mayFinish: i > 0 && alone.get(service.name) === 'batch',
    }))
    return toStackJob(own, joinedJob(members))
  })
  return { jobs, notes: notesOfStack(document) }
}

function toStackJob(members: readonly ReadService[], made: ServiceJob): StackJob {
  const [{ name, field, stack }] = members as [ReadService]
  const notes = (): Note[] => members.flatMap((each) => notesIn(each.field))
  for (const each of members) {
    acceptExtensions(each.field)
    refuseMisspelt(each.field)
  }
  if (!notes().some(({ isRefusal }) => isRefusal)) requireValid(made.job, field)
  warnOfLostRoutes(made.job, field)
  const files = members.flatMap((each) => each.files)
  const storages = members.map((each) => each.storage)
  const copies = storages.flatMap((each) => each.copies)
  return {
    ...made,
    notes: notes(),
    service: name,
    members: members.map((each) => ({ service: each.name, image: each.image })),
    engineVolumes: storages.flatMap((each) => each.engineVolumes),
    secrets: new Map([
      ...files.flatMap(({ secret }) => (secret ? [[secret.name, secret.value] as const] : [])),
      ...copies.flatMap((each) => secretsOf(each, stack.project)),
    ]),
    copies: [...new Set(copies.map(({ source }) => source))],
    hostPaths: storages
      .flatMap(({ mounts }) => mounts)
      .filter(({ source }) => source.startsWith('/')),
  }
}

/** A service would start without one of these, and may then lose data. */
const usualFields =
  `build command configs container_name depends_on deploy entrypoint env_file environment expose
  healthcheck image networks ports profiles restart secrets volumes working_dir`.split(/\s+/)

function refuseMisspelt(service: Field): void {
  for (const [name, field] of service.entries()) {
    const meant = field.state === 'unread' ? misspelt(name, usualFields) : undefined
    if (meant !== undefined && meant !== name)
      field.refuse(`Compose has no such field. Did you mean ${meant}?`)
  }
}

/** Fields that begin with `x-` are there for anchors and for other tools. */
function acceptExtensions(field: Field): void {
  if (field.state === 'unread' && /(^|\.)x-[^.]*$/.test(field.origin.path)) field.accept()
  else childrenOf(field).forEach(acceptExtensions)
}

function notesOfStack(document: Field): Note[] {
  for (const name of ['version', 'name']) document.get(name)?.accept()
  // What no service uses has no effect in Compose, either.
  for (const name of ['volumes', 'secrets', 'configs'])
    for (const each of document.get(name)?.entries().values() ?? [])
      if (each.state === 'unread') each.accept()
  const rest = [...document.entries()].filter(([name]) => !/^(services$|x-)/.test(name))
  for (const [, field] of rest) acceptExtensions(field)
  return [...document.notes, ...rest.flatMap(([, field]) => notesIn(field))]
}

function checkNames(services: readonly ReadService[]): void {
  for (const { name, field } of services) {
    const first = services.find((other) => toName(other.name) === toName(name))!
    if (first.name !== name)
      field.remark(
        `${first.name} and ${name} would both be the job ${toName(name)}. Rename one of them.`,
        true,
      )
  }
}
