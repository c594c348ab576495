/**
 * Sends GET and POST in turn at the rate that its parent tells it, whether the answers come or not. It repeats nothing,
 * and answers each new rate with what has become of the requests so far.
 */
import { Agent, request } from 'node:http'

export interface Tally {
  sent: number
  answered: number
  slowestMs: number
  /** By status or error. */
  failures: { [what: string]: number }
}

const [host, port, connections] = process.argv.slice(2)
// A client has to give up an idle connection before the server does.
const agent = new Agent({ keepAlive: connections === 'kept', timeout: 60_000, maxSockets: 512 })
const tally: Tally = { sent: 0, answered: 0, slowestMs: 0, failures: {} }
let pace = { rate: 0, since: 0, before: 0 }

function send(): void {
  const [sentAt, method] = [performance.now(), ++tally.sent % 2 === 0 ? 'GET' : 'POST']
  let isOver = false
  const end = (failure?: string) => {
    if (isOver) return
    isOver = true
    if (failure === undefined) tally.answered++
    else tally.failures[failure] = (tally.failures[failure] ?? 0) + 1
    tally.slowestMs = Math.max(tally.slowestMs, Math.round(performance.now() - sentAt))
  }
  const sent = request({ host, port, method, agent, headers: { host: 'shop.test' } }, (answer) => {
    answer.on('error', (error) => end(error.message))
    answer
      .resume()
      .on('end', () => end(answer.statusCode === 200 ? undefined : `${answer.statusCode}`))
  })
  sent.on('error', (error) => end(error.message)).end(method === 'POST' ? 'order' : undefined)
}

// On a busy machine the timer is late, and the requests that are due come together.
setInterval(() => {
  while (tally.sent - pace.before < ((performance.now() - pace.since) * pace.rate) / 1000) send()
}, 10)
process.on('message', (rate: number) => {
  pace = { rate, since: performance.now(), before: tally.sent }
  process.send!(tally)
})
process.on('disconnect', () => process.exit())
