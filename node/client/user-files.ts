/** The client's private files, in the XDG base directories. */
import { existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/** A command holds a lock for milliseconds, so an older one was left by a command that was killed. */
const lockStaleMs = 30_000
const lockRetryMs = 25

/** Returns undefined if the environment names no directory, as in a service. */
export function userFile(kind: 'config' | 'cache', name: string): string | undefined {
  const { HOME: home = '', [`XDG_${kind.toUpperCase()}_HOME`]: base = '' } = process.env
  if (isAbsolute(base)) return join(base, 'starling', name)
  return isAbsolute(home) ? join(home, `.${kind}`, 'starling', name) : undefined
}

function makeDirectoryFor(file: string): void {
  let existing = dirname(file)
  while (!existsSync(existing)) existing = dirname(existing)
  // `sudo -E` keeps HOME. The user could not read or replace what root leaves there.
  if (process.getuid?.() === 0 && statSync(existing).uid !== 0)
    throw new Error(`${existing} belongs to another user`)
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
}

/** Runs `change` while no other command holds the lock of the file. */
export async function withUserFileLock(file: string, change: () => void): Promise<void> {
  makeDirectoryFor(file)
  const lock = `${file}.lock`
  const deadline = performance.now() + 2 * lockStaleMs
  while (!tryLock(lock)) {
    if (performance.now() > deadline) throw new Error(`other commands hold ${lock}`)
    await sleep(lockRetryMs)
  }
  try {
    change()
  } finally {
    rmSync(lock, { force: true })
  }
}

function tryLock(lock: string): boolean {
  try {
    writeFileSync(lock, '', { mode: 0o600, flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    const held = statSync(lock, { throwIfNoEntry: false })
    if (held && Math.abs(Date.now() - held.mtimeMs) > lockStaleMs) rmSync(lock, { force: true })
    return false
  }
}

/** Replaces the file in one step, since several commands may run at once. */
export function writeUserFile(file: string, value: unknown): void {
  makeDirectoryFor(file)
  const draft = `${file}.${process.pid}`
  try {
    writeFileSync(draft, `${JSON.stringify(value, null, 2)}\n`, { mode: 0o600, flag: 'wx' })
    renameSync(draft, file)
  } finally {
    rmSync(draft, { force: true })
  }
}
