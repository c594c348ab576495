/** What an image says of itself. */

import type Docker from 'dockerode'
import type { ImageFacts } from '../../runtime.ts'
import { connectDocker, inspectImage } from '../engine/engine.ts'
import { whyUnsupported } from '../engine/host.ts'
import { isInRegistry, originOf } from './digests.ts'
import { storedLogin } from './login.ts'
import { withTag } from './name.ts'

/** Resolves with undefined if the engine does not have the image. */
export async function factsOf(docker: Docker, name: string): Promise<ImageFacts | undefined> {
  const found = await inspectImage(docker, withTag(name))
  return found && factsIn(found)
}

export function factsIn(found: Docker.ImageInspectInfo): ImageFacts {
  const { ExposedPorts, Volumes, Entrypoint, Cmd, Env, Healthcheck } = (found.Config ??
    {}) as Partial<Docker.ContainerInspectInfo['Config']>
  return {
    id: found.Id,
    ports: Object.keys(ExposedPorts ?? {}).sort(),
    volumes: Object.keys(Volumes ?? {}).sort(),
    command: [Entrypoint ?? [], Cmd ?? []].flat(),
    env: Object.fromEntries((Env ?? []).map((each) => each.split(/=(.*)/s, 2))),
    hasHealthcheck: (Healthcheck?.Test?.[0] ?? 'NONE') !== 'NONE',
    isFromRegistry: (found.RepoDigests ?? []).length > 0,
  }
}

/** Asks the engine that `host` names, as DOCKER_HOST does. It is no failure if there is none. */
export async function lookAtLocalImage(
  name: string,
  host: string,
): Promise<ImageFacts | undefined> {
  if (whyUnsupported(host) !== undefined) return undefined
  return await factsOf(connectDocker({ host }), name).catch(() => undefined)
}

/** Whether a pull would give other nodes the image that this engine has. In doubt it would not. */
export async function canBePulled(name: string, host: string): Promise<boolean> {
  const docker = connectDocker({ host })
  const found = await inspectImage(docker, withTag(name))
  const origin = found && originOf(found, name)
  if (origin !== 'unknown') return origin === 'registry'
  return (await isInRegistry(docker, found!, name, await storedLogin(docker, name))) === true
}
