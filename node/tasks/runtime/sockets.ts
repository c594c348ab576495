/** Reads the socket tables of a network namespace from /proc. */
import { readFile, readlink } from 'node:fs/promises'

export interface SocketRow {
  /** In the kernel's hexadecimal form. */
  readonly address: string
  readonly port: number
  /** The address and port of the other end, as the kernel writes them. */
  readonly peer: string
  readonly state: 'listening' | 'established' | 'other'
}

/** A process in the namespace. */
export type Namespace = number | 'self'

const row = /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) ([0-9A-F]+:[0-9A-F]{4}) ([0-9A-F]{2})/gm

/** A UDP socket without a peer counts as listening. `ports` leaves out the sockets at other local ports. */
export function parseSockets(table: string, ports?: readonly number[]): SocketRow[] {
  const rows: SocketRow[] = []
  for (const [, address, digits, peer, code] of table.matchAll(row)) {
    const port = Number.parseInt(digits!, 16)
    if (ports !== undefined && !ports.includes(port)) continue
    const state = peer!.endsWith(':0000') ? 'listening' : code === '01' ? 'established' : 'other'
    rows.push({ address: address!, port, peer: peer!, state })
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
