/**
 * Removes the sockets of names processes that were killed, since nobody else does. Such a process may have served a
 * network that is gone, as that of a container, and then no other one ever takes over the name of its socket.
 */
import { rmSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'

const own = /^names-\d+(-\d+)?\.sock$/

export async function removeDeadSockets(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter((name) => own.test(name))
  await Promise.all(names.map((name) => removeIfDead(join(directory, name))))
}

async function removeIfDead(path: string): Promise<void> {
  const inode = () => statSync(path, { throwIfNoEntry: false })?.ino
  const found = inode()
  // Another process may have taken over the name meanwhile.
  if ((await isDead(path)) && inode() === found) rmSync(path, { force: true })
}

function isDead(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path)
    const end = (isDead: boolean) => {
      socket.destroy()
      resolve(isDead)
    }
    socket.once('connect', () => end(false))
    socket.once('error', ({ code }: NodeJS.ErrnoException) => end(code === 'ECONNREFUSED'))
  })
}
