/** Agents in several places, on public addresses and behind NAT. natbed.sh lists the hosts and their addresses. */
import { type ChildProcess, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { NewJoinToken } from '../../node/features/join/routes.ts'
import { program } from '../cluster/checkout.ts'
import { type LocalAgent, LocalCluster, until } from '../cluster/cluster.ts'
import { forwardPort, whyNoNetBed } from './netbed.ts'
import { testbed } from './shell-scripts.ts'

export type PublicHost = 'p1' | 'p2' | 'p3'
export type NatHost = PublicHost | 'a1' | 'a2' | 'b1' | 'c1' | 'd1'
export type NatRouter = 'ra' | 'rb' | 'rc' | 'rd'

export interface NatAgentOptions {
  /** @default that of the host */
  readonly name?: string
  /** Further flags of `starling agent`. */
  readonly flags?: readonly string[]
  /** For example `STARLING_NAMES: 'auto'`, without which services have no addresses. */
  readonly env?: NodeJS.ProcessEnv
  /** `scripts/starling` of another checkout. */
  readonly program?: string
}

const firstPort = 4601
const patienceMs = 60_000

export class NatBed {
  readonly cluster = new LocalCluster({
    agents: 0,
    wrap: (index) => this.wrap(this.#hosts[index]!),
    hostOf: () => '0.0.0.0',
    reach: async (index, port) => {
      this.#forwarders.push(await forwardPort(this.wrap(this.#hosts[index]!), port))
    },
  })
  readonly agents = this.cluster.agents
  readonly directory = this.cluster.directory
  readonly #name = process.pid.toString(36)
  readonly #forwarders: ChildProcess[] = []
  readonly #hosts: NatHost[] = []

  constructor() {
    this.#run('up')
    process.once('exit', this.down)
  }

  /** The words that run a command on the host. */
  wrap(host: NatHost | NatRouter): string[] {
    return ['nsenter', `--net=/run/netns/natbed-${this.#name}-${host}`]
  }

  /**
   * Starts an agent, and does not wait for it. The first one begins a cluster, and must be on a public host. The others
   * join as its join command says. The first agent of a host listens on port 4601, and further ones on the next ports.
   */
  async add(host: NatHost, options: NatAgentOptions = {}): Promise<LocalAgent> {
    const { name = host, flags = [], env = {} } = options
    const made = await this.#joinToken()
    const keyFile = join(this.directory, `${name}.key`)
    if (made === undefined) spawnSync(options.program ?? program, ['init', keyFile])
    const peerPort = firstPort + this.#hosts.filter((each) => each === host).length
    this.#hosts.push(host)
    return await this.cluster.addWith({
      name,
      keyFile,
      env,
      program: options.program,
      peerPort,
      join: made?.join ?? [],
      flags: [...(made === undefined ? [] : ['--join-token', made.token]), ...flags],
    })
  }

  /** Waits until each of these agents sees exactly so many alive. */
  whole(agents = this.cluster.running): Promise<void> {
    return this.cluster.whole(patienceMs, agents)
  }

  /** With `hard` the router takes a random source port for each flow. */
  nat(router: Exclude<NatRouter, 'rc'>, kind: 'easy' | 'hard'): void {
    this.#run('nat', router, kind)
  }

  /** It gets the address 198.51.100.`to`. */
  move(host: PublicHost | Exclude<NatRouter, 'rc'>, to: number): void {
    this.#run('move', host, String(to))
  }

  /** 100 is an outage of which nobody is told, and 0 ends it. */
  lose(host: PublicHost | NatRouter, percent: number): void {
    this.#run('lose', host, String(percent))
  }

  udp(host: PublicHost | NatRouter, state: 'on' | 'off'): void {
    this.#run('udp', host, state)
  }

  /** Kills the agents and their tasks, and removes everything. */
  readonly down = (): void => {
    process.off('exit', this.down)
    for (const child of this.#forwarders) child.kill('SIGKILL')
    this.cluster.endAtOnce()
    this.#run('down')
  }

  async #joinToken(): Promise<NewJoinToken | undefined> {
    const [first] = this.cluster.running
    if (first === undefined) return undefined
    await until(async () => (await first.aliveCount()) > 0, `${first.name} is up`, patienceMs)
    const answer = await first.request('POST', '/v1/join-tokens', {})
    if (!answer.ok) throw new Error(`${first.name} gives no join token: ${await answer.text()}`)
    return (await answer.json()) as NewJoinToken
  }

  #run(...args: string[]): void {
    testbed('natbed.sh', args, 30_000, { BED: this.#name })
  }
}

/** Why this machine cannot have such hosts, or undefined. */
export function whyNoNatBed(): string | undefined {
  return whyNoNetBed() ?? (spawnSync('nft', ['-v']).error && 'NAT needs nft')
}
