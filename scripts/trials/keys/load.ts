/**
 * `load.ts SERVICE_ADDRESS TOKEN AUTHORITY_FILE AGENT...` asks a service 1,000 times a second, and the agents' APIs 50
 * times, until its standard input ends. Then it prints its counts as JSON. It never tries a request again.
 *
 * One in ten requests comes on a new connection. The service is asked over bare sockets, because the HTTP client of
 * Node.js would need most of a slow core for that.
 */

import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import https from 'node:https'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { createSecureContext } from 'node:tls'
import { until } from '../../cluster/wait.ts'

export interface Counts {
  seconds: number
  service: number
  api: number
  /** Each failure begins with the node that had last answered on its connection, with `new`, or with `api`. */
  readonly failures: string[]
}

const [address = '', token, authorityFile = '', ...agents] = process.argv.slice(2)
const counts: Counts = { seconds: 0, service: 0, api: 0, failures: [] }
const patienceMs = 30_000
const secureContext = createSecureContext({ ca: readFileSync(authorityFile) })
const [kept, fresh] = [true, false].map(
  (keepAlive) => new https.Agent({ keepAlive, secureContext }),
)
const idle = new Set<Connection>()
const startedAt = performance.now()
let sent = 0
let open = 0

function fail(where: string, why: string): void {
  counts.failures.push(
    `${where} at ${((performance.now() - startedAt) / 1000).toFixed(0)} s: ${why}`,
  )
}

class Connection {
  readonly #socket: Socket = connect(80, address).setEncoding('latin1')
  #node = 'new'
  /** It is undefined while no request is under way. */
  #answer: string | undefined

  constructor(isKept: boolean) {
    let why = 'it was closed'
    this.#socket.on('data', (piece: string) => this.#read(piece, isKept))
    this.#socket.on('error', ({ message }) => (why = message))
    this.#socket.setTimeout(patienceMs, () => this.#socket.destroy(new Error('no answer')))
    this.#socket.on('close', () => {
      idle.delete(this)
      if (this.#answer === undefined) return
      fail(this.#node, why)
      open--
    })
  }

  ask(): void {
    idle.delete(this)
    open++
    this.#answer = ''
    this.#socket.write('GET / HTTP/1.1\r\nhost: site\r\n\r\n')
  }

  #read(piece: string, isKept: boolean): void {
    this.#answer += piece
    const [, node] = /^HTTP\/1.1 200 .*x-node: (\w+).*\r\n\r\nok$/s.exec(this.#answer!) ?? []
    if (node === undefined) return
    this.#node = node
    this.#answer = undefined
    counts.service++
    open--
    if (isKept) idle.add(this)
    else this.#socket.end()
  }
}

async function askApi(turn: number): Promise<void> {
  const isWrite = turn % 7 === 0
  const request = https.request({
    ...{ host: agents[turn % agents.length], port: 4600, agent: turn % 10 === 0 ? fresh : kept },
    method: isWrite ? 'PUT' : 'GET',
    path: isWrite ? `/v1/secrets/load%2Fs${turn % 10}` : '/v1/jobs/site',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    signal: AbortSignal.timeout(patienceMs),
  })
  request.end(isWrite ? JSON.stringify({ value: String(turn) }) : undefined)
  open++
  try {
    const answer = await new Promise<IncomingMessage>((resolve, reject) =>
      request.on('response', resolve).on('error', reject),
    )
    const body = await text(answer)
    if (answer.statusCode! < 300) counts.api++
    else fail('api', body)
  } catch (error) {
    fail('api', (error as Error).message)
  }
  open--
}

const timer = setInterval(() => {
  for (const due = performance.now() - startedAt; sent < due; sent++) {
    const isKept = sent % 10 !== 0
    const [oldest] = isKept ? idle : []
    ;(oldest ?? new Connection(isKept)).ask()
    if (sent % 20 === 0) void askApi(sent / 20)
  }
}, 5)

await text(process.stdin)
clearInterval(timer)
await until(() => open === 0, 'all requests have ended', 120_000, 10)
counts.seconds = (performance.now() - startedAt) / 1000
process.stdout.write(JSON.stringify(counts), () => process.exit(0))
