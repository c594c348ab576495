/**
 * `load.ts SERVICE_ADDRESS TOKEN AUTHORITY_FILE AGENT...` asks a service 1,000 times a second, and the agents' APIs 50
 * times, until its standard input ends. Then it prints its counts as JSON. It never tries a request again.
 *
 * One in ten requests to the service, and one in five to an API, comes on a new connection.
 */
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'

export interface Counts {
  seconds: number
  service: number
  api: number
  /** Each failure begins with the node that had last answered on its connection, or with `new`. */
  readonly failures: string[]
}

const [address, token, authorityFile, ...agents] = process.argv.slice(2) as [
  string,
  string,
  string,
  ...string[],
]
const counts: Counts = { seconds: 0, service: 0, api: 0, failures: [] }
const servedBy = new WeakMap<Socket, string>()
const pending = new Set<Promise<void>>()
const kept = new http.Agent({ keepAlive: true, maxSockets: 64, scheduling: 'fifo' })
const keptTls = new https.Agent({ keepAlive: true, maxSockets: 8 })
const ca = readFileSync(authorityFile)
const startedAt = performance.now()

function count(kind: 'service' | 'api', request: http.ClientRequest): void {
  const done = new Promise<void>((resolve, reject) => {
    request.on('error', reject).on('response', (answer) => {
      servedBy.set(answer.socket, String(answer.headers['x-node'] ?? 'api'))
      const isGood = answer.statusCode! < 300
      text(answer).then((body) => (isGood ? resolve() : reject(new Error(body))), reject)
    })
    request.setTimeout(30_000, () => request.destroy(new Error('no answer')))
  })
    .then(() => void counts[kind]++)
    .catch((error: Error) => {
      const at = ((performance.now() - startedAt) / 1000).toFixed(1)
      const node = (request.socket && servedBy.get(request.socket)) ?? 'new'
      counts.failures.push(`${node} ${kind} at ${at} s: ${error.message}`)
    })
    .finally(() => pending.delete(done))
  pending.add(done)
}

function askApi(turn: number): void {
  const isWrite = turn % 7 === 0
  const request = https.request({
    ...{ host: agents[turn % agents.length], port: 4600, ca, agent: turn % 5 !== 0 && keptTls },
    ...(isWrite
      ? { method: 'PUT', path: `/v1/secrets/load%2Fs${turn % 10}` }
      : { path: '/v1/jobs/site' }),
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
  })
  count('api', request.end(isWrite ? JSON.stringify({ value: String(turn) }) : undefined))
}

let sent = 0
const timer = setInterval(() => {
  for (; sent < performance.now() - startedAt; sent++) {
    count('service', http.get({ host: address, agent: sent % 10 !== 0 && kept }))
    if (sent % 20 === 0) askApi(sent / 20)
  }
}, 5)

await text(process.stdin)
clearInterval(timer)
await Promise.all(pending)
counts.seconds = (performance.now() - startedAt) / 1000
process.stdout.write(JSON.stringify(counts), () => process.exit(0))
