/**
 * Isolated processes share the network of their machine, so one of them can take a port of the agent while that is
 * restarted. It would then get the tokens of other teams, and keep the agent from starting. The kernel lists the user
 * of each socket, and that tells such a process from the agent.
 */
import { spawnSync } from 'node:child_process'
import { closeSync, existsSync, openSync, readSync } from 'node:fs'
import { type Socket, SocketAddress } from 'node:net'
import { FolderUsers, isFolderUser } from './folder-users.ts'

interface Listed {
  readonly address: string
  readonly isListening: boolean
  readonly uid: number
}

export const tables = ['/proc/net/tcp', '/proc/net/tcp6']
const wildcards = ['0.0.0.0', '::']
/** The groups are the local address, its port, the state and the user. */
const row = /^ *\d+: (\w+):(\w{4}) \S+ (\w\w) \S+ \S+ \S+ +(\d+) /

/**
 * Whether the other end of this connection is an isolated process of another folder than the caller's. It has to be
 * asked after the connection is made, because the port can change hands at any moment before that.
 */
export function leadsToSquatter({ localAddress, remoteAddress = '', remotePort = 0 }: Socket) {
  if (localAddress !== remoteAddress && !remoteAddress.startsWith('127.')) return false
  const answering = [remoteAddress, `::ffff:${remoteAddress}`, ...wildcards]
  let hasListener = false
  for (const table of tables)
    for (const { address, isListening, uid } of socketsAt(table, remotePort, () => hasListener)) {
      if (!answering.includes(address)) continue
      if (isFolderUser(uid) && uid !== process.getuid?.()) return true
      hasListener ||= isListening && (address !== '0.0.0.0' || !remoteAddress.includes(':'))
    }
  return false
}

/**
 * Kills all isolated processes of each folder that has one of these ports, since they can pass a socket on among each
 * other. Only the users of this data directory are touched. Returns a sentence for each folder.
 */
export function evictSquatters(dataDir: string, ports: readonly number[]): string[] {
  const users = new FolderUsers(dataDir)
  if (users.isEmpty) return []
  return ports.flatMap((port) => {
    const uids = new Set(
      tables.flatMap((table) => [...socketsAt(table, port)].map(({ uid }) => uid)),
    )
    return [...uids].flatMap((uid) => {
      const folder = users.folderOf(uid)
      if (folder === undefined) return []
      // The kernel sends this signal to all processes of the user at once, so none can fork its way out.
      spawnSync('/bin/sh', ['-c', 'kill -9 -1'], { uid, gid: uid, cwd: '/', env: {} })
      awaitRelease(port, uid)
      return `a process of the folder "${folder}" had the agent's port ${port}, so that folder's processes were killed`
    })
  })
}

/** A process that is killed closes its files within milliseconds, unless it hangs in the kernel. */
function awaitRelease(port: number, uid: number): void {
  const isHeld = (table: string) =>
    [...socketsAt(table, port)].some((each) => each.uid === uid && each.isListening)
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  for (let tries = 0; tries < 100 && tables.some(isHeld); tries++) Atomics.wait(sleeper, 0, 0, 20)
}

/** Listeners come first. A busy machine has many connections after them, which are left out if `isEnough` says so. */
function* socketsAt(table: string, port: number, isEnough = () => false): Generator<Listed> {
  for (const line of linesOf(table)) {
    const [, address, itsPort, state, uid] = row.exec(line) ?? []
    if (address === undefined) continue
    const isListening = state === '0A'
    if (!isListening && isEnough()) return
    if (Number.parseInt(itsPort!, 16) === port)
      yield { address: addressIn(address), isListening, uid: Number(uid) }
  }
}

export function* linesOf(path: string): Generator<string> {
  if (!existsSync(path)) return
  const [file, buffer] = [openSync(path, 'r'), Buffer.allocUnsafe(4096)]
  try {
    let rest = ''
    for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer)) {
      const lines = (rest + buffer.toString('latin1', 0, length)).split('\n')
      rest = lines.pop()!
      yield* lines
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
