/** Asks the kernel whether a connection to the agent comes from a process of a task. */
import { readdirSync, readlinkSync } from 'node:fs'
import type { Socket } from 'node:net'
import { attempt } from '../../../base/attempt.ts'
import { allPids, readProcess } from '../process-identity.ts'
import { addressIn, socketsIn, tcpTables } from '../sockets.ts'

/** No task nests its processes deeper, and pids that are reused meanwhile could lead in a circle. */
const depthMax = 64

/** Whether the other end belongs to the process, or to one that it has started. Both must share a network. */
export function isConnectionOf(pid: number, socket: Socket): boolean {
  const inode = inodeOfOtherEnd(socket)
  if (inode === undefined) return false
  const all = new Map(allPids().map((each) => [each, readProcess(each)]))
  const isOfTask = (each: number, depth = 0): boolean => {
    const found = all.get(each)
    if (found === undefined || depth === depthMax) return false
    return each === pid || found.session === pid || isOfTask(found.parent, depth + 1)
  }
  return [...all.keys()].some((each) => isOfTask(each) && hasSocket(each, inode))
}

function inodeOfOtherEnd(socket: Socket): number | undefined {
  const plain = (address = '') => address.replace(/^::ffff:/, '')
  const is = (listed: string, port: number, address?: string, number?: number) =>
    port === number && plain(addressIn(listed)) === plain(address)
  for (const table of tcpTables)
    for (const { address, port, peer, inode } of socketsIn(table)) {
      if (!inode || !is(address, port, socket.remoteAddress, socket.remotePort)) continue
      const [other, digits] = peer.split(':')
      if (is(other!, Number.parseInt(digits!, 16), socket.localAddress, socket.localPort))
        return inode
    }
  return undefined
}

/** A process may end and close its files meanwhile, and only root may look at those of other users. */
function hasSocket(pid: number, inode: number): boolean {
  const files = attempt(() => readdirSync(`/proc/${pid}/fd`)) ?? []
  return files.some(
    (fd) => attempt(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === `socket:[${inode}]`,
  )
}
