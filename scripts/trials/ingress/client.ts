/** Sends GET and POST in turn at a constant rate, and tells its parent of each outcome. It repeats nothing. */
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'

export interface Outcome {
  readonly sentAt: number
  readonly ms: number
  /** The path is different for each request. */
  readonly path: string
  readonly method: string
  /** It is left out if the request has succeeded. */
  readonly failure?: string
}

const [port, rate] = process.argv.slice(2).map(Number) as [number, number]
// A client has to give up an idle connection before the server does.
const agent = new Agent({ keepAlive: true, timeout: 60_000 })
let count = 0

function send(): void {
  const [sentAt, path, method] = [Date.now(), `/${++count}`, count % 2 === 0 ? 'GET' : 'POST']
  const { promise, resolve } = Promise.withResolvers<string | undefined>()
  const sent = request(
    { host: '127.0.0.1', port, path, method, agent, headers: { host: 'shop.test' } },
    (answer) =>
      text(answer).then(
        () => resolve(answer.statusCode === 200 ? undefined : `${answer.statusCode}`),
        (error) => resolve(error.message),
      ),
  )
  sent.on('error', (error) => resolve(error.message)).end(method === 'POST' ? 'order' : undefined)
  void promise.then((failure) =>
    process.send!({ sentAt, ms: Date.now() - sentAt, path, method, failure }),
  )
}

const begunAt = performance.now()
// On a busy machine the timer is late, and the requests that are due come together.
const timer = setInterval(() => {
  while (count < ((performance.now() - begunAt) * rate) / 1000) send()
}, 1000 / rate)
process.on('message', () => {
  clearInterval(timer)
  setInterval(() => Object.keys(agent.sockets).length === 0 && process.disconnect!(), 100)
})
process.on('disconnect', () => process.exit())
