/**
 * What a service mounts. A named volume that one container uses becomes a volume of its job, which Starling can move
 * and copy. One that several use is a volume of the Docker engine on one node, and keeps them there, as a host path
 * does.
 */
import { posix } from 'node:path'
import type { VolumeDriver } from '../../../protocol/records/job/volume-driver.ts'
import type { Field } from '../shared/field.ts'
import { mibOf, pruned, toMib, toName } from '../shared/values.ts'
import type { MountedCopy } from './copy-mounts.ts'
import { readVolume } from './declared-volume.ts'
import { pathIn } from './project/documents.ts'
import type { Project } from './project/project.ts'
import { type Service, type Stack, unenforced } from './stack.ts'

/** A Compose file names no size. So much is kept free for a volume, which may grow as long as its disk has room. */
const volumeMib = 1024
/** Docker lets a tmpfs take half of the machine's memory. It takes only what is written to it. */
const tmpfsMib = 1024
/** Every machine has these, so they keep a service nowhere. */
const everywhere = ['/etc/localtime', '/etc/timezone']

interface Mount {
  readonly field: Field
  readonly type: 'bind' | 'volume' | 'tmpfs'
  /** It is empty for a volume without a name. */
  readonly source: string
  readonly target: string
  readonly readOnly?: boolean | undefined
  /** Whether a host path is made if it is missing. */
  readonly create?: boolean | undefined
  readonly subPath?: string | undefined
  /** A new volume does not get the files of the image. */
  readonly isLeftEmpty?: boolean | undefined
  readonly size?: number | undefined
  readonly noExec?: boolean
}

export interface Storage {
  /** The volumes that belong to the job. */
  readonly volumes: { name: string; size: number }[]
  /** These three are fields of `docker`. */
  readonly seen: object[]
  readonly mounts: { source: string; target: string; create?: boolean; volume?: VolumeDriver }[]
  readonly tmpfs: object[]
  /** The paths of the project that travel with the job. */
  readonly copies: MountedCopy[]
  /** What is only on one node, each with the field that names it. */
  readonly local: { field: Field; what: string }[]
  /** The volumes of the engine that belong to the stack. */
  readonly engineVolumes: string[]
}

export function storageOf(service: Service, isReplicated: boolean): Storage {
  const storage: Storage = {
    volumes: [],
    seen: [],
    mounts: [],
    tmpfs: [],
    copies: [],
    local: [],
    engineVolumes: [],
  }
  service.field
    .get('volumes_from')
    ?.refuse('Starling does not take over the volumes of another service. List them in `volumes`.')
  const inMemory =
    service.field
      .get('tmpfs')
      ?.items()
      .map((each) => readTmpfs(service.stack, each)) ?? []
  const written = [...mountsOf(service.field), ...inMemory]
  // Two tasks of a job may have an anonymous volume at the same path.
  const prefix = service.stack.owners.has(service.name) ? `${service.name}-` : ''
  for (const mount of [...written, ...ofImage(service, written)]) {
    const { type, source, target, size = tmpfsMib, noExec } = mount
    if (type === 'tmpfs') storage.tmpfs.push({ target, size, ...(noExec && { noExec }) })
    else if (type === 'bind') addBind(storage, mount, service.stack)
    else if (source === '') addOwnVolume(storage, mount, toName(`${prefix}at${target}`))
    else addNamedVolume(storage, mount, service, isReplicated)
  }
  return storage
}

/** Compose keeps what is in a VOLUME of the image when it replaces the container, as databases count on. */
function ofImage({ name, field, stack }: Service, written: readonly Mount[]): Mount[] {
  const plain = (path: string) => posix.resolve('/', path)
  const targets = stack.images?.get(name)?.volumes.map(plain) ?? []
  return targets
    .filter((target) => !written.some((each) => plain(each.target) === target))
    .map((target) => ({ field, type: 'volume', source: '', target }))
}

function mountsOf(service: Field): Mount[] {
  const items = service.get('volumes')?.items() ?? []
  return items.flatMap((item) => (item.isMap ? longForm(item) : shortForm(item)) ?? [])
}

/** `[SOURCE:]TARGET[:OPTIONS]` */
function shortForm(field: Field): Mount | undefined {
  const parts = field.text()?.split(':') ?? []
  const [source = '', target = '', options = ''] = parts.length === 1 ? ['', ...parts] : parts
  if (parts.length > 3 || !target.startsWith('/') || (parts.length > 1 && source === ''))
    return field.refuse('This must be SOURCE:/TARGET, optionally followed by :ro.')
  // The last three tune Docker Desktop, and mean nothing on Linux.
  const known = ['', 'ro', 'rw', 'rprivate', 'cached', 'delegated', 'consistent']
  for (const option of options.split(',').filter((each) => !known.includes(each)))
    field.remark(`The option ${option} is left out.`)
  const isPath = /^[./~]/.test(source)
  const mount = { field, target, readOnly: options.split(',').includes('ro') }
  if (isPath) return { ...mount, type: 'bind', source: pathIn(field, source), create: true }
  return { ...mount, type: 'volume', source }
}

function longForm(field: Field): Mount | undefined {
  const type = field.get('type')?.oneOf('bind', 'volume', 'tmpfs')
  const [source = '', target] = [field.get('source')?.text(), field.get('target')?.text()]
  if (type === undefined || target === undefined)
    return field.refuse('A mount needs a `target`, and bind, volume or tmpfs as its `type`.')
  field.get('consistency')?.accept()
  return {
    ...{ field, type, target, source: type === 'bind' ? pathIn(field, source) : source },
    readOnly: field.get('read_only')?.flag(),
    create: field.get('bind', 'create_host_path')?.flag(),
    subPath: field.get('volume', 'subpath')?.text(),
    isLeftEmpty: field.get('volume', 'nocopy')?.flag(),
    size: mibOf(field.get('tmpfs', 'size')),
  }
}

/** `TARGET[:OPTIONS]` */
function readTmpfs(stack: Stack, field: Field): Mount {
  const [target = '', options = ''] = field.text()?.split(':') ?? []
  const size = toMib(/(?:^|,)size=([^,]*)/.exec(options)?.[1] ?? '')
  for (const option of options.split(','))
    if (option === 'ro')
      unenforced(
        stack,
        field,
        `A tmpfs cannot be mounted with ${option} here.`,
        'Leave out that option',
      )
    else if (!/^(size=.*|rw|exec|noexec|nosuid|nodev|)$/.test(option))
      field.remark(`The option ${option} is left out.`)
  return {
    field,
    type: 'tmpfs',
    source: '',
    target,
    size,
    noExec: options.split(',').includes('noexec'),
  }
}

function addBind(storage: Storage, mount: Mount, { copies }: Stack): void {
  const { field, source, target, readOnly } = mount
  const copy = readOnly ? copies?.get(source) : undefined
  if (copy === undefined || 'staysBecause' in copy) {
    if (copy) field.remark(`This path does not travel with the job, because ${copy.staysBecause}.`)
    addHostPath(storage, mount)
    return
  }
  if (copy.hasRepository) field.remark('The copy that travels with the job has no .git.')
  storage.copies.push({ source, target, copy })
}

export interface HostPath {
  readonly source: string
  readonly readOnly: boolean
}

/** Returns the host paths of all services, also of other profiles, with those that are behind a named volume. */
export function hostPathsOf({ document }: Project): (HostPath & { readonly service: string })[] {
  const whole = document.copy()
  return [...whole.get('services')!.entries()].flatMap(([service, field]) =>
    mountsOf(field).flatMap(({ type, source, readOnly = false }) => {
      if (type === 'bind') return [{ service, source, readOnly }]
      const declared = whole.get('volumes')?.entries().get(source)
      const bind = declared && readVolume(declared).bind
      // Others may write to a volume, so it never becomes a copy.
      return bind ? [{ service, source: bind.source, readOnly: false }] : []
    }),
  )
}

function addHostPath(storage: Storage, { field, source, target, readOnly, create }: Mount): void {
  const isShared = everywhere.includes(source)
  const options = { ...(readOnly && { readOnly }), ...(create && !isShared && { create }) }
  storage.mounts.push({ source, target, ...options })
  if (!isShared) storage.local.push({ field, what: source })
}

function addOwnVolume(
  storage: Storage,
  { target, readOnly, subPath, isLeftEmpty }: Mount,
  name: string,
): void {
  if (!storage.volumes.some((each) => each.name === name))
    storage.volumes.push({ name, size: volumeMib })
  storage.seen.push(
    pruned({ name, target, subPath, readOnly: readOnly || undefined, fromImage: !isLeftEmpty }),
  )
}

function addNamedVolume(storage: Storage, mount: Mount, service: Service, isReplicated: boolean) {
  const { field, source, target, readOnly, subPath } = mount
  const { stack } = service
  const declared = stack.document.get('volumes')?.entries().get(source)
  if (declared === undefined)
    return field.refuse(`The file has no volume ${source}. Add it to the volumes at the top.`)
  const { givenName, isExternal, bind, volume } = readVolume(declared)
  if (bind !== undefined)
    return addHostPath(storage, {
      ...mount,
      source: posix.resolve(bind.source, posix.join('.', subPath ?? '')),
      readOnly: readOnly || bind.isReadOnly,
    })
  const name = givenName ?? (isExternal ? source : `${stack.project.name}_${source}`)
  const isShared = isReplicated || isUsedByOthers(stack, service.name, source)
  // A volume stays in the engine once it is there, also if only one service is left that uses it.
  if (!isShared && !isExternal && !givenName && !volume && !stack.engineVolumes?.includes(name))
    return addOwnVolume(storage, mount, toName(source))
  if (mount.isLeftEmpty) field.remark("A new volume still gets the image's files.")
  if (subPath !== undefined)
    field.refuse(
      'A volume that is shared, external or of a driver can only be mounted as a whole. Leave out `subpath`.',
    )
  storage.mounts.push({
    source: name,
    target,
    ...(readOnly && { readOnly }),
    ...(volume && { volume }),
  })
  storage.local.push({ field, what: `the Docker volume ${name}` })
  if (!isExternal) storage.engineVolumes.push(name)
}

/** Services of other profiles count, too. Otherwise the data would be elsewhere once they run. */
function isUsedByOthers({ project }: Stack, service: string, volume: string): boolean {
  return [...project.document.get('services')!.entries()].some(([name, other]) => {
    const mounts = name === service ? [] : mountsOf(other.copy())
    return mounts.some(({ type, source }) => type === 'volume' && source === volume)
  })
}
