/** How agents and the names process talk: lines of JSON, on a socket that only root can open. */

import type { RemoteInfo } from 'node:dgram'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import type { Traffic } from '../autoscale/traffic/meters.ts'
import type { FromHost, ToHost } from '../host-state/messages.ts'
import type { FromTunnel, ToTunnel } from '../mesh/tunnel/plan.ts'
import type { NameTable } from './table.ts'
import type { TableChanges } from './table-changes.ts'

/** With this argument, the process reads an `Inheritance` from its standard input. */
export const activationFlag = '--activated'
/** The descriptor of its connection to the agent that has spawned it. */
export const agentFile = 3

/**
 * What an agent gives to the process that it spawns. Numbers are descriptors, and bytes are in base64. The program on
 * disk may be newer than the agent, so fields may only be added.
 */
export interface Inheritance {
  readonly cluster: string
  readonly table?: NameTable | undefined
  readonly control: number
  readonly listeners: readonly (readonly [key: string, file: number])[]
  readonly agents: readonly { readonly file: number; readonly sent: string }[]
  readonly connections: readonly number[]
  readonly datagrams: readonly Datagram[]
}

export interface Datagram {
  /** The listener that has received it. */
  readonly key: string
  readonly bytes: string
  readonly sender: RemoteInfo
}

/** What a process of this release can do. */
export const abilities = { takesChanges: true, hostsTunnel: true, keepsHostState: true } as const

export type FromAgent =
  | {
      readonly type: 'hello'
      readonly cluster: string
      readonly version: string
      /** Starts a names process of this version, which takes over from one of another version. */
      readonly command?: readonly string[]
    }
  | { readonly type: 'table'; readonly table: NameTable }
  /** What is different from the table that it has told. */
  | { readonly type: 'changes'; readonly changes: TableChanges }
  /** Answers a `Lookup`, after the changes that it has caused. */
  | { readonly type: 'resolved'; readonly service: string }
  /** It may be sent only to a process that `hostsTunnel`. */
  | { readonly type: 'tunnel'; readonly message: ToTunnel }
  /** It may be sent only to a process that `keepsHostState`. */
  | { readonly type: 'host'; readonly message: ToHost }
  /** Another process keeps the tunnel and the rules of this node from now on. It needs no `hello`. */
  | { readonly type: 'takeover'; readonly suffix: string }
  /** The agent ends, and so does what it runs. */
  | { readonly type: 'goodbye' }

/** `isServing`: the addresses on this machine are those of the agent's cluster. */
export interface ToAgent {
  readonly isServing: boolean
  /** What does not work, for a person. */
  readonly trouble?: string | undefined
  /** Rules of the kernel pass some of the connections on. */
  readonly usesKernel?: boolean
  /** Processes of older releases do not, and have to be told the whole table. */
  readonly takesChanges?: boolean
  /** It can run the tunnel of the mesh. Processes of older releases cannot. */
  readonly hostsTunnel?: boolean
  readonly keepsHostState?: boolean
  /** Only the agent whose table counts is told. */
  readonly traffic?: Traffic
}

/** Only an agent that has sent a `tunnel` message gets these. */
export interface TunnelNews {
  readonly tunnel: FromTunnel
}

/** Only an agent that has sent a `host` message gets these. */
export interface HostNews {
  readonly host: FromHost
}

/** Only an agent whose table `isPartial` or has `demands` gets these. */
export interface Lookup {
  readonly lookUp: string
}

export function toLine(message: FromAgent | ToAgent | TunnelNews | HostNews | Lookup): string {
  return `${JSON.stringify(message)}\n`
}

export function readMessages<Message>(stream: Readable, take: (message: Message) => void): void {
  const lines = createInterface({ input: stream, crlfDelay: Number.POSITIVE_INFINITY })
  // The reader repeats the errors of its stream, which the owner of the stream handles.
  lines.on('error', () => undefined)
  // What is left at the end is half a line of a writer that was killed.
  lines.on('line', (line) => stream.readableEnded || take(JSON.parse(line)))
}
