/** What a task asks of its node, in the terms of the rules of a policy. */
import { remembered } from '../../../base/remembered.ts'
import { type DockerSpec, podLogsPath } from '../../../records/job/docker.ts'
import type { JobSpec } from '../../../records/job/job.ts'
import type { TaskSpec } from '../../../records/job/task.ts'
import type { VolumeDriver } from '../../../records/job/volume-driver.ts'
import { isPinned, pushed } from './images.ts'
import { agentUser, type RuleName, type Wish } from './rules.ts'
import { swappableSubPaths } from './sub-paths.ts'
import { wishesOfDriver } from './volume-drivers.ts'

/** The fields of a container that a policy looks at. A node also reads them from containers that run already. */
export type Reach = Pick<
  DockerSpec,
  'image' | 'archive' | 'network' | 'user' | 'capabilities' | 'noNewPrivileges' | 'sysctls' | 'logs'
> & {
  readonly privileged?: boolean | undefined
  readonly mounts: readonly (PathAsked & { readonly volume?: VolumeDriver | undefined })[]
  readonly devices?: readonly PathAsked[] | undefined
  readonly logMounts?: readonly unknown[] | undefined
}

interface PathAsked {
  readonly source: string
  readonly readOnly: boolean
}

export const wishesOfJob = remembered((spec: JobSpec): readonly Wish[] => [
  ...spec.tasks.flatMap(wishesOfTask),
  ...swappableSubPaths(spec.tasks).map((value): Wish => ({ rule: 'sub-path', value })),
])

export function wishesOfTask({ docker, process }: TaskSpec): Wish[] {
  return docker === undefined ? wishesOfProcess(process?.user) : wishesOfContainer(docker)
}

/** An isolated process has the user of its folder, so only a plain one can have another. */
export function canBeIsolated(user: string | undefined): boolean {
  return user === undefined || user === 'unprivileged'
}

function wishesOfProcess(user: string | undefined): Wish[] {
  return [
    { rule: canBeIsolated(user) ? 'process' : 'plain-process', value: user ?? agentUser },
    { rule: 'process-user', value: user ?? agentUser },
  ]
}

export function wishesOfContainer(docker: Reach): Wish[] {
  const image = docker.archive === undefined ? docker.image : pushed
  const isOnHost = docker.network === 'host'
  const each = (rule: RuleName, values: readonly string[]) =>
    values.map((value) => ({ rule, value }))
  const path =
    (rule: RuleName) =>
    ({ source, readOnly }: PathAsked) => ({ rule, value: source, isReadOnly: readOnly })
  const capabilities = (docker.capabilities?.add ?? []).map((value): Wish => {
    const steersMachine = isOnHost && value === 'NET_ADMIN'
    return { rule: steersMachine ? 'host-capability' : 'capability', value }
  })
  return [
    ...docker.mounts.filter(({ source }) => source.startsWith('/')).map(path('host-path')),
    ...docker.mounts.flatMap(({ volume = {}, readOnly }) => wishesOfDriver(volume, readOnly)),
    ...(docker.logMounts?.length
      ? [path('host-path')({ source: podLogsPath, readOnly: true })]
      : []),
    ...(docker.devices ?? []).map(path('device')),
    ...each('host-network', isOnHost ? [''] : []),
    ...capabilities,
    ...each('privileged', docker.privileged ? [image] : []),
    ...each('new-privileges', docker.noNewPrivileges ? [] : ['']),
    ...each('sysctl', Object.keys(docker.sysctls ?? {})),
    ...each('log-driver', [docker.logs?.driver ?? 'json-file']),
    ...each('host-path', pathsOfLogs(docker)),
    ...each('image', [image]),
    ...each('unpinned-image', isPinned(image) ? [] : [image]),
    ...each('image-key', [image]),
    // Only the node learns the user of the image.
    ...each('container-user', docker.user === undefined ? [] : [docker.user]),
  ]
}

/** The engine itself opens these sockets and files of keys, as root. */
function pathsOfLogs({ logs }: Reach): string[] {
  return Object.entries(logs?.options ?? {}).flatMap(([name, value]) => {
    const socket = /^unix\w*:(?:\/\/[^/]*)?(.*)/is.exec(value)?.[1]
    const path = socket ?? (/(cert|key|path)$/.test(name) ? value : undefined)
    if (path === undefined) return []
    // The engine reads these signs as in a URL, so the path could be any of the machine.
    return /[%?#]/.test(path) ? '/' : path.replace(/^\/?/, '/')
  })
}
