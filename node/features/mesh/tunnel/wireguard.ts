/** A WireGuard interface: the kernel's, or else one of `wireguard-go`. Either stays when this process ends. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { succeeds } from '../../../base/attempt.ts'
import { run } from '../../../base/run.ts'
import { spawnDetached } from '../../../tasks/runtime/clean-start.ts'
import type { Peer, Setup } from './plan.ts'

export interface PeerStats {
  /** WireGuard changes it to wherever the last authentic packet came from. */
  readonly endpoint: string | undefined
  readonly receivedBytes: number
  readonly sentBytes: number
}

const startMs = 10_000
const pollMs = 20
/** So many peers fit well into one command line. */
const peersPerCommand = 200

export class WireGuard {
  readonly name: string

  constructor(name: string) {
    this.name = name
  }

  /** Keeps an interface that exists, with its peers and sessions. */
  async open({ privateKey, port, mtu }: Setup): Promise<void> {
    if (!(await this.#exists())) await this.#create()
    const [, ownKey, ownPort] = /^(\S+)\t\S+\t(\d+)/.exec(await this.#dump()) ?? []
    // WireGuard ends all sessions when it gets a key.
    if (ownKey !== privateKey || Number(ownPort) !== port) {
      // Node.js gives a child a socket, which cannot be opened as /dev/stdin. Arguments are visible to all users.
      const script = 'cat | wg set "$0" listen-port "$1" private-key /dev/stdin'
      await run(['sh', '-c', script, this.name, String(port)], privateKey)
    }
    await run(['ip', 'link', 'set', this.name, 'mtu', String(mtu), 'up'])
  }

  /** Returns the peers by key. Rejects if the interface is gone. */
  async stats(): Promise<Map<string, PeerStats>> {
    const peers = new Map<string, PeerStats>()
    for (const line of (await this.#dump()).trim().split('\n').slice(1)) {
      const [key, , endpoint, , , received, sent] = line.split('\t')
      peers.set(key!, {
        endpoint: endpoint === '(none)' ? undefined : endpoint,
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
  }

  #dump(): Promise<string> {
    return run(['wg', 'show', this.name, 'dump'])
  }

  #exists(): Promise<boolean> {
    return succeeds(this.#dump())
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

export function removePeer(key: string): string[] {
  return ['peer', key, 'remove']
}

export function setPeer({ key, block }: Peer, endpoint: string | undefined): string[] {
  const where = endpoint === undefined ? [] : ['endpoint', endpoint]
  return ['peer', key, 'allowed-ips', block, ...where]
}
