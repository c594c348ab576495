/** Chooses the instance to which `forward` connects, and another one when that has gone. */
import { setTimeout as sleep } from 'node:timers/promises'
import { InvalidArgumentError } from 'commander'
import type { WebSocket } from 'ws'
import type { Allocation } from '../../api/allocations.ts'
import type { Service } from '../../api/services.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Refusal, Unreachable } from '../../client/failure.ts'
import { tunnelProtocol } from '../../http/tunnel.ts'
import { jobPath, pathOf } from '../names.ts'
import { isAllocationId } from './instance.ts'

type Instance = Pick<Allocation, 'id' | 'node' | 'healthy' | 'standby'>

/** This is longer than it takes until a dead node is noticed and its slot runs elsewhere. */
const patienceMs = 30_000
/** An agent takes 20 requests of this kind a second from one token. */
const retryMs = 1000
/** The connections of one moment share one list of instances. */
const listKeptMs = 500
const triedAtOnce = 3
const ofLivingInstance: readonly unknown[] = ['overloaded', 'runtime-failed']

/** Whether the same request may succeed later. A job that is missing may be submitted again. */
export function isPassing(error: unknown): error is CommandFailure {
  if (error instanceof Unreachable) return true
  const status = statusOf(error)
  return status === 404 || status === 429 || status >= 500
}

function statusOf(error: unknown): number {
  return error instanceof CommandFailure ? (error.status ?? 0) : 0
}

export class Destination {
  readonly name: string
  readonly #client: Client
  readonly #slot: number | undefined
  readonly #tell: (text: string) => void
  #list: { readonly at: number; readonly instances: Promise<Instance[]> } | undefined
  #chosen: string | undefined

  constructor(
    client: Client,
    name: string,
    slot: number | undefined,
    tell: (text: string) => void,
  ) {
    if (slot !== undefined && isAllocationId(name))
      throw new InvalidArgumentError(`${name} is one allocation, so it needs no --slot`)
    this.name = name
    this.#client = client
    this.#slot = slot
    this.#tell = tell
  }

  /** Rejects if there is no such target or port, or if the token may not reach it. The task notices nothing. */
  async check(port: string): Promise<void> {
    const [first] = await this.#candidates()
    if (first === undefined)
      return this.#tell(`${this.#nothingRuns()}. Connections will wait for it`)
    // The agent asks for a WebSocket only when it has found nothing else to refuse.
    await this.#client.get(pathTo(first), { port }).catch((error) => {
      const issues = error instanceof CommandFailure ? error.answer?.issues : undefined
      const issue = issues?.find(({ path }) => path === '?port')
      if (issue !== undefined) throw new CommandFailure(`the port ${port} ${issue.message}`)
      if (statusOf(error) !== 426) throw error
    })
  }

  /** Waits for an instance that takes the connection. Rejects with the last failure if there is none in time. */
  async open(port: string, isWanted: () => boolean): Promise<WebSocket> {
    const deadline = performance.now() + patienceMs
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await this.#openAny(port)
      } catch (error) {
        if (!isPassing(error) || !isWanted() || performance.now() > deadline) throw error
        if (isFirst) this.#tell(`a connection to port ${port} is waiting: ${error.message}`)
      }
      await sleep(retryMs)
    }
  }

  async #openAny(port: string): Promise<WebSocket> {
    let failure: unknown = new Unreachable(this.#nothingRuns())
    const query = new URLSearchParams({ port })
    for (const each of (await this.#candidates()).slice(0, triedAtOnce))
      try {
        const socket = await this.#client.openWebSocket(pathTo(each), query, tunnelProtocol)
        if (this.#chosen !== each.id) this.#tell(`forwarding to ${each.id} on ${each.node}`)
        this.#chosen = each.id
        return socket
      } catch (error) {
        if (!isPassing(error)) throw error
        // The instance in use is still there. Another one may be a replica of it, which the client does not expect.
        if (each.id === this.#chosen && ofLivingInstance.includes(error.answer?.code)) throw error
        failure = error
      }
    throw failure
  }

  /**
   * Returns the instances that serve, first the one in use. If there are none, it returns those that run and do not
   * stand by, because people also forward to find out why a check fails.
   */
  async #candidates(): Promise<Instance[]> {
    const now = performance.now()
    if (this.#list === undefined || now - this.#list.at > listKeptMs)
      this.#list = { at: now, instances: this.#running() }
    const isNamed = this.#slot !== undefined || isAllocationId(this.name)
    const all = (await this.#list.instances).filter(({ standby }) => isNamed || !standby)
    const healthy = all.filter((each) => each.healthy)
    const isChosen = ({ id }: Instance) => Number(id === this.#chosen)
    return (healthy.length > 0 ? healthy : all).toSorted((a, b) => isChosen(b) - isChosen(a))
  }

  async #running(): Promise<Instance[]> {
    const [client, name, slot] = [this.#client, this.name, this.#slot]
    if (isAllocationId(name)) return [await client.get<Allocation>(pathOf('allocations', name))]
    try {
      const all = await client.list<Allocation>(`${jobPath(name)}/allocations`, {
        state: 'running',
      })
      return all.filter((each) => slot === undefined || each.slot === slot)
    } catch (noJob) {
      if (statusOf(noJob) !== 404 || slot !== undefined) throw noJob
      const { endpoints } = await client.get<Service>(pathOf('services', name)).catch((error) => {
        throw error instanceof Refusal ? noJob : error
      })
      const instances = endpoints.map((each) => ({ ...each, id: each.allocation }))
      return [...new Map(instances.map((each) => [each.id, each])).values()]
    }
  }

  #nothingRuns(): string {
    const what = this.#slot === undefined ? this.name : `instance ${this.#slot} of ${this.name}`
    return `${what} is not running; see \`starling status ${this.name}\``
  }
}

function pathTo({ id }: Instance): string {
  return `${pathOf('allocations', id)}/forward`
}
