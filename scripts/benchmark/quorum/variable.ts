/** Writes one variable again and again, over connections that stay open. */
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'

export type WriteKind = 'quorum' | 'conditional' | 'plain'

export class Variable {
  readonly #connections = new Agent({ keepAlive: true })
  readonly #kind: WriteKind
  readonly #name: string
  #version: string | undefined

  constructor(kind: WriteKind, name: string = kind) {
    this.#name = name
    this.#kind = kind
  }

  /** Throws unless the write is acknowledged. */
  async write(api: string, value: string): Promise<void> {
    const query = this.#kind === 'quorum' ? '?quorum=true' : ''
    const sent = request(`${api}/v1/variables/${this.#name}${query}`, {
      method: 'PUT',
      agent: this.#connections,
      headers: { 'content-type': 'application/json', ...this.#condition() },
    }).end(JSON.stringify({ value }))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const answer = await text(response)
    if (response.statusCode! >= 300)
      throw new Error(`a ${this.#kind} write got ${response.statusCode}: ${answer.slice(0, 300)}`)
    this.#version = String(JSON.parse(answer).version)
  }

  close(): void {
    this.#connections.destroy()
  }

  #condition(): Record<string, string> {
    if (this.#kind === 'plain') return {}
    if (this.#version === undefined) return { 'if-none-match': '*' }
    return { 'if-match': `"${this.#version}"` }
  }
}
