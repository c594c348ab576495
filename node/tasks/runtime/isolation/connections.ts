/** Asks the kernel whether a connection to the agent comes from a process of a task. */
import { readdirSync, readlinkSync } from 'node:fs'
import type { Socket } from 'node:net'
import { readProcess } from '../process-identity.ts'
import { addressIn, linesOf, tables } from './squatters.ts'

/** The groups are the local address and port, those of the other end, and the inode. */
const row = /^ *\d+: (\w+):(\w{4}) (\w+):(\w{4}) \w\w \S+ \S+ \S+ +\d+ +\d+ (\d+)/
/** No task nests its processes deeper, and pids that are reused meanwhile could lead in a circle. */
const depthMax = 64

/** Whether the other end belongs to the process, or to one that it has started. Both must share a network. */
export function isConnectionOf(pid: number, socket: Socket): boolean {
  const inode = inodeOfOtherEnd(socket)
  if (inode === undefined) return false
  const all = new Map(
    readdirSync('/proc').flatMap((name) => {
      const found = /^\d+$/.test(name) ? readProcess(Number(name)) : undefined
      return found ? [[found.pid, found] as const] : []
    }),
  )
  const isOfTask = (each: number, depth = 0): boolean => {
    const found = all.get(each)
    if (found === undefined || depth === depthMax) return false
    return each === pid || found.session === pid || isOfTask(found.parent, depth + 1)
  }
  return [...all.keys()].some((each) => isOfTask(each) && hasSocket(each, inode))
}

function inodeOfOtherEnd(socket: Socket): string | undefined {
  const plain = (address = '') => address.replace(/^::ffff:/, '')
  const is = (listed: string, port: string, address?: string, number?: number) =>
    Number.parseInt(port, 16) === number && plain(addressIn(listed)) === plain(address)
  for (const table of tables)
    for (const line of linesOf(table)) {
      const [, own, ownPort, other, otherPort, inode] = row.exec(line) ?? []
      if (inode === undefined || inode === '0') continue
      const isFrom = is(own!, ownPort!, socket.remoteAddress, socket.remotePort)
      if (isFrom && is(other!, otherPort!, socket.localAddress, socket.localPort)) return inode
    }
  return undefined
}

/** A process may end and close its files meanwhile, and only root may look at those of other users. */
function hasSocket(pid: number, inode: string): boolean {
  const tried = <T>(read: () => T): T | undefined => {
    try {
      return read()
    } catch {
      return undefined
    }
  }
  const files = tried(() => readdirSync(`/proc/${pid}/fd`)) ?? []
  return files.some(
    (fd) => tried(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === `socket:[${inode}]`,
  )
}
