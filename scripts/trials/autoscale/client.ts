/**
 * Sends GET and POST in turn at the rate that its parent tells it, whether the answers come or not. It repeats nothing,
 * and answers each new rate with what has become of the requests so far. It writes HTTP itself, because `node:http`
 * takes more CPU than the proxy that is tried.
 */
import { connect, type Socket } from 'node:net'

export interface Tally {
  sent: number
  answered: number
  slowestMs: number
  /** By status or error. */
  failures: { [what: string]: number }
}

const [host, port, connections] = process.argv.slice(2) as [string, string, string]
const headers = `HTTP/1.1\r\nhost: shop.test\r\n${connections === 'kept' ? '' : 'connection: close\r\n'}`
const requests = [`GET / ${headers}\r\n`, `POST / ${headers}content-length: 5\r\n\r\norder`]
/** A client has to give up an idle connection before the server does. */
const idleMs = 10_000
const tally: Tally = { sent: 0, answered: 0, slowestMs: 0, failures: {} }
const idle: Connection[] = []
let pace = { rate: 0, since: 0, before: 0 }

class Connection {
  readonly #socket: Socket = connect({ host, port: Number(port), noDelay: true })
  #sentAt: number | undefined
  #answer = ''

  constructor() {
    this.#socket.setEncoding('latin1').on('data', (more) => this.#read(String(more)))
    this.#socket.on('error', (error: NodeJS.ErrnoException) => this.#end(error.code))
    this.#socket.setTimeout(idleMs).on('timeout', () => this.#sentAt ?? this.#socket.destroy())
    this.#socket.on('close', () => this.#end('hung up'))
  }

  get isOpen(): boolean {
    return this.#socket.writable
  }

  send(): void {
    this.#sentAt = performance.now()
    this.#answer = ''
    this.#socket.write(requests[tally.sent++ % 2]!)
  }

  #read(more: string): void {
    this.#answer += more
    const [head = '', body] = this.#answer.split('\r\n\r\n')
    const status = head.slice('HTTP/1.1 '.length).slice(0, 3)
    if (body === undefined || (status === '200' && body !== 'one')) return
    this.#end(status === '200' ? undefined : status)
    if (status === '200' && !/^connection: close/im.test(head)) idle.push(this)
    else this.#socket.destroy()
  }

  #end(failure?: string): void {
    if (this.#sentAt === undefined) return
    if (failure === undefined) tally.answered++
    else tally.failures[failure] = (tally.failures[failure] ?? 0) + 1
    tally.slowestMs = Math.max(tally.slowestMs, Math.round(performance.now() - this.#sentAt))
    this.#sentAt = undefined
  }
}

// On a busy machine the timer is late, and the requests that are due come together.
setInterval(() => {
  while (tally.sent - pace.before < ((performance.now() - pace.since) * pace.rate) / 1000) {
    const connection = idle.pop() ?? new Connection()
    if (connection.isOpen) connection.send()
  }
}, 10)
process.on('message', (rate: number) => {
  if (rate !== pace.rate) pace = { rate, since: performance.now(), before: tally.sent }
  process.send!(tally)
})
process.on('disconnect', () => process.exit())
