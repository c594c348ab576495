/**
 * Asks the node's policy about a container. Some of what it would reach is not in its job, and only the engine can
 * tell it: the user of its image, and what is behind the name of a volume.
 */

import type Docker from 'dockerode'
import { pushed } from '../../../../protocol/placement/fit/policy/images.ts'
import { isInside } from '../../../../protocol/placement/fit/policy/paths.ts'
import type { Wish } from '../../../../protocol/placement/fit/policy/rules.ts'
import { wishesOfDriver } from '../../../../protocol/placement/fit/policy/volume-drivers.ts'
import { wishesOfContainer } from '../../../../protocol/placement/fit/policy/wishes.ts'
import type { DockerSpec } from '../../../../protocol/records/job/docker.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { localDriver } from '../../../../protocol/records/job/volume-driver.ts'
import { realPathOf } from '../policy/guarded-paths.ts'
import type { NodePolicy } from '../policy/node-policy.ts'
import { type Lent, RuntimeFailure, type TaskStart } from '../runtime.ts'
import { resolversIn } from './bridges.ts'
import { lentPermissions } from './container.ts'
import type { EngineVolume } from './engine/answers.ts'
import { infoOf, inspect } from './engine/engine.ts'
import { folderLabel, tagLabel } from './engine/labels.ts'
import { provideVolume, requireSameDriver } from './engine/volumes.ts'
import { isNameOfFile } from './images/name.ts'
import { podLogsIn } from './log-mounts.ts'
import { resultsIn } from './result-file.ts'

/** Rejects if the container may not be made. */
export async function requirePermission(
  docker: Docker,
  policy: NodePolicy,
  { job, spec, lent }: TaskStart,
): Promise<void> {
  const { mounts, devices = [] } = spec.docker!
  const wishes = wishesOfContainer(spec.docker!)
  await policy.require(wishes)
  for (const { source } of devices) await requireNotLent(source, await lent)
  if (mounts.length === 0) return
  const named = mounts.filter(({ source }) => !source.startsWith('/'))
  const behind = await Promise.all(named.map((mount) => wishesOfVolume(docker, mount, job)))
  const { DockerRootDir } = await infoOf(docker)
  await policy.require([...wishes, ...behind.flat()], DockerRootDir ? [DockerRootDir] : [])
}

/** A volume belongs to the folder of the job that first asks for it. One that a person has made belongs to none. */
async function wishesOfVolume(
  docker: Docker,
  mount: DockerSpec['mounts'][number],
  job: string,
): Promise<Wish[]> {
  const folder = `/${folderOf(job)}`
  const volume = await provideVolume(docker, mount.source, { [folderLabel]: folder }, mount.volume)
  if (mount.volume !== undefined) requireSameDriver(mount.source, volume, mount.volume)
  return wishesBehind(volume, mount, folder)
}

export function wishesBehind(
  { Driver, Labels, Options }: EngineVolume,
  { source, readOnly }: Pick<DockerSpec['mounts'][number], 'source' | 'readOnly'>,
  folder: string,
): Wish[] {
  const isOfOthers = (Labels?.[folderLabel] ?? folder) !== folder
  const device = /\br?bind\b/.test(Options?.o ?? '') ? Options?.device : undefined
  // A job could otherwise go on with the volume of a driver that is no longer allowed, by its name alone.
  const ofJob =
    Labels?.[folderLabel] === undefined
      ? {}
      : { driver: Driver ?? localDriver, options: Options ?? {} }
  return [
    ...wishesOfDriver(ofJob, readOnly),
    ...(isOfOthers ? [{ rule: 'shared-volume', value: source } as const] : []),
    ...(device ? [{ rule: 'host-path', value: device, isReadOnly: readOnly } as const] : []),
  ]
}

/** No policy allows these, since they are lent to one task at a time. A directory stands for all devices in it. */
async function requireNotLent(source: string, lent: Lent | undefined): Promise<void> {
  const real = await realPathOf(source)
  const files = await Promise.all(
    [...(lent?.files ?? []), ...(lent?.withheld ?? [])].map(realPathOf),
  )
  if (!/^\/(dev(\/nvidia\d+)?)?$/.test(real) && !files.some((file) => isInside(real, file))) return
  const message =
    `the device ${source} could give it a device or a GPU of another task: write resources: { gpu: 1 }, or ` +
    'resources: { devices: { KIND: 1 } }'
  throw new RuntimeFailure('policy-refused', message, true)
}

/** Rejects if the container, which has not started yet, would run as a user that the policy forbids. */
export async function requireUser(docker: Docker, policy: NodePolicy, id: string): Promise<void> {
  if (policy.told['container-users'] === undefined) return
  const value = (await inspect(docker, id))?.Config.User || '0'
  await policy.require([{ rule: 'container-user', value }])
}

/**
 * What a container has that an earlier agent has made. It leaves out the mounts that agents add by themselves. If the
 * node has verified its image, `signed` is the name of that in its job.
 */
export function wishesOfFound(
  { Config, HostConfig, Mounts }: Docker.ContainerInspectInfo,
  dataDir: string,
  signed: string | undefined,
): Wish[] {
  const isOurs = (path: string) =>
    isInside(`${dataDir}/volumes`, path) ||
    isInside(resolversIn(dataDir), path) ||
    isInside(resultsIn(dataDir), path) ||
    path.startsWith('/dev/shm/starling-')
  const isOfLogs = (path: string) => isInside(podLogsIn(dataDir), path)
  const binds = Mounts.filter(
    ({ Type, Source }) => Type === 'bind' && !isOurs(Source) && !isOfLogs(Source),
  )
  const mapped: Docker.DeviceMapping[] = HostConfig.Devices ?? []
  const devices = mapped.filter((each) => each.CgroupPermissions !== lentPermissions)
  const added: string[] = HostConfig.CapAdd ?? []
  const asked = signed ?? Config.Labels?.[tagLabel] ?? Config.Image
  const image = isNameOfFile(Config.Image) ? pushed : asked
  const wishes = wishesOfContainer({
    image,
    network: HostConfig.NetworkMode === 'host' ? 'host' : 'bridge',
    user: Config.User || '0',
    mounts: binds.map(({ Source, RW }) => ({ source: Source, readOnly: !RW })),
    logMounts: Mounts.filter(({ Source }) => isOfLogs(Source)),
    devices: devices.map((each) => ({
      source: each.PathOnHost,
      readOnly: each.CgroupPermissions === 'r',
    })),
    capabilities: { add: added.map((name) => name.replace(/^CAP_/, '')) },
    privileged: HostConfig.Privileged,
    noNewPrivileges: HostConfig.SecurityOpt?.includes('no-new-privileges') ?? false,
    sysctls: HostConfig.Sysctls ?? {},
    logs: {
      driver: HostConfig.LogConfig?.Type ?? 'json-file',
      options: HostConfig.LogConfig?.Config,
    },
  })
  return signed === undefined ? [...wishes, { rule: 'unverified-image', value: image }] : wishes
}
