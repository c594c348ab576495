/** Opens the socket at which agents reach the service discovery process. */
import { once } from 'node:events'
import { chmodSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import type { Server } from 'node:net'
import { dirname } from 'node:path'
import { removeDeadSockets } from './dead-sockets.ts'

/** Only the process that has the link may call this, since it takes the place of a socket that is there. */
export async function listenForAgents(server: Server, path: string): Promise<void> {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  chmodSync(dirname(path), 0o700)
  // The name is taken over in one step from a process that still listens. When that ends, it removes its own name.
  const own = `${path}.${process.pid}`
  rmSync(own, { force: true })
  await once(server.listen(own), 'listening')
  renameSync(own, path)
  removeDeadSockets(dirname(path)).catch(() => undefined)
}
