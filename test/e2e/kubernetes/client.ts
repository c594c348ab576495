/** A small client of the Kubernetes API, with a cache that follows a watch as an informer does. */

import * as assert from 'uvu/assert'
import type { Fields } from '../../../node/compat/kubernetes/objects/object.ts'
import type { LocalAgent } from '../../../scripts/cluster/cluster.ts'
import { untilAnswer } from '../../../scripts/cluster/wait.ts'

export const boundMs = 60_000

export interface Answer {
  readonly status: number
  readonly body: Fields
  readonly warnings: string
}

export async function ask(
  agent: LocalAgent,
  method: string,
  path: string,
  body?: object,
  headers: Fields = {},
): Promise<Answer> {
  const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json'
  const sent = body && { body: JSON.stringify(body) }
  const response = await fetch(agent.api + path, {
    method,
    ...sent,
    headers: { 'content-type': type, ...headers },
  })
  return {
    status: response.status,
    body: await response.json(),
    warnings: response.headers.get('warning') ?? '',
  }
}

/** The body of an answer that has to be a success. */
export async function done(...asked: Parameters<typeof ask>): Promise<Fields> {
  const { status, body } = await ask(...asked)
  assert.ok(status < 300, `${asked[1]} ${asked[2]}: ${body.message}`)
  return body
}

/** Asks until the answer is as wanted, and returns it. */
export async function soon(
  agent: LocalAgent,
  path: string,
  isWanted: (body: Fields) => unknown,
): Promise<Fields> {
  const read = async () => (await ask(agent, 'GET', path)).body
  const holds = (body: Fields) => body.code !== 503 && !!isWanted(body)
  return await untilAnswer(read, holds, `${path} is as in ${isWanted}`, boundMs)
}

export class Informer {
  readonly objects: Map<string, Fields>
  readonly events: Fields[] = []
  #version: string

  constructor({ items, metadata }: Fields) {
    this.objects = new Map(items.map((each: Fields) => [each.metadata.name, each]))
    this.#version = metadata.resourceVersion
  }

  /** Watches from its last version until the condition holds. `path` has a query. */
  async follow(agent: LocalAgent, path: string, isEnough: () => boolean): Promise<void> {
    const url = `${agent.api}${path}&watch=true&resourceVersion=${this.#version}`
    const { body } = await fetch(url, { signal: AbortSignal.timeout(boundMs) })
    let rest = ''
    for await (const text of body!.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split('\n')
      rest = lines.pop()!
      for (const line of lines) this.#take(JSON.parse(line))
      if (isEnough()) return
      if (this.events.at(-1)?.object.code === 410)
        return await this.#listAgain(agent, path, isEnough)
    }
    assert.unreachable(`the watch has ended after ${JSON.stringify(this.events.at(-1))}`)
  }

  async #listAgain(agent, path, isEnough) {
    const { items, metadata } = (await ask(agent, 'GET', path)).body
    this.objects.clear()
    for (const object of items) this.#take({ type: 'ADDED', object })
    this.#take({ type: 'BOOKMARK', object: { metadata } })
    if (!isEnough()) await this.follow(agent, path, isEnough)
  }

  #take(event: Fields): void {
    const { type, object } = event
    this.events.push(event)
    if (type === 'ERROR') return
    this.#version = object.metadata.resourceVersion
    if (type === 'DELETED') this.objects.delete(object.metadata.name)
    else if (type !== 'BOOKMARK') this.objects.set(object.metadata.name, object)
  }
}
