/** Sends requests to one server, and fills in what that server has said before. */

import { type Dispatcher, fetch } from 'undici'
import { untilAnswer } from '../../../../scripts/cluster/wait.ts'

export interface Request {
  readonly method: string
  readonly path: string
  readonly body?: unknown
  /** A kind of patch, or a media type. */
  readonly as?: string
  readonly accept?: string
  /** The user to impersonate. */
  readonly user?: string
  readonly token?: string
  /** Later requests do not get the version of its answer. */
  readonly isAside?: boolean
  /** The request is repeated until it has this status or its review allows it, or for a minute. */
  readonly until?: number | 'allowed'
}

const patchTypes = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
}

export class Client {
  readonly #url: string
  readonly #token: string
  readonly #dispatcher: Dispatcher | undefined
  readonly #last = { VERSION: '', UID: '', TOKEN: '' }

  constructor(url: string, token: string, dispatcher?: Dispatcher) {
    this.#url = url
    this.#token = token
    this.#dispatcher = dispatcher
  }

  /** The body of a watch is its first event. */
  async send(request: Request): Promise<{ status: number; body }> {
    const isDone = ({ status, body }): boolean => {
      // A controller has changed the object meanwhile.
      if (request.body === 'OBJECT' && status === 409) return false
      const { until = status } = request
      return until === 'allowed' ? body.status?.allowed : until === status
    }
    const ask = async () => await this.#sendOnce(await this.#withObject(request))
    return await untilAnswer(
      ask,
      isDone,
      `${this.#url} answers ${JSON.stringify(request)}`,
      60_000,
      100,
    )
  }

  /** An update sends back what the server has, as clients do. */
  async #withObject(request: Request): Promise<Request> {
    if (request.body !== 'OBJECT') return request
    const { body } = await this.#sendOnce({ method: 'GET', path: request.path })
    body.metadata.annotations = { ...body.metadata.annotations, updated: 'yes' }
    return { ...request, body }
  }

  async #sendOnce({ method, path, body, as, accept, user, isAside, token = this.#token }: Request) {
    const response = await fetch(this.#url + this.#filled(path), {
      method,
      dispatcher: this.#dispatcher,
      body: body ? this.#filled(typeof body === 'string' ? body : JSON.stringify(body)) : null,
      headers: {
        'user-agent': 'tester',
        authorization: `Bearer ${this.#filled(token)}`,
        'content-type': patchTypes[as] ?? as ?? 'application/json',
        accept: `application/json${accept ? `;as=${accept};g=meta.k8s.io;v=v1` : ''}`,
        ...(user && { 'impersonate-user': user }),
      },
    })
    const { status } = response
    if (status === 200 && path.includes('watch=1'))
      return { status, body: { event: await firstEvent(response.body!) } }
    const text = await response.text()
    const answer = text.startsWith('{') ? JSON.parse(text) : {}
    if (isAside) return { status, body: answer }
    this.#last.VERSION = answer.metadata?.resourceVersion ?? this.#last.VERSION
    this.#last.UID = answer.metadata?.uid ?? this.#last.UID
    this.#last.TOKEN = answer.status?.token ?? this.#last.TOKEN
    return { status, body: answer }
  }

  #filled(text: string): string {
    return text
      .replace(/\b(VERSION|UID|TOKEN)\b/g, (name) => this.#last[name])
      .replace(/repeat\((\w), (\d+)\)/g, (_, letter, count) => letter.repeat(Number(count)))
  }
}

async function firstEvent(stream: AsyncIterable<Uint8Array>) {
  let text = ''
  for await (const chunk of stream) {
    text += Buffer.from(chunk).toString()
    if (text.includes('\n')) break
  }
  return JSON.parse(text.split('\n')[0] || '{}')
}
