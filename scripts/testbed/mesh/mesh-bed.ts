/** Agents in several sites with the mesh on. Each node runs one service, which is named after it. */

import { spawnSync } from 'node:child_process'
import { chmodSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { findLacks } from '../../../node/features/mesh/lacks.ts'
import type { MeshPath, MeshPaths } from '../../../protocol/contract/mesh.ts'
import { describeLacks } from '../../../protocol/records/mesh.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import { untilAnswer } from '../../cluster/wait.ts'
import { type AllocationShape, nodes, runningOf } from '../client/shapes.ts'
import { outputOf } from '../exec.ts'
import { NatBed, type NatHost, whyNoNatBed } from '../natbed.ts'
import { HeldConnection } from './held-connection.ts'

const talk = [process.execPath, fileURLToPath(new URL('./talk.mjs', import.meta.url))]
export const patienceMs = 90_000
export const echoPort = 7

export function whyNoMeshBed(): string | undefined {
  const lacks = findLacks()
  if (lacks.length > 0) return `the mesh needs ${describeLacks(lacks)}`
  return whyNoNatBed() ?? (spawnSync('tcpdump', ['--version']).error && 'it needs tcpdump')
}

export class MeshBed {
  readonly net = new NatBed()
  readonly hosts: NatHost[] = []
  readonly #held: HeldConnection[] = []

  /** The public hosts are one site, and each router has its own. */
  async add(
    host: NatHost,
    flags: readonly string[] = [],
    env: NodeJS.ProcessEnv = {},
  ): Promise<LocalAgent> {
    // Programs that refuse to run as root have to reach their volumes.
    chmodSync(this.net.directory, 0o755)
    this.hosts.push(host)
    return await this.net.add(host, {
      flags: ['--labels', `site=${host[0]}`, '--on-stop', 'keep', ...flags],
      env: { STARLING_NAMES: 'auto', ...env },
    })
  }

  agent(host: NatHost): LocalAgent {
    return this.net.agents.find(({ name }) => name === host)!
  }

  /** Resolves with what the command prints. */
  async on(host: NatHost, ...command: string[]): Promise<string> {
    return await outputOf([...this.net.wrap(host), ...command], { timeout: 300_000 })
  }

  /** `http` goes into its HTTP port, and `service` into its HTTP service. */
  async serve(
    host: NatHost,
    { id = host, http = {}, service = {}, env = {}, services = [] }: Served = {},
  ): Promise<void> {
    const ports = [
      { name: 'http', ...http },
      { name: 'echo' },
      { name: 'packets', protocol: 'udp' },
    ]
    const job = {
      id,
      constraints: [{ attribute: 'node.name', operator: '=', value: host }],
      update: { minHealthyTime: '1s' },
      tasks: [
        {
          name: 'main',
          process: { command: [...talk, 'serve', id] },
          env,
          ports,
          checks: [{ type: 'tcp', port: 'http', interval: '1s' }],
          stopGrace: '1s',
        },
      ],
      services: [
        { name: id, port: 'http', ...service },
        { name: `${id}-echo`, port: 'echo', listen: echoPort },
        ...services,
      ],
    }
    const answer = await this.net.agents[0]!.request('POST', '/v1/jobs?upsert=true', job)
    if (!answer.ok) throw new Error(`${id} was refused: ${await answer.text()}`)
  }

  /** Waits until the job has one instance, which is healthy and meets the condition. */
  async instance(job: string, meets = (_instance: Instance): boolean => true): Promise<Instance> {
    const [found] = await untilAnswer(
      async () => (await runningOf(this.net.cluster.running[0]!, job)) as Instance[],
      (all) => all.length === 1 && all[0]!.healthy && meets(all[0]!),
      `${job} has its instance`,
      patienceMs,
    )
    return found!
  }

  async addressOf(service: string): Promise<string> {
    const agent = this.net.agents.find(({ isRunning }) => isRunning)!
    return (await agent.get<{ address: string }>(`/v1/services/${service}`)).address
  }

  /** Returns the answers, each of which is the name of a service and the caller's address, or `failed`. */
  async ask(host: NatHost, ...urls: string[]): Promise<string[]> {
    return (await this.on(host, ...talk, 'ask', ...urls)).trim().split('\n')
  }

  /** Waits until each of the hosts reaches the service of each one by its virtual IP. */
  async allReach(hosts: readonly NatHost[] = this.hosts): Promise<void> {
    const urls = await Promise.all(hosts.map(async (to) => `http://${await this.addressOf(to)}`))
    for (const from of hosts) {
      const reachesAll = async (): Promise<boolean> => {
        const answers = await this.ask(from, ...urls)
        return hosts.every((to, i) => answers[i]!.startsWith(`${to} `))
      }
      await until(reachesAll, `${from} reaches every service`, patienceMs, 250)
    }
  }

  /** Opens a connection to the virtual IP of the other host's echo service. */
  async hold(from: NatHost, to: NatHost): Promise<HeldConnection> {
    return await this.holdAt(from, await this.addressOf(`${to}-echo`), echoPort)
  }

  async holdAt(
    from: NatHost,
    host: string,
    port: number,
    protocol: 'tcp' | 'udp' = 'tcp',
  ): Promise<HeldConnection> {
    const mode = protocol === 'tcp' ? 'hold' : 'hold-udp'
    const command = [...this.net.wrap(from), ...talk, mode, host, String(port)]
    const held = new HeldConnection(`from ${from} to ${protocol}://${host}:${port}`, command)
    this.#held.push(held)
    await held.flows()
    return held
  }

  /** `via` is the name of a node. */
  async path(from: NatHost, to: NatHost, query = ''): Promise<MeshPath | undefined> {
    const agent = this.agent(from)
    const all = await nodes(agent)
    const { paths } = await agent.get<MeshPaths>(`/v1/mesh/paths${query}`)
    const path = paths.find(({ node }) => node === all.find(({ name }) => name === to)?.id)
    return path && { ...path, via: all.find(({ id }) => id === path.via)?.name }
  }

  /** Resolves with the time that it took. */
  awaitPath(from: NatHost, to: NatHost, kind: MeshPath['kind']): Promise<number> {
    const hasKind = async (): Promise<boolean> => (await this.path(from, to))?.kind === kind
    return until(hasKind, `the path from ${from} to ${to} is ${kind}`, patienceMs, 250)
  }

  down(): void {
    for (const held of this.#held) held.close()
    this.net.down()
  }
}

export interface Served {
  readonly id?: string
  readonly http?: object
  readonly service?: object
  readonly env?: object
  /** Further services. */
  readonly services?: readonly object[]
}

export interface Instance extends AllocationShape {
  /** Where its host ports are reached. */
  readonly host: string
}
