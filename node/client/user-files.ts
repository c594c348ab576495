/** The client's private files, in the XDG base directories. */
import { existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'

/** Returns undefined if the environment names no directory, as in a service. */
export function userFile(kind: 'config' | 'cache', name: string): string | undefined {
  const { HOME: home = '', [`XDG_${kind.toUpperCase()}_HOME`]: base = '' } = process.env
  if (isAbsolute(base)) return join(base, 'starling', name)
  return isAbsolute(home) ? join(home, `.${kind}`, 'starling', name) : undefined
}

/** Replaces the file in one step, since several commands may run at once. */
export function writeUserFile(file: string, value: unknown): void {
  let existing = dirname(file)
  while (!existsSync(existing)) existing = dirname(existing)
  // `sudo -E` keeps HOME. The user could not read or replace what root leaves there.
  if (process.getuid?.() === 0 && statSync(existing).uid !== 0)
    throw new Error(`${existing} belongs to another user`)
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  const draft = `${file}.${process.pid}`
  try {
    writeFileSync(draft, `${JSON.stringify(value, null, 2)}\n`, { mode: 0o600, flag: 'wx' })
    renameSync(draft, file)
  } finally {
    rmSync(draft, { force: true })
  }
}
