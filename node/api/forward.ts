/** One TCP connection to a port of an instance, through any agent. `starling forward` has one for each client. */

import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import { listenPortOf } from '../../protocol/records/job/service.ts'
import { httpLimits } from '../base/limits.ts'
import { name, parameterProblem } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Route, route } from '../http/route.ts'
import { tunnel, tunnelProtocol } from '../http/tunnel.ts'
import { acceptWebSocket, requireWebSocket } from '../http/upgrade.ts'
import { specOf } from '../tasks/instance-spec.ts'
import type { Backend } from './backend.ts'
import { connectToTask, isPort } from './exec/connect.ts'
import { watchClient } from './exec/talk.ts'
import { findAllocation } from './find.ts'
import { forwardUpgrade } from './proxy.ts'

interface Target {
  readonly task: string
  readonly port: number
}

/** To reach the loopback of a container takes a program, and those run one after the other. */
const timeoutMs = 30_000

export function forwardRoute(backend: Backend): Route {
  const clients = new Set<Duplex>()
  return route({
    method: 'GET',
    path: '/v1/allocations/:id/forward',
    need: { role: 'operate', subject: 'inside' },
    summary: `Connect to a TCP port of an instance, over a WebSocket with the protocol ${tunnelProtocol}`,
    query: { port: name('The name of a port of the job, or the number at which a task listens.') },
    answers: {
      101: { mediaType: 'application/octet-stream' },
      ...problemAnswers(404, 426, 502, 503, 504),
    },
    endless: true,
    async handle({ params, query, request, reply }) {
      const allocation = findAllocation(backend.view(), params.id!)
      const target = findTarget(backend.view(), allocation, query.port ?? '')
      requireWebSocket(request, tunnelProtocol)
      const { member, body } = allocation
      if (member !== backend.self)
        return await forwardUpgrade(backend, member, request, reply, { timeoutMs })
      // The client's agent may not have heard of it yet.
      if (body.state === 'stopping')
        throw new RequestProblem('not-ready', `${body.id} is stopping, so use another instance`)
      const client = request.raw.socket
      admit(client, clients)
      const connection = await connect(backend, body.id, target)
      // The client may leave before it has a WebSocket, or be refused one.
      const abandon = () => connection.destroy()
      if (client.destroyed) abandon()
      client.once('close', abandon)
      return acceptWebSocket(request, reply, tunnelProtocol, (webSocket) => {
        client.off('close', abandon)
        watchClient(webSocket)
        tunnel(webSocket, connection)
      })
    },
  })
}

/** Finds the task that has the port, and the number of the port as that task sees it. */
function findTarget(view: ClusterView, allocation: AllocationView, wanted: string): Target {
  const { body } = allocation
  const { tasks = [], services = [] } =
    specOf(view, allocation) ?? view.job(body.job)?.activeSpec ?? {}
  const declared = tasks.flatMap(({ name: task, ports, docker }) =>
    ports
      .filter(({ protocol }) => protocol !== 'udp')
      .map(({ name, container }) => ({
        ...{ task, name },
        port: (docker && container) ?? body.ports[name] ?? 0,
      })),
  )
  // People know the port of a process by the number that its service has, which on the node may be anybody's.
  const served = services.find((each) => String(listenPortOf(tasks, each)) === wanted)?.port
  const found =
    declared.find(({ name, port }) => name === wanted || String(port) === wanted) ??
    declared.find(({ name }) => name === served)
  if (found !== undefined) return found
  if (/^[0-9]+$/.test(wanted) && isPort(Number(wanted))) {
    const main = body.tasks.find(({ role }) => role === undefined) ?? body.tasks[0]!
    return { task: main.name, port: Number(wanted) }
  }
  const names = declared.map(({ name }) => name).join(', ')
  const message = `must be a number from 1 to 65535${names && `, or a TCP port of ${body.job}: ${names}`}`
  throw parameterProblem([{ path: '?port', message }])
}

function admit(client: Duplex, clients: Set<Duplex>): void {
  if (clients.size >= httpLimits.forwardedConnections) {
    const detail = `${clients.size} connections are already forwarded to this node; close some, or try again later`
    throw new RequestProblem('overloaded', detail)
  }
  if (client.destroyed) return
  clients.add(client)
  client.once('close', () => clients.delete(client))
}

async function connect(backend: Backend, allocation: string, target: Target): Promise<Socket> {
  try {
    const connection = await connectToTask(backend, { allocation, task: target.task }, target.port)
    return connection.on('error', () => undefined)
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException
    const detail = `port ${target.port} of ${allocation} does not accept connections: ${message || code}`
    throw new RequestProblem('runtime-failed', detail)
  }
}
