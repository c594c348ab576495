/** Ways into a running container that need no program in it: its standard streams, and its ports. */

import type { Socket } from 'node:net'
import { type Duplex, PassThrough } from 'node:stream'
import { fileURLToPath } from 'node:url'
import type Docker from 'dockerode'
import PQueue from 'p-queue'
import { connectTo, firstConnection } from '../../../base/connect.ts'
import { spawn } from '../../../base/spawn.ts'
import type { NodePolicy } from '../policy/node-policy.ts'
import type { ContainerEngine, TaskRef } from '../runtime.ts'
import { type Client, Terminal } from '../session.ts'
import { addressIn, parseSockets, readSockets } from '../sockets.ts'
import { dial, inspectExisting, isLocal } from './engine/engine.ts'
import { isOfContainer } from './first-process.ts'
import { followSize, passOn } from './session.ts'

type Container = Docker.ContainerInspectInfo

const connector = fileURLToPath(new URL('./connector.ts', import.meta.url))
const connectorMs = 10_000
const loopback = /^(::ffff:)?127\.|^::1$/

/** `runningId` rejects if the task does not run. */
export function reachInto(
  docker: Docker,
  runningId: (ref: TaskRef) => Promise<string>,
  policy: NodePolicy,
): Pick<ContainerEngine, 'attach' | 'connect' | 'lacksListener' | 'restartedAt'> {
  const find = async (ref: TaskRef) => await inspectExisting(docker, await runningId(ref))
  return {
    async attach(ref, client) {
      policy.requireEntry(ref)
      await attach(docker, await find(ref), client)
    },
    connect: async (ref, port) => await connect(docker, await find(ref), port),
    lacksListener: async (ref, port) => await lacksListener(docker, await find(ref), port),
    async restartedAt(ref) {
      const { FinishedAt, StartedAt } = (await find(ref)).State
      // Lines can be stamped a little after the one, and a little before the other.
      const [ended, started] = [Date.parse(FinishedAt), Date.parse(StartedAt)]
      return ended > 0 ? (ended + started) / 2 : undefined
    },
  }
}

async function attach(docker: Docker, { Id, Config }: Container, client: Client): Promise<void> {
  // The engine takes the end of the input for the end of the client, unless it is to close the container's input.
  const passesEnd = client.stdin.readable && Config.StdinOnce && !Config.Tty
  const stream = await openStreams(docker, Id, Config.OpenStdin && client.stdin.readable)
  stream.on('error', () => undefined)
  client.signal.addEventListener('abort', () => stream.destroy(), { once: true })
  if (client.signal.aborted) stream.destroy()
  const container = docker.getContainer(Id)
  if (Config.Tty) followSize(container, client)
  const stdin = client.stdin.pipe(new PassThrough(), { end: passesEnd })
  await passOn(stream, { ...client, stdin, terminal: Config.Tty ? new Terminal() : undefined })
  client.stdin.unpipe().resume()
}

/** Sends the request itself, because the client's own method writes its options into the container's input. */
function openStreams(docker: Docker, id: string, stdin: boolean): Promise<Duplex> {
  return dial(docker, 'attach-failed', {
    path: `/containers/${id}/attach?stream=1&stdout=1&stderr=1&stdin=${Number(stdin)}&`,
    method: 'POST',
    ...{ isStream: true, hijack: true, file: Buffer.alloc(0) },
    statusCodes: { 200: true, 404: 'no such container', 500: 'server error' },
  })
}

/** The tasks of a group have the network of its holder. */
async function networkOf(docker: Docker, task: Container): Promise<Container['NetworkSettings']> {
  const [mode, holder] = (task.HostConfig.NetworkMode ?? '').split(':')
  return (mode === 'container' ? await inspectExisting(docker, holder!) : task).NetworkSettings
}

async function lacksListener(docker: Docker, task: Container, published: number): Promise<boolean> {
  const { Ports } = await networkOf(docker, task)
  const [inner] =
    Object.entries(Ports ?? {}).find(
      ([name, all]) =>
        name.endsWith('/tcp') && all?.some((it) => Number(it.HostPort) === published),
    ) ?? []
  if (inner === undefined || !isOfContainer(task.State.Pid, task.Id)) return false
  const table = await readSockets(task.State.Pid, 'tcp')
  const isReachable = parseSockets(table, [Number.parseInt(inner, 10)]).some(
    ({ state, address }) => state === 'listening' && !loopback.test(addressIn(address)),
  )
  return table.trim() !== '' && !isReachable
}

/**
 * The container's own address is the cheapest way. Only root can reach what listens on the container's loopback. And
 * where the engine runs in a virtual machine, only published ports can be reached.
 */
async function connect(docker: Docker, task: Container, port: number): Promise<Socket> {
  const NetworkSettings = await networkOf(docker, task)
  const own = Object.values(NetworkSettings.Networks).flatMap(({ IPAddress }) => IPAddress || [])
  const addresses = task.HostConfig.NetworkMode === 'host' ? ['localhost'] : own
  const { Pid } = task.State
  const mayEnter = process.getuid?.() === 0 && isOfContainer(Pid, task.Id)
  const published = mayEnter ? [] : (NetworkSettings.Ports?.[`${port}/tcp`] ?? [])
  return await firstConnection([
    ...(isLocal(docker) ? addresses : []).map((address) => () => connectTo(address, port)),
    ...(mayEnter ? [() => connectors.add(() => runConnector(Pid, port))] : []),
    ...published.map((each) => () => connectTo(each.HostIp, Number(each.HostPort))),
  ])
}

/** Each of these programs takes 40 MiB for a moment, so they run one after the other. */
const connectors = new PQueue({ concurrency: 1 })

function runConnector(pid: number, port: number): Promise<Socket> {
  const command = [`--net=/proc/${pid}/ns/net`, process.execPath, connector, String(port)]
  const child = spawn('nsenter', command, {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    timeout: connectorMs,
  })
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', () => reject(new Error(`nothing listens on port ${port}`)))
    child.once('message', (_, socket) =>
      resolve(Object.assign(socket as Socket, { allowHalfOpen: true })),
    )
  })
}
