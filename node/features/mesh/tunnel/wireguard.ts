/** A WireGuard interface: the kernel's, or else one of `wireguard-go`. Either stays when this process ends. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { readOrEmpty, succeeds } from '../../../base/attempt.ts'
import { run } from '../../../base/run.ts'
import { spawnDetached } from '../../../tasks/runtime/clean-start.ts'
import type { Peer, Setup } from './plan.ts'

export interface PeerStats {
  /** WireGuard changes it to wherever the last authentic packet came from. */
  readonly endpoint: string | undefined
  readonly allowedIps: string
  readonly hasPresharedKey: boolean
  readonly receivedBytes: number
  readonly sentBytes: number
}

const startMs = 10_000
const pollMs = 20
/** So many peers fit well into one command line. */
const peersPerCommand = 200
const reusedMs = 10_000

export class WireGuard {
  readonly name: string
  readonly #setup: Setup
  #last: { counters: string; at: number; stats: Promise<Map<string, PeerStats>> } | undefined

  constructor(name: string, setup: Setup) {
    this.name = name
    this.#setup = setup
  }

  /** Keeps an interface that exists, with its peers and sessions. */
  async open(): Promise<void> {
    const { privateKey, port, mtu } = this.#setup
    if (!(await this.#exists())) await this.#create()
    // WireGuard ends all sessions when it gets a key.
    if (!this.#hasIdentity(await this.#dump())) {
      // Node.js gives a child a socket, which cannot be opened as /dev/stdin. Arguments are visible to all users.
      const script = 'cat | wg set "$0" listen-port "$1" private-key /dev/stdin'
      await run(['sh', '-c', script, this.name, String(port)], privateKey)
    }
    await run(['ip', 'link', 'set', this.name, 'mtu', String(mtu), 'up'])
  }

  /** Like `stats`, but it seldom starts a program while no packet passes the interface. */
  recentStats(): Promise<Map<string, PeerStats>> {
    const counters = readOrEmpty('/proc/net/dev').split(`${this.name}:`)[1]?.split('\n', 1)[0] ?? ''
    const at = performance.now()
    if (this.#last?.counters !== counters || at - this.#last.at > reusedMs)
      this.#last = { counters, at, stats: this.stats() }
    return this.#last.stats
  }

  /** Returns the peers by key. Rejects if the interface is gone, or has another key or port. */
  async stats(): Promise<Map<string, PeerStats>> {
    this.#last = undefined
    const peers = new Map<string, PeerStats>()
    const dump = await this.#dump()
    if (!this.#hasIdentity(dump)) throw new Error(`${this.name} has another key or port`)
    for (const line of dump.trim().split('\n').slice(1)) {
      const [key, presharedKey, endpoint, allowedIps = '', , received, sent] = line.split('\t')
      peers.set(key!, {
        endpoint: endpoint === '(none)' ? undefined : endpoint,
        allowedIps,
        hasPresharedKey: presharedKey !== '(none)',
        receivedBytes: Number(received),
        sentBytes: Number(sent),
      })
    }
    return peers
  }

  /** Each change is the result of one of the functions below. */
  async change(changes: readonly (readonly string[])[]): Promise<void> {
    for (let at = 0; at < changes.length; at += peersPerCommand)
      await run(['wg', 'set', this.name, ...changes.slice(at, at + peersPerCommand).flat()])
    this.#last = undefined
  }

  #hasIdentity(dump: string): boolean {
    const [privateKey, , port] = dump.split('\t', 3)
    return privateKey === this.#setup.privateKey && Number(port) === this.#setup.port
  }

  #dump(): Promise<string> {
    return run(['wg', 'show', this.name, 'dump'])
  }

  /** `wg` also finds the `wireguard-go` of another network namespace, where the node's original may run. */
  async #exists(): Promise<boolean> {
    return (
      (await succeeds(run(['ip', 'link', 'show', this.name]))) && (await succeeds(this.#dump()))
    )
  }

  async #create(): Promise<void> {
    try {
      await run(['ip', 'link', 'add', this.name, 'type', 'wireguard'])
    } catch {
      await this.#startProgram()
    }
  }

  /** The program ends when its interface is deleted. */
  async #startProgram(): Promise<void> {
    // A second program has the interface for a moment before it fails, and `wg` would then configure the first one.
    if (await succeeds(this.#dump()))
      throw new Error(`another wireguard-go on this machine already runs ${this.name}`)
    const command = ['wireguard-go', '--foreground', this.name]
    const child = spawnDetached(command, {
      env: { PATH: process.env.PATH, LOG_LEVEL: 'silent' },
      stdio: 'ignore',
    })
    child.unref()
    let hasEnded = false
    const end = (): void => {
      hasEnded = true
    }
    once(child, 'exit').then(end, end)
    const endsAt = performance.now() + startMs
    while (!(await this.#exists())) {
      if (hasEnded || performance.now() > endsAt) {
        child.kill()
        throw new Error('the kernel has no WireGuard, and wireguard-go cannot create an interface')
      }
      await sleep(pollMs)
    }
  }
}

export function isConfigured({ block }: Peer, held: PeerStats | undefined): boolean {
  return held?.allowedIps === block && !held.hasPresharedKey
}

export function removePeer(key: string): string[] {
  return ['peer', key, 'remove']
}

export function setPeer({ key, block }: Peer, endpoint: string | undefined): string[] {
  const where = endpoint === undefined ? [] : ['endpoint', endpoint]
  return ['peer', key, 'allowed-ips', block, ...where]
}
