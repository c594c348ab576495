/** What a task sees besides its own files: paths of the node, volumes of its job, and secrets. */
import { idProblem } from '../../../../protocol/records/job/job-id.ts'
import type { Notes } from '../conversion.ts'

/** The secrets of a definition, by the names that its other fields use. */
export type Secrets = { [name: string]: { readonly source: string } }

export interface Mount {
  /** Where the definition has it, for the notes. */
  readonly path: string
  readonly target: string
  readonly readOnly: boolean
  /** It has one of these four. `file` is the name of one that is fetched. */
  readonly file?: string | undefined
  readonly hostPath?: string | undefined
  readonly volume?: string | undefined
  readonly secret?: string | undefined
}

export interface Mounted {
  readonly mounts: object[]
  readonly volumes: object[]
  readonly files: object[]
  /** A process finds a volume by a link in its directory. */
  readonly links: { readonly name: string; readonly at: string }[]
}

/** Where Mesos has the directory of a task within its container. */
export const sandbox = '/mnt/mesos/sandbox'

export function mountedOf(
  all: readonly Mount[],
  isContainer: boolean,
  secrets: Secrets,
  notes: Notes,
): Mounted {
  const mounted: Mounted = { mounts: [], volumes: [], files: [], links: [] }
  for (const { path, target: given, readOnly, hostPath, volume, secret, file } of all) {
    const target = isContainer && !given.startsWith('/') ? `${sandbox}/${given}` : given
    if (secret !== undefined) {
      const text = `{starling.secret.${secretNamed(secret, secrets, path, notes)}}`
      mounted.files.push({ path: target, text })
    } else if (!isContainer) {
      if (volume !== undefined && !readOnly && /^\w[\w.-]*$/.test(target))
        mounted.links.push({ name: volume, at: target })
      else notes.refuse(path, onlyLinks)
    } else if (volume !== undefined)
      mounted.volumes.push({ name: volume, target, readOnly: readOnly || undefined })
    else if (file !== undefined) continue
    else if (hostPath === undefined)
      notes.refuse(path, 'Give a path of the host, a persistent volume or a secret.')
    else
      mounted.mounts.push({
        source: hostPath,
        target,
        readOnly,
        create: hostPath[0] === '/' || undefined,
      })
  }
  return mounted
}

const onlyLinks =
  'A task without an image can have only volumes of its own that it may write to, each under a plain name in its ' +
  'directory. Give it an image, or use the path of the node itself.'

/** `name` is a key of `secrets`. Returns the name that the secret has in the cluster. */
export function secretNamed(name: string, secrets: Secrets, path: string, notes: Notes): string {
  if (!Object.hasOwn(secrets, name))
    return (
      notes.refuse(path, `The field secrets has no ${name}. Add it there, with its source.`) ?? name
    )
  const given = secrets[name]!.source.replace(/^\//, '')
  const source = idProblem(given, 'secret') ? given.toLowerCase().replaceAll('_', '-') : given
  const [at, problem] = [`secrets.${name}.source`, idProblem(source, 'secret')]
  if (problem !== undefined) notes.refuse(at, `In Starling ${problem}.`)
  else if (source !== given) notes.warn(at, `This is the secret ${source} in Starling.`)
  return source
}

/** A volume that ends with its instance has no size in Marathon. The disk of the tasks is kept free for it. */
export function ephemeralVolume(name: string) {
  return { name, size: 1, keep: 'none' }
}
