/** Reads the socket tables of a network namespace from /proc. */

import { closeSync, existsSync, openSync, readSync } from 'node:fs'
import { readFile, readlink } from 'node:fs/promises'
import { SocketAddress } from 'node:net'

export interface SocketRow {
  /** In the kernel's hexadecimal form. */
  readonly address: string
  readonly port: number
  /** The address and port of the other end, as the kernel writes them. */
  readonly peer: string
  readonly state: 'listening' | 'established' | 'other'
  readonly uid: number
  /** 0 if no process has the socket any more. */
  readonly inode: number
}

/** A process in the namespace. */
export type Namespace = number | 'self'

const row =
  /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) ([0-9A-F]+:[0-9A-F]{4}) (\w\w)(?: \S+ \S+ \S+ +(\d+) +\d+ (\d+))?/gm

/** A UDP socket without a peer counts as listening. `ports` leaves out the sockets at other local ports. */
export function parseSockets(table: string, ports?: readonly number[]): SocketRow[] {
  const rows: SocketRow[] = []
  for (const [, address, digits, peer, code, uid, inode] of table.matchAll(row)) {
    const port = Number.parseInt(digits!, 16)
    if (ports !== undefined && !ports.includes(port)) continue
    const state = peer!.endsWith(':0000') ? 'listening' : code === '01' ? 'established' : 'other'
    rows.push({
      address: address!,
      port,
      peer: peer!,
      state,
      uid: Number(uid),
      inode: Number(inode),
    })
  }
  return rows
}

/** A node may stop a hundred tasks at once. They share what is read. */
const readings = new Map<string, Promise<string>>()

/** Empty where the table cannot be read. */
export function readSockets(namespace: Namespace, protocol: 'tcp' | 'udp'): Promise<string> {
  const file = `/proc/${namespace}/net/${protocol}`
  let reading = readings.get(file)
  if (reading === undefined) {
    const tables = [file, `${file}6`].map((each) => readFile(each, 'latin1').catch(() => ''))
    reading = Promise.all(tables).then((texts) => {
      readings.delete(file)
      return texts.join('\n')
    })
    readings.set(file, reading)
  }
  return reading
}

/** False also if the agent may not look into the process. */
export async function hasOwnNetwork(pid: number): Promise<boolean> {
  const [own, other] = await Promise.all(
    ['self', pid].map((each) => readlink(`/proc/${each}/ns/net`).catch(() => undefined)),
  )
  return other !== undefined && other !== own
}

export const tcpTables = ['/proc/net/tcp', '/proc/net/tcp6']

/** Reads only as far as the caller iterates. Listeners come before the many connections of a busy machine. */
export function* socketsIn(table: string): Generator<SocketRow> {
  if (!existsSync(table)) return
  const file = openSync(table, 'r')
  const buffer = Buffer.allocUnsafe(4096)
  try {
    let rest = ''
    for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer)) {
      const text = rest + buffer.toString('latin1', 0, length)
      const end = text.lastIndexOf('\n') + 1
      rest = text.slice(end)
      yield* parseSockets(text.slice(0, end))
    }
  } finally {
    closeSync(file)
  }
}

/** The kernel writes each four bytes of an address in reverse, on both architectures that have a release. */
export function addressIn(hexadecimal: string): string {
  const bytes = Buffer.from(hexadecimal, 'hex').swap32()
  if (bytes.length === 4) return bytes.join('.')
  const address = bytes.toString('hex').match(/.{4}/g)!.join(':')
  return new SocketAddress({ address, family: 'ipv6' }).address
}
