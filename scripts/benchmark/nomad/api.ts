/** The HTTP client for both systems. It keeps its connections open. */
import { Agent, request } from 'node:http'

export type Headers = { readonly [name: string]: string }

export class Api {
  readonly #agent = new Agent({ keepAlive: true, timeout: 2000 })
  readonly #origin: string
  readonly #headers: Headers

  constructor(origin: string, headers: Headers) {
    this.#origin = origin
    this.#headers = { 'content-type': 'application/json', ...headers }
  }

  /** Sends a GET, or a POST if there is a body. The answer is not parsed, so a timing has little client work in it. */
  send(path: string, body?: object): Promise<Buffer> {
    const options = {
      method: body === undefined ? 'GET' : 'POST',
      agent: this.#agent,
      headers: this.#headers,
      signal: AbortSignal.timeout(60_000),
    }
    return new Promise((resolve, reject) => {
      const sent = request(this.#origin + path, options, (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('error', reject)
        response.on('end', () => {
          const answer = Buffer.concat(chunks)
          if (response.statusCode! < 300) resolve(answer)
          else reject(new Error(`${path}: ${response.statusCode} ${answer.subarray(0, 300)}`))
        })
      })
      sent.on('error', reject)
      sent.end(body === undefined ? undefined : JSON.stringify(body))
    })
  }

  async get<T>(path: string): Promise<T> {
    return JSON.parse((await this.send(path)).toString()) as T
  }

  close(): void {
    this.#agent.destroy()
  }
}
