/**
 * Isolated processes share the network of their machine, so one of them can take a port of the agent while that is
 * restarted. It would then get the tokens of other teams, and keep the agent from starting. The kernel lists the user
 * of each socket, and that tells such a process from the agent.
 */
import { spawnSync } from 'node:child_process'
import type { Socket } from 'node:net'
import { addressIn, type SocketRow, socketsIn, tcpTables } from '../sockets.ts'
import { FolderUsers, isFolderUser } from './folder-users.ts'

const wildcards = ['0.0.0.0', '::']

/**
 * Whether the other end of this connection is an isolated process of another folder than the caller's. It has to be
 * asked after the connection is made, because the port can change hands at any moment before that.
 */
export function leadsToSquatter({ localAddress, remoteAddress = '', remotePort = 0 }: Socket) {
  if (localAddress !== remoteAddress && !remoteAddress.startsWith('127.')) return false
  const answering = [remoteAddress, `::ffff:${remoteAddress}`, ...wildcards]
  let hasListener = false
  for (const table of tcpTables)
    for (const { address: listed, port, state, uid } of socketsIn(table)) {
      const isListening = state === 'listening'
      if (!isListening && hasListener) break
      if (port !== remotePort) continue
      const address = addressIn(listed)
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
    const uids = new Set(socketsAt(port).map(({ uid }) => uid))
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
  const isHeld = () =>
    socketsAt(port).some((each) => each.uid === uid && each.state === 'listening')
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  for (let tries = 0; tries < 100 && isHeld(); tries++) Atomics.wait(sleeper, 0, 0, 20)
}

function socketsAt(port: number): SocketRow[] {
  return tcpTables.flatMap((table) => [...socketsIn(table)].filter((each) => each.port === port))
}
