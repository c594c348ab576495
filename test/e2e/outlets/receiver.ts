/** One receiver for all outlets, which keeps what it gets. Real receivers are in the trial `outlets`. */
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { buffer } from 'node:stream/consumers'

export interface Received {
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
  readonly status: number
}

export class Receiver {
  readonly requests: Received[] = []
  syslog = ''
  statusFor: (path: string, body: string) => number = () => 204
  readonly #http = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => undefined)
    if (body === undefined) return
    const status = this.statusFor(request.url!, String(body))
    this.requests.push({ path: request.url!, headers: request.headers, body, status })
    response.writeHead(status, { location: '/elsewhere' }).end()
  })
  readonly #tcp = createTcpServer((socket) => {
    socket.on('error', () => undefined).on('data', (bytes) => (this.syslog += bytes))
  })

  /** Resolves with the URLs for HTTP and for syslog. */
  async listen(): Promise<{ http: string; tcp: string }> {
    const servers = [this.#http, this.#tcp]
    await Promise.all(servers.map((each) => once(each.listen(0, '127.0.0.1'), 'listening')))
    const [http, tcp] = servers.map((each) => (each.address() as AddressInfo).port)
    return { http: `http://127.0.0.1:${http}`, tcp: `tcp://127.0.0.1:${tcp}` }
  }

  taken(path: string): Received[] {
    return this.requests.filter((each) => each.path === path && each.status === 204)
  }

  close(): void {
    this.#http.close().closeAllConnections()
    this.#tcp.close()
  }
}
