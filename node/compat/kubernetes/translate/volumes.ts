/** The volumes of a pod, and where its containers mount them. */
import { posix } from 'node:path'
import { logDirectories } from '../../../../protocol/records/job/docker.ts'
import type { FileSource } from '../../../../protocol/records/job/mount.ts'
import { expand } from '../../../../protocol/records/job/placeholder.ts'
import type { VolumeSpec } from '../../../../protocol/records/job/volume.ts'
import { tokenDirectories } from './account.ts'
import { boundPath, claimedVolume, reservedFor } from './claims.ts'
import { type DockerDraft, type Draft, unlessEmpty } from './draft.ts'
import type { Fields, Labels } from './fields.ts'
import { nameOf, type Pod, requireNewAgents, runsWithout } from './pod.ts'
import { projectedFiles } from './projections.ts'
import { amountOf, inUnits, mib } from './resources.ts'
import { fileGroupOf } from './security.ts'

/** It has one of the first three, or none if the volume is refused or waited for. `/var/log` has `own` and `logs`. */
interface PodVolume {
  readonly own?: Draft<VolumeSpec> | undefined
  readonly files?: Draft<FileSource>[]
  readonly host?: { readonly path: string; readonly create: true | undefined }
  /** The path below `/var/log` that it stands for, which is empty for all of that. */
  readonly logs?: string
  readonly readOnly?: boolean | undefined
}

/** The keys are the names by which the containers mount the volumes. */
export type PodVolumes = ReadonlyMap<string, PodVolume>

/** Kubernetes lets a volume in memory grow until its pod is killed. Here it needs a limit. */
const memoryMib = 1024

export function readVolumes(pod: Pod): PodVolumes {
  const volumes = pod.spec
    .list('volumes')
    .map((each) => [each.required('name'), readVolume(each, pod)] as const)
  const templates = pod.kind === 'StatefulSet' ? pod.owner.list('volumeClaimTemplates') : []
  const claimed = templates.map((template) => {
    const name = nameOf(template)
    template.accept('apiVersion', 'kind', 'status')
    template.child('metadata').accept('labels', 'annotations', 'namespace', 'creationTimestamp')
    return [name, { own: { name, size: sizeOfTemplate(name, template, pod) } }] as const
  })
  return new Map<string, PodVolume>([...volumes, ...claimed])
}

function sizeOfTemplate(name: string, template: Fields, pod: Pod): number {
  template.child('spec').ignore('volumeName', 'a claim from a template gets a new volume')
  return reservedFor(name, template.child('spec'), pod)
}

/** A pod may name one claim twice. */
export function volumesOfJob(volumes: PodVolumes): Draft<VolumeSpec>[] {
  const all = [...volumes.values()].flatMap(({ own }) => (own ? [[own.name, own] as const] : []))
  return [...new Map(all).values()]
}

function readVolume(volume: Fields, pod: Pod): PodVolume {
  const name = volume.required('name')
  const files = projectedFiles(volume, pod)
  if (files !== undefined) return { files }
  const [kind = 'emptyDir'] = Object.keys(volume.value).filter(
    (each) => each !== 'name' && volume.value[each] !== null,
  )
  const source = volume.child(kind)
  if (kind === 'emptyDir') return { own: emptyDirectory(name, source) }
  if (kind === 'hostPath') return logVolume(name, source, pod) ?? { host: hostPath(source) }
  if (kind === 'persistentVolumeClaim')
    return { readOnly: source.flag('readOnly'), ...claimed(source, pod) }
  if (kind === 'ephemeral') {
    const template = source.child('volumeClaimTemplate')
    template.ignore('metadata', 'an ephemeral volume has no claim object')
    return { own: { name, keep: 'none', size: sizeOfTemplate(name, template, pod) } }
  }
  volume.refuse(
    kind,
    'is not possible: use a claim, or mount it on each node and name that directory in a hostPath',
  )
  return {}
}

function claimed(source: Fields, pod: Pod): PodVolume {
  const path = boundPath(source, pod)
  if (path === undefined) return { own: claimedVolume(source, pod) }
  return path === null ? {} : { host: hostPath(path) }
}

function emptyDirectory(name: string, source: Fields): Draft<VolumeSpec> {
  const size = inUnits(amountOf(source, 'sizeLimit'), mib)
  if (source.text('medium') === 'Memory') return { name, keep: 'memory', size: size || memoryMib }
  source.forbid('medium', 'a volume is on the disk or in memory; write Memory, or remove it')
  if (size)
    source.warn('sizeLimit', 'is ignored: a volume on the disk may grow while the disk has space')
  return { name, keep: 'none', size: 0 }
}

/** The logs of pods are not in the machine's `/var/log`. A collector gets a directory that has them. */
function logVolume(name: string, source: Fields, pod: Pod): PodVolume | undefined {
  const path = posix.resolve('/', source.text('path') ?? '/')
  const [isOfLogs, logs = ''] = /^\/var\/log(?:\/(pods|containers))?$/.exec(path) ?? []
  const hasOwn = pod.around.previous?.volumes?.some((each) => each.name === name)
  if (isOfLogs === undefined || (runsWithout(pod, 'logMounts') && !hasOwn)) return undefined
  source.accept('type')
  requireNewAgents(pod, source, 'path')
  if (logs !== '') return { logs }
  source.warn(
    'path',
    "has only pods/ and containers/ in it: mount the machine's own logs by their paths",
  )
  return { logs, own: { name, keep: 'none', size: 0 } }
}

/** Returns undefined if the mount is of another part of `/var/log`, which is the machine's. */
function logMountsAt(
  path: string,
  target: string,
): NonNullable<DockerDraft['logMounts']> | undefined {
  if (path === '.')
    return logDirectories.map((source) => ({ source, target: posix.join(target, source) }))
  const source = logDirectories.find((each) => each === path)
  return source && [{ source, target }]
}

function hostPath(source: Fields): NonNullable<PodVolume['host']> {
  const type = source.text('type') ?? 'DirectoryOrCreate'
  if (type === 'FileOrCreate')
    source.warn('type', 'is treated as File: create the file on each node')
  if (type.endsWith('Device'))
    source.warn('type', 'only shows the device: the container may not open it')
  const path = source.required('path')
  if (path !== '' && !path.startsWith('/')) source.refuse('path', 'must be an absolute path')
  return { path, create: type === 'DirectoryOrCreate' || undefined }
}

/** `env` has the plain variables of the container. */
export function readMounts(
  container: Fields,
  volumes: PodVolumes,
  { pod, env }: { pod: Pod; env: Labels },
): DockerDraft {
  const found: Required<{
    [name in 'volumes' | 'directories' | 'mounts' | 'logMounts']: NonNullable<DockerDraft[name]>
  }> = { volumes: [], directories: [], mounts: [], logMounts: [] }
  container.forbid('volumeDevices', 'a volume is a directory; use volumeMounts')
  const mountPaths = container
    .list('volumeMounts')
    .map((each) => posix.resolve('/', each.required('mountPath')))
  for (const mount of container.list('volumeMounts')) {
    const volume =
      volumes.get(mount.required('name')) ??
      mount.refuse('name', 'must name a volume of the pod') ??
      {}
    const target = posix.resolve('/', mount.required('mountPath'))
    const subPath = subPathOf(mount, env)
    const readOnly = mount.flag('readOnly') || volume.readOnly || undefined
    checkMount(mount)
    const { own, files, host, logs } = volume
    if (logs !== undefined) {
      const path = posix.join(logs, subPath ?? '').replace(/\/$/, '')
      const ofLogs = logMountsAt(path, target)
      if (ofLogs === undefined) found.mounts.push({ source: `/var/log/${path}`, target, readOnly })
      // The engine has to make the two mount points in it, so it cannot be read-only.
      else if (path === '.') found.volumes.push({ name: own!.name, target })
      const isNew = ({ target: at }: { target?: string | undefined }) =>
        !mountPaths.includes(at!) || at === target
      found.logMounts.push(...(ofLogs ?? []).filter(isNew))
      continue
    }
    if (own) found.volumes.push({ name: own.name, target, subPath, readOnly })
    if (files) found.directories.push({ target, files, subPath, group: fileGroupOf(pod.spec) })
    if (host)
      found.mounts.push({
        source: posix.join(host.path, subPath ?? ''),
        target,
        readOnly,
        create: host.create,
      })
  }
  // Without this list the container would see all volumes of the job.
  const own = volumesOfJob(volumes).length > 0 ? found.volumes : undefined
  return {
    volumes: own,
    directories: unlessEmpty([...found.directories, ...tokenDirectories(container, pod)]),
    mounts: unlessEmpty(found.mounts),
    logMounts: unlessEmpty(found.logMounts),
  }
}

function checkMount(mount: Fields): void {
  mount.forbid(
    'recursiveReadOnly',
    'older engines let a container write to mounts within it; write IfPossible',
    'Disabled',
    'IfPossible',
  )
  mount.ignore(
    'mountPropagation',
    'the container sees what was mounted when it started, and nobody sees its mounts',
    'None',
  )
}

function subPathOf(mount: Fields, env: Labels): string | undefined {
  const expression = mount.text('subPathExpr')
  const field = expression === undefined ? 'subPath' : 'subPathExpr'
  const path =
    expression === undefined
      ? mount.text('subPath')
      : expand(expression, (name) => (Object.hasOwn(env, name) ? env[name] : undefined))
  if (path === undefined || path === '.') return undefined
  if (path.startsWith('/') || path.split('/').includes('..'))
    return mount.refuse(field, 'must be a path within the volume')
  if (expression === undefined || !/\$\(|\{starling\./.test(path)) return path
  return mount.refuse(
    field,
    'can name only variables that are the same in all pods; write a subPath',
  )
}
