/**
 * A stand-in for each of the ten services of a shop. They call each other by names that are compiled in, as those of
 * published examples do: `http://cart:8080` and `redis:6379`. The argument says which one this is.
 */
import { once } from 'node:events'
import { createServer, get, type IncomingMessage } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'

const calls: { readonly [service: string]: readonly string[] } = {
  frontend: ['catalog', 'cart', 'recommendations', 'currency', 'checkout'],
  recommendations: ['catalog'],
  checkout: ['cart', 'currency', 'payment', 'shipping', 'email'],
  cart: ['redis'],
  catalog: [],
  currency: [],
  payment: [],
  shipping: [],
  email: [],
  redis: [],
}
export const shop = Object.keys(calls)

async function ask(service: string): Promise<void> {
  if (service === 'redis') {
    const socket = connect(6379, 'redis').end('PING\r\n')
    const [answer] = await once(socket, 'data')
    if (String(answer) !== '+PONG\r\n') throw new Error(`redis says ${answer}`)
    return
  }
  // Without an agent, each request has a connection of its own.
  const [answer] = (await once(get(`http://${service}:8080`, { agent: false }), 'response')) as [
    IncomingMessage,
  ]
  answer.resume()
  if (answer.statusCode !== 200) throw new Error(`${service} answers ${answer.statusCode}`)
}

/**
 * A killed instance can reset two tries: the kernel closes its open connections before its listener, so an immediate
 * retry still reaches the listener. The third try is refused there, and the load balancer must then choose another.
 */
const triesMax = 3

async function askWithRetries(service: string): Promise<void> {
  const errors: unknown[] = []
  while (errors.length < triesMax)
    try {
      return await ask(service)
    } catch (error) {
      errors.push(error)
    }
  throw new Error(`${service}: ${errors.join(', ')}`)
}

function serve(service: string, port: number): void {
  if (service === 'redis') {
    createTcpServer((client) => client.on('error', () => undefined).end('+PONG\r\n')).listen(port)
    return
  }
  createServer(async (_, answer) => {
    const called = await Promise.allSettled(calls[service]!.map(askWithRetries))
    const failed = called.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []))
    answer.writeHead(failed.length === 0 ? 200 : 502).end(failed.join('; ') || 'ok')
  }).listen(port)
}

const [service] = process.argv.slice(2)
// Tests only ask for the names.
if (service !== undefined) serve(service, Number(process.env.PORT_MAIN))
