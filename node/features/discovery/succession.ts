/**
 * After an upgrade, the names process starts its successor, which is as new as the agent, and gives it the sockets on
 * which it listens. So no connection is refused meanwhile. Those that are open stay with the old process, which ends
 * with the last of them. The two talk over the channel that Node.js makes between a process and its child.
 */
import type { ChildProcess, SendHandle } from 'node:child_process'
import type { Socket as UdpSocket } from 'node:dgram'
import type { Server } from 'node:net'
import { spawn } from '../../base/spawn.ts'
import { networkFile } from './service-network.ts'
import type { WantedSocket } from './socket-maker.ts'
import type { MakeSockets } from './sockets.ts'

type ToSuccessor = { readonly type: 'socket'; readonly index: number } | { readonly type: 'all' }

type ToPredecessor =
  /** From now on agents reach the successor. */
  | { readonly type: 'reachable' }
  | { readonly type: 'wants'; readonly wanted: readonly WantedSocket[] }
  | { readonly type: 'serves' }

export interface Estate {
  readonly network: number
  find(wanted: WantedSocket): Server | UdpSocket | undefined
  onReachable(): void
  onServed(): void
  /** The successor has ended. */
  onEnd(): void
}

export function startSuccessor([program, ...rest]: readonly string[], estate: Estate): void {
  const stdio = ['ignore', 'ignore', 'ignore', 'ipc', estate.network] as const
  const child = spawn(program!, rest, { cwd: '/', detached: true, stdio: [...stdio] })
  const end = () => estate.onEnd()
  child.once('error', end).once('exit', end)
  child.on('message', (message: ToPredecessor) => {
    if (message.type === 'reachable') estate.onReachable()
    else if (message.type === 'wants') give(child, message.wanted, estate)
    else if (message.type === 'serves') estate.onServed()
  })
}

function give(child: ChildProcess, wanted: readonly WantedSocket[], estate: Estate): void {
  const say = (message: ToSuccessor, socket?: SendHandle) => child.send(message, socket)
  wanted.forEach((each, index) => {
    const socket = estate.find(each)
    if (socket !== undefined) say({ type: 'socket', index }, socket)
  })
  say({ type: 'all' })
}

/** The process that has started this one, if it was a names process. */
export class Predecessor {
  readonly network = networkFile
  #hasGiven = false

  static find(): Predecessor | undefined {
    return process.send === undefined ? undefined : new Predecessor()
  }

  get isThere(): boolean {
    return process.connected
  }

  onEnd(listener: () => void): void {
    process.once('disconnect', listener)
  }

  say(message: ToPredecessor): void {
    if (this.isThere) process.send!(message)
  }

  /** The first sockets come from the predecessor, as far as it has them. */
  before(make: MakeSockets): MakeSockets {
    return async (wanted, take) => {
      if (this.#hasGiven) return await make(wanted, take)
      this.#hasGiven = true
      const given = new Set<WantedSocket>()
      await this.#ask(wanted, (each, socket) => {
        given.add(each)
        take(each, socket)
      })
      this.say({ type: 'serves' })
      await make(
        wanted.filter((each) => !given.has(each)),
        take,
      )
    }
  }

  #ask(wanted: readonly WantedSocket[], take: Parameters<MakeSockets>[1]): Promise<void> {
    return new Promise((resolve) => {
      const hear = (message: ToSuccessor, socket: unknown) => {
        if (message.type === 'socket') take(wanted[message.index]!, socket as Server | UdpSocket)
        else resolve()
      }
      process.on('message', hear).once('disconnect', resolve)
      this.say({ type: 'wants', wanted })
    })
  }
}
