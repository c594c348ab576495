/** Connects to a TCP port of an instance of this node, for `starling forward` and for `port-forward` of Kubernetes. */
import type { Socket } from 'node:net'
import { connectTo, firstConnection } from '../../base/connect.ts'
import { localView } from '../../cluster/machine/local-view.ts'
import type { TaskRef } from '../../tasks/runtime/runtime.ts'
import type { Backend } from '../backend.ts'

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port < 65_536
}

/**
 * The containers of a pod share their network, so another that runs will do if this task does not. A process has the
 * network of its machine, unless it has an address of its own.
 */
export async function connectToTask(backend: Backend, ref: TaskRef, port: number): Promise<Socket> {
  if (!isPort(port)) throw new Error('this is not a valid port')
  const view = backend.view()
  const { tasks: all = [], host, address } = view.allocation(ref.allocation)?.body ?? {}
  const running = all.filter(({ state }) => state === 'running')
  const task = running.find(({ name }) => name === ref.task) ?? running[0]
  if (task === undefined) throw new Error('the task is not running')
  if (task.containerId !== null)
    return await backend.engine!.connect({ ...ref, task: task.name }, port)
  if (address !== undefined) return await connectTo(address, port)
  const hosts = ['127.0.0.1', '::1', host ?? localView(view).node(view.self)!.body!.host]
  return await firstConnection(hosts.map((host) => () => connectTo(host, port)))
}
