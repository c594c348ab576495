/** The engine's own volumes: to make or delete one, and to let the engine fill an empty directory as it fills them. */
import { readdir } from 'node:fs/promises'
import type Docker from 'dockerode'
import { RuntimeFailure, type VolumeMount } from '../../runtime.ts'
import { type EngineVolume, readVolume } from './answers.ts'
import { ask, isRunningState, listOurs, removeContainer } from './engine.ts'
import { statusOf } from './failure.ts'

/** 10 GB at 20 MB/s. */
const filesTimeoutMs = 10 * 60_000
/** The engine's own rule. The name becomes a part of the path of a request. */
const volumeName = /^[A-Za-z0-9][\w.-]+$/

function requireName(name: string): void {
  if (!volumeName.test(name))
    throw new RuntimeFailure('name-refused', `${name} is not a valid volume name`, true)
}

/** Resolves with the volume of this name. It is made with these labels if it is missing. */
export async function provideVolume(
  docker: Docker,
  Name: string,
  Labels: { readonly [label: string]: string },
): Promise<EngineVolume> {
  requireName(Name)
  const look = () => docker.getVolume(Name).inspect()
  const make = async (error: unknown) => {
    if (statusOf(error) !== 404) throw error
    await docker.createVolume({ Name, Labels })
    // Another task may have made it meanwhile, and then it has the labels of that one.
    return await look()
  }
  return readVolume(await ask('create-failed', look().catch(make)))
}

/**
 * The engine keeps a volume for stopped containers, too, so those of this node go first. A missing one is no failure.
 */
export async function removeVolume(docker: Docker, node: string, name: string): Promise<void> {
  requireName(name)
  for (const { Id, State, Mounts } of await listOurs(docker, node))
    if (!isRunningState(State) && Mounts.some(({ Name }) => Name === name))
      await removeContainer(docker, Id)
  const removed = docker
    .getVolume(name)
    .remove()
    .catch((error) => {
      if (statusOf(error) !== 404) throw error
    })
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
  const options = { name, Image: image, Entrypoint: ['never-started'], HostConfig: { Mounts } }
  // An agent may have ended before it had removed the last one.
  await removeContainer(docker, name)
  await ask('create-failed', docker.createContainer(options), filesTimeoutMs)
  await removeContainer(docker, name)
}
