/** The engine's own volumes: to make or delete one, and to let the engine fill an empty directory as it fills them. */
import { hash } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import type Docker from 'dockerode'
import {
  localDriver,
  localOptions,
  type VolumeDriver,
} from '../../../../../protocol/records/job/volume-driver.ts'
import { RuntimeFailure, type VolumeMount } from '../../runtime.ts'
import { type EngineVolume, readVolume } from './answers.ts'
import { ask, infoOf, isRunningState, listOurs, removeContainer } from './engine.ts'
import { ignoreStatus, statusOf } from './failure.ts'

/** 10 GB at 20 MB/s. */
const filesTimeoutMs = 10 * 60_000
/** The engine's own rule. The name becomes a part of the path of a request. */
const volumeName = /^[A-Za-z0-9][\w.-]+$/

function requireName(name: string): void {
  if (!volumeName.test(name))
    throw new RuntimeFailure('name-refused', `${name} is not a valid volume name`, true)
}

/** Resolves with the volume of this name. It is made with these labels and this driver if it is missing. */
export async function provideVolume(
  docker: Docker,
  Name: string,
  Labels: { readonly [label: string]: string },
  { driver: Driver, options: DriverOpts }: VolumeDriver = {},
): Promise<EngineVolume> {
  requireName(Name)
  const look = () => docker.getVolume(Name).inspect()
  const make = async (error: unknown) => {
    if (statusOf(error) !== 404) throw error
    await docker.createVolume({ Name, Labels, Driver, DriverOpts })
    // Another task may have made it meanwhile, and then it has the labels of that one.
    return await look()
  }
  return readVolume(await ask('create-failed', look().catch(make)))
}

/** The engine would mount a volume as it was first made, whatever is asked for later. */
export function requireSameDriver(name: string, found: EngineVolume, wanted: VolumeDriver): void {
  const describe = (driver: string, options: object): string => {
    // An engine may add options of its own to a local volume.
    const pairs = Object.entries(options).filter(
      ([key]) => driver !== localDriver || localOptions.includes(key),
    )
    return JSON.stringify([driver.replace(/:latest$/, ''), pairs.sort()])
  }
  const has = describe(found.Driver ?? localDriver, found.Options ?? {})
  if (has === describe(wanted.driver ?? localDriver, wanted.options ?? {})) return
  // The options may have a password, so the message shows none.
  const message =
    `the Docker volume ${name} exists with another driver or other options: ` +
    'choose another name, or remove it with `docker volume rm` on its node'
  throw new RuntimeFailure('create-failed', message, true)
}

/**
 * The engine keeps a volume for stopped containers, too, so those of this node go first. A missing one is no failure.
 */
export async function removeVolume(docker: Docker, node: string, name: string): Promise<void> {
  requireName(name)
  for (const { Id, State, Mounts } of await listOurs(docker, node))
    if (!isRunningState(State) && Mounts.some(({ Name }) => Name === name))
      await removeContainer(docker, Id)
  const removed = docker.getVolume(name).remove().catch(ignoreStatus(404))
  await ask('remove-failed', removed, filesTimeoutMs)
}

/**
 * Gives each empty directory the files, the owner and the mode that the image has at its target. The engine does that
 * for its own volumes when it makes a container. So one is made for a moment, whose volumes are these directories. The
 * task itself gets plain mounts, since the engine must never be asked to remove a volume that has the task's data.
 */
export async function fillFromImage(
  docker: Docker,
  { name, image }: { readonly name: string; readonly image: string },
  mounts: readonly VolumeMount[],
): Promise<void> {
  const Mounts: Docker.MountSettings[] = []
  for (const { source, target } of mounts) {
    const isEmpty = (await readdir(source).catch(() => undefined))?.length === 0
    const DriverConfig = { Name: 'local', Options: { type: 'none', o: 'bind', device: source } }
    const VolumeOptions = { NoCopy: false, Labels: {}, DriverConfig }
    if (isEmpty) Mounts.push({ Type: 'volume', Source: '', Target: target, VolumeOptions })
  }
  if (Mounts.length === 0) return
  // No image can have such a program.
  const options = { name, Image: image, Entrypoint: ['/dev/null/never-started'] }
  // An agent may have ended before it had removed the last one.
  await removeContainer(docker, name)
  if ((await infoOf(docker)).BuildahVersion) {
    for (const mount of Mounts) await fillWithPodman(docker, options, mount)
    return
  }
  await ask(
    'create-failed',
    docker.createContainer({ ...options, HostConfig: { Mounts } }),
    filesTimeoutMs,
  )
  await removeContainer(docker, name)
}

/** Podman takes a directory only for a named volume, and copies only at a start, which may then fail. */
async function fillWithPodman(
  docker: Docker,
  options: Docker.ContainerCreateOptions & { name: string },
  { Target, VolumeOptions }: Docker.MountSettings,
): Promise<void> {
  const DriverOpts = VolumeOptions!.DriverConfig!.Options
  const Name = `starling-fill-${hash('sha256', `${options.name} ${DriverOpts.device}`)}`
  const Mounts: Docker.MountSettings[] = [{ Type: 'volume', Source: Name, Target }]
  await ask('create-failed', docker.createVolume({ Name, DriverOpts }))
  try {
    const made = await ask(
      'create-failed',
      docker.createContainer({ ...options, HostConfig: { Mounts, NetworkMode: 'none' } }),
    )
    const tried = made.start().catch((error) => {
      if (statusOf(error) === undefined) throw error
    })
    await ask('create-failed', tried, filesTimeoutMs)
  } finally {
    await removeContainer(docker, options.name)
    await ask('remove-failed', docker.getVolume(Name).remove())
  }
}
