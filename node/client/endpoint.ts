/** One address of an agent: how to connect to it, and how to notice that it has stopped answering. */
import type { Agent, ClientRequest } from 'node:http'
import { localAccessTo } from '../api/auth/local-token.ts'
import { httpFor } from '../base/http.ts'

/** Every agent has a certificate for this name from the cluster's CA. */
const commonName = 'api.starling'
const checkEveryMs = 2000

interface ConnectionOptions {
  readonly agent?: Agent | undefined
  readonly ca?: string
  readonly servername?: string
  readonly rejectUnauthorized?: boolean
}

export class Endpoint {
  /** The address as the user or the cluster gave it. */
  readonly api: URL
  readonly #token: string | undefined
  readonly ca: string | undefined
  #agent: Promise<Agent | undefined> | undefined

  /** With `ca`, nothing is sent until TLS has proved that the peer is an agent of that cluster. */
  constructor(api: URL, token: string | undefined, ca: string | undefined) {
    this.api = api
    this.#token = token
    this.ca = ca
  }

  get isPinned(): boolean {
    return this.ca !== undefined
  }

  /** The local token is read for each request, because an agent that is restarted has another one. */
  get token(): string | undefined {
    return this.#token ?? localAccessTo(this.api)?.token
  }

  authorization(): { authorization?: string } {
    const { token } = this
    return token === undefined ? {} : { authorization: `Bearer ${token}` }
  }

  urlOf(path: string): URL {
    const url = new URL(path, this.api)
    if (url.origin !== this.api.origin) throw new TypeError(`${path} is not a path of the API`)
    if (!this.isPinned || url.protocol === 'https:') return url
    // An agent serves TLS on the same port.
    return new URL(`https://${url.hostname}:${url.port || 80}${url.pathname}${url.search}`)
  }

  async options(): Promise<ConnectionOptions> {
    if (this.ca !== undefined)
      return { ca: this.ca, servername: commonName, rejectUnauthorized: true }
    // Most commands have no token to lose, and do not load this.
    if (this.#token === undefined || this.api.protocol !== 'http:') return {}
    this.#agent ??= import('./wary-agent.ts').then(({ waryAgentFor }) => waryAgentFor(this.api))
    return { agent: await this.#agent }
  }

  /**
   * Ends the request if the agent is frozen or its machine is off. A slow answer and a quiet stream are silent too,
   * so a health check decides. There is none while `patienceMs` returns undefined.
   */
  monitor(request: ClientRequest, patienceMs: () => number | undefined): void {
    const closed = new AbortController()
    const received = (): number => request.socket?.bytesRead ?? 0
    let seen = 0
    const timer = setTimeout(async () => {
      const withinMs = patienceMs()
      const isAlive =
        withinMs === undefined ||
        received() > seen ||
        (await this.#answers(withinMs, closed.signal))
      if (closed.signal.aborted) return
      if (!isAlive && received() === seen)
        return void request.destroy(timeout('it does not answer'))
      seen = received()
      timer.refresh()
    }, checkEveryMs).unref()
    request.once('close', () => {
      clearTimeout(timer)
      closed.abort()
    })
  }

  async #answers(withinMs: number, signal: AbortSignal): Promise<boolean> {
    const url = this.urlOf('/healthz')
    const options = { ...(await this.options()), signal }
    return await new Promise((resolve) => {
      const timer = setTimeout(() => check.destroy(timeout('no answer')), withinMs)
      const check = httpFor(url.protocol).get(url, options, (answer) => {
        answer.resume()
        resolve(true)
      })
      check.once('close', () => clearTimeout(timer))
      // An agent that is closing, or has too many connections, refuses new ones but finishes its answers.
      check.on('error', ({ code }: NodeJS.ErrnoException) =>
        resolve(code === 'ECONNREFUSED' || code === 'ECONNRESET'),
      )
    })
  }
}

function timeout(message: string): Error {
  return Object.assign(new Error(message), { code: 'ETIMEDOUT' })
}

/**
 * Calls `onConnected` once the request can reach the agent. The time is limited, because a link that loses large
 * packets lets a handshake hang for ever.
 */
export function watchConnecting(
  request: ClientRequest,
  withinMs: number,
  onConnected: () => void,
): void {
  request.once('socket', (socket) => {
    if (!socket.connecting && !socket.destroyed) return onConnected()
    const giveUp = () =>
      socket.destroy(timeout(`no connection was made within ${withinMs / 1000} s`))
    const timer = setTimeout(giveUp, withinMs).unref()
    socket.once('close', () => clearTimeout(timer))
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
      clearTimeout(timer)
      if (!socket.destroyed) onConnected()
    })
  })
}
