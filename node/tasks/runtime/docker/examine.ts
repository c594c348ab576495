/** What the engine and the kernel know of a running container, and of the engine's default bridge. */

import { readFile } from 'node:fs/promises'
import type Docker from 'dockerode'
import { Cgroup } from '../cgroup.ts'
import { hasSlice, sliceName } from '../limits/slice.ts'
import type { EngineBridge, TaskFacts } from '../runtime.ts'
import { variablesOf } from '../secret-variables.ts'
import type { EngineInfo } from './engine/answers.ts'
import { ask, infoOf, inspect, isLocal } from './engine/engine.ts'
import { ignoreStatus } from './engine/failure.ts'
import { boundLabel } from './engine/labels.ts'
import { type HidingVolume, hidingVolumes, targetsInUse } from './image-volumes.ts'
import type { KnownContainer } from './known-containers.ts'
import { groupsIn, groupsOf } from './usage.ts'

interface Lasting extends Omit<TaskFacts, 'isPaused' | 'hiddenPaths'> {
  readonly hiding: readonly HidingVolume[]
}

/** These stay as they are while a container runs, so the engine is asked once for each start. */
const lasting = new WeakMap<KnownContainer, Lasting>()

export async function examineContainer(
  docker: Docker,
  known: KnownContainer,
): Promise<TaskFacts | undefined> {
  const facts = lasting.get(known) ?? (await readLasting(docker, known))
  if (facts === undefined) return undefined
  lasting.set(known, facts)
  const isPaused = facts.cgroup.isFrozen() ?? (await inspect(docker, known.id))?.State.Paused
  const { hiding, ...rest } = facts
  return { ...rest, isPaused: isPaused === true, hiddenPaths: await targetsInUse(hiding) }
}

async function readLasting(docker: Docker, known: KnownContainer): Promise<Lasting | undefined> {
  const found = await inspect(docker, known.id)
  if (!found?.State.Running) return undefined
  const [mode, holder] = (found.HostConfig.NetworkMode ?? '').split(':')
  const publisher = mode === 'container' ? await inspect(docker, holder!) : found
  const { HOST, STARLING_ADVERTISED } = variablesOf(found.Config.Env ?? [])
  return {
    pid: known.process?.pid,
    cgroup: new Cgroup([...groupsOf(found.State.Pid, found.Id), ...(await freezerOf(found))]),
    env: { HOST, STARLING_ADVERTISED },
    publishedAt: publisher === undefined ? [] : publishedAt(publisher),
    hiding: hidingVolumes(found.Mounts, known.ref.allocation),
  }
}

/** In version 1 of control groups, the engine pauses a container in a hierarchy that limits nothing. */
async function freezerOf({ Id, State }: Docker.ContainerInspectInfo): Promise<string[]> {
  const groups = await readFile(`/proc/${State.Pid}/cgroup`, 'latin1').catch(() => '')
  return groupsIn(groups, Id, [
    { path: '/sys/fs/cgroup/freezer', version: 1, controllers: ['freezer'] },
  ])
}

/** The addresses of the machine at which the container publishes ports, except those that its job names. */
export function publishedAt({ HostConfig, Config }: Docker.ContainerInspectInfo): string[] {
  const bindings: { [port: string]: { HostIp: string; HostPort: string }[] | null } =
    HostConfig.PortBindings ?? {}
  const bound = Config.Labels?.[boundLabel]?.split(',') ?? []
  const all = Object.values(bindings).flatMap((each) => each ?? [])
  return [
    ...new Set(all.flatMap(({ HostIp, HostPort }) => (bound.includes(HostPort) ? [] : HostIp))),
  ]
}

/** Undefined if the engine has no bridge, or runs on another machine. */
export async function bridgeOf(docker: Docker): Promise<EngineBridge | undefined> {
  if (!isLocal(docker)) return undefined
  const asked = docker.getNetwork('bridge').inspect().catch(ignoreStatus(404))
  const options: { [name: string]: string | undefined } =
    (await ask('inspect-failed', asked))?.Options ?? {}
  const name = options['com.docker.network.bridge.name']
  // An engine with `--iptables=false` switches masquerading off.
  const hasRules = options['com.docker.network.bridge.enable_ip_masquerade'] === 'true'
  return name === undefined ? undefined : { name, hasRules }
}

/** The slice for new containers. Only an engine that asks this machine's systemd for control groups can use it. */
export async function sliceFor(docker: Docker, known?: EngineInfo): Promise<string | undefined> {
  if (!hasSlice() || !isLocal(docker)) return undefined
  const { CgroupDriver, SecurityOptions } = known ?? (await infoOf(docker))
  const canUse = CgroupDriver === 'systemd' && !SecurityOptions?.includes('name=rootless')
  return canUse ? sliceName : undefined
}

/** Whether the container was made with the addresses that its node has now. It keeps those for good. */
export function hasAddresses(
  found: Docker.ContainerInspectInfo,
  hostIp: string,
  env: TaskFacts['env'] = {},
): boolean {
  const had = variablesOf(found.Config.Env ?? [])
  const isSame = (name: keyof TaskFacts['env']): boolean =>
    had[name] === undefined || env[name] === undefined || had[name] === env[name]
  return (
    isSame('HOST') &&
    isSame('STARLING_ADVERTISED') &&
    publishedAt(found).every((each) => each === hostIp)
  )
}
