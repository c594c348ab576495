/** kubectl waits for a roll-out at an agent that is killed. Its server is one name with the addresses of all agents. */
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import type { KubectlBed, Outcome } from './bed.ts'
import { container, file, workload } from './story.ts'

const [host, port] = ['api.localhost', 6443]
const addressOf = (index: number) => `127.0.1.${index + 1}`

/** The pod is not ready until somebody makes the file, so the clients are certain to wait when their agent dies. */
const probe = { exec: { command: ['test', '-e', '/tmp/go'] }, periodSeconds: 1, timeoutSeconds: 30 }
const gated = workload(
  'Deployment',
  'gated',
  {},
  { containers: [container({ readinessProbe: probe })], nodeName: 'n5' },
)

const waiting = `${file('gated.json', gated)}k apply -f gated.json
named() {
  unshare --mount sh -c 'mount --bind hosts /etc/hosts; exec "$@"' - "$K" --server=http://${host}:${port} "$@"
}
named rollout status deploy/gated --timeout=2m > status 2>&1 & status=$!
named wait --for=condition=Available deploy/gated --timeout=2m -v=6 > waited 2>&1 & waited=$!
soon Waiting cat status; soon 'watch=true' cat waited > /dev/null; soon Running k get po; touch waiting
soon killed ls > /dev/null; k exec deploy/gated -- touch /tmp/go
wait $status; wait $waited; tail -n 1 status waited`

export const afterFailover = /successfully rolled out.*condition met/s

/** The agents of a trial share one machine, so each gets an address with the common port from a relay. */
async function relay({ api }: LocalAgent, index: number): Promise<Server> {
  const server = createServer((client) => {
    const agent = connect(Number(new URL(api).port), '127.0.0.1')
    client.on('error', () => agent.destroy()).pipe(agent)
    agent.on('error', () => client.destroy()).pipe(client)
  })
  await once(server.listen(port, addressOf(index)), 'listening')
  return server.unref()
}

export async function failOver(bed: KubectlBed): Promise<Outcome> {
  const { agents, directory } = bed.cluster
  const relays = await Promise.all(agents.map(relay))
  writeFileSync(
    join(directory, 'hosts'),
    agents.map((_, i) => `${addressOf(i)} ${host}\n`).join(''),
  )
  let ended: Outcome | undefined
  const outcome = bed.run(waiting, agents.at(-1)!, 'default').then((each) => (ended = each))
  await until(
    () => ended !== undefined || existsSync(join(directory, 'waiting')),
    'both clients wait',
    200_000,
  )
  const connections = await new Promise((resolve) =>
    relays[0]!.getConnections((_, count) => resolve(count)),
  )
  relays[0]!.close()
  await agents[0]!.kill()
  writeFileSync(join(directory, 'killed'), '')
  const { code, text } = await outcome
  for (const each of relays) each.close()
  return Number(connections) >= 2
    ? { code, text }
    : { code: -1, text: `${text}the clients were not at the killed agent` }
}
