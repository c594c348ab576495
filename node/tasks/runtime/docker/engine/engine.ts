/** The requests that we send to the engine. Each has a time limit, and fails with a RuntimeFailure. */

import type { Agent } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import Docker from 'dockerode'
import { http } from '../../../../base/http.ts'
import { describeExit, killedCode } from '../../exit.ts'
import { bytesPerMib, RuntimeFailure, type TaskExit } from '../../runtime.ts'
import {
  type EngineImage,
  type EngineInfo,
  readContainer,
  readContainers,
  readExec,
  readImage,
  readInfo,
} from './answers.ts'
import { engineFailure, ignoreStatus, withinTime } from './failure.ts'
import { usualSocket, whyUnsupported } from './host.ts'
import { labelFilter } from './labels.ts'

/** A busy engine takes seconds to start a container. One that takes this long will not answer any more. */
const answerTimeoutMs = 60_000
/** Time for the engine to kill a container that did not end within its grace. */
const stopMarginMs = 30_000
const pingTimeoutMs = 2000

/**
 * A name becomes a part of the path of a request. The engine redirects a path that is not plain, and its client then
 * follows to some host of the network and throws where nobody can catch it.
 */
export const imageName = /^(?!.*\.\.)\w[\w.:@-]*(\/\w[\w.:@-]*)*$/

type Request = Parameters<Docker['modem']['dial']>[0]

export interface EngineAddress {
  /** @default '/var/run/docker.sock', unless there is a host */
  readonly socketPath?: string | undefined
  /** As in DOCKER_HOST: `unix:///…` or `tcp://host:port`. */
  readonly host?: string | undefined
}

/**
 * For each request the client formats its options for a debug log, even when that log is off, and the HTTP agent is
 * one of them. An ordinary agent is printed with all its open sockets, which took 40 % of a core while ten
 * containers were starting. This one is printed as its name.
 */
function terseAgent(): Agent {
  class TerseAgent extends http.Agent {
    [Symbol.for('nodejs.util.inspect.custom')](): string {
      return 'TerseAgent'
    }
  }
  return new TerseAgent({ keepAlive: false })
}

/**
 * Each request has a connection of its own. A kept one that a restarted engine has closed would fail only when it
 * is used, and then nobody knows whether the request was carried out.
 */
export function connectDocker(address: EngineAddress): Docker {
  // The client's types do not know that it takes an agent.
  const own: Docker.DockerOptions & { agent: Agent } = { agent: terseAgent() }
  return new Docker({ protocol: 'http', ...placeOf(address), ...own })
}

/** These are options of an HTTP request. */
export function placeOf({ host, socketPath = usualSocket }: EngineAddress) {
  if (host === undefined) return { socketPath }
  const why = whyUnsupported(host)
  if (why !== undefined) throw new RuntimeFailure('host-refused', why, true)
  if (host.startsWith('unix://')) return { socketPath: host.slice('unix://'.length) }
  const { hostname, port } = new URL(host.replace(/^tcp:/, 'http:'))
  return { host: hostname, port: Number(port || 2375) }
}

/** Whether the engine runs on this machine. */
export function isLocal(docker: Docker): boolean {
  return (docker.modem as { socketPath?: string }).socketPath !== undefined
}

/** Waits for an answer. When the engine refuses the request, the failure has the code `refusal`. */
export async function ask<T>(
  refusal: string,
  answer: Promise<T>,
  timeoutMs = answerTimeoutMs,
): Promise<T> {
  try {
    return await withinTime(answer, timeoutMs)
  } catch (error) {
    throw engineFailure(error, refusal)
  }
}

/** Sends a request for which the client has no fitting method. */
export function dial<T>({ modem }: Docker, refusal: string, request: Request): Promise<T> {
  return ask(refusal, promisify(modem.dial).call(modem, request) as Promise<T>)
}

/** Pings the engine. Resolves with the reason, for a person, when it does not answer. */
export async function whyNoAnswer(docker: Docker): Promise<RuntimeFailure | undefined> {
  return await withinTime(docker.ping(), pingTimeoutMs).then(
    () => undefined,
    (error) => engineFailure(error, 'ping-failed'),
  )
}

export async function infoOf(docker: Docker): Promise<EngineInfo> {
  return readInfo(await ask('info-failed', docker.info()))
}

export async function inspectExec(exec: Docker.Exec) {
  return readExec(await ask('exec-failed', exec.inspect()))
}

/** Undefined when there is no such container. */
export async function inspect(
  docker: Docker,
  idOrName: string,
): Promise<Docker.ContainerInspectInfo | undefined> {
  const answer = docker.getContainer(idOrName).inspect()
  return await ask('inspect-failed', answer.then(readContainer, ignoreStatus(404)))
}

export async function inspectExisting(docker: Docker, id: string) {
  const found = await inspect(docker, id)
  if (found !== undefined) return found
  throw new RuntimeFailure('not-running', 'the container was removed', true)
}

/** Undefined when there is no such image. */
export async function inspectImage(
  docker: Docker,
  idOrName: string,
): Promise<EngineImage | undefined> {
  if (!imageName.test(idOrName)) return undefined
  return await ask(
    'inspect-failed',
    docker.getImage(idOrName).inspect().then(readImage, ignoreStatus(404)),
  )
}

/**
 * The engine learns that a container has ended, and that it was out of memory, in two different ways. In 40 tries
 * on an overloaded machine the second came 2 to 43 ms after the first, and once, with five engines, more than 300
 * ms.
 */
const causeLagsMs = [50, 100, 200, 400, 800]

/** Like `inspect`, but waits a moment for the cause when SIGKILL ended a container that has a memory limit. */
export async function inspectEnding(
  docker: Docker,
  id: string,
): Promise<Docker.ContainerInspectInfo | undefined> {
  let found = await inspect(docker, id)
  for (const lagMs of causeLagsMs) {
    if (found === undefined || !isCauseUnknown(found)) break
    await delay(lagMs)
    found = await inspect(docker, id)
  }
  return found
}

function isCauseUnknown({ State, HostConfig }: Docker.ContainerInspectInfo): boolean {
  const isKilled = !State.Running && State.ExitCode === killedCode
  return isKilled && !State.OOMKilled && (HostConfig?.Memory ?? 0) > 0
}

/** How and why a container has ended that does not run any more. Undefined stands for a removed one. */
export function exitOf(
  found: Docker.ContainerInspectInfo | undefined,
  wasStopped = false,
): TaskExit {
  if (!found)
    return {
      exitCode: null,
      reason: { code: 'container-lost', message: 'the container was removed' },
    }
  const { ExitCode, OOMKilled } = found.State
  const memory = Math.floor((found.HostConfig.Memory ?? 0) / bytesPerMib)
  const exit = describeExit({ code: ExitCode, outOfMemory: OOMKilled, memory })
  if (wasStopped || !isCauseUnknown(found)) return exit
  // systemd may remove the control group before the engine has read that the kernel killed the container.
  const message = `${exit.reason.message}, perhaps out of memory (${memory} MiB)`
  return { ...exit, reason: { ...exit.reason, message } }
}

/** The states are those of listed containers. */
export function isRunningState(state: string | undefined): boolean {
  return state === 'running' || state === 'paused' || state === 'restarting'
}

/** Lists all containers of this node, running or not. */
export async function listOurs(
  docker: Docker,
  node: string,
  allocation?: string,
): Promise<Docker.ContainerInfo[]> {
  const filters = { label: labelFilter(node, allocation) }
  return readContainers(await ask('list-failed', docker.listContainers({ all: true, filters })))
}

/** Resolves once the container has ended, or if there was none. */
export async function stopContainer(docker: Docker, id: string, graceMs: number): Promise<void> {
  const container = docker.getContainer(id)
  // A suspended process handles no signal until it continues. The stop does not depend on the answer.
  if (graceMs > 0)
    ask('signal-failed', container.kill({ signal: 'SIGCONT' })).catch(() => undefined)
  const answer = container
    // The engine counts in whole seconds.
    .stop({ t: Math.ceil(graceMs / 1000) })
    .catch(ignoreStatus(304, 404))
  await ask('stop-failed', answer, graceMs + stopMarginMs).catch((failure: RuntimeFailure) => {
    throw failure.asIndefinite()
  })
}

/** It is no failure if the container is gone or is being removed already. */
export async function removeContainer(docker: Docker, id: string): Promise<void> {
  const answer = docker
    .getContainer(id)
    .remove({ force: true, v: true })
    .catch(ignoreStatus(404, 409))
  await ask('remove-failed', answer)
}
