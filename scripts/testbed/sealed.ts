/** Moves this program into a network namespace without a default route (`sealed.sh`). */
import { spawnSync } from 'node:child_process'
import { readlinkSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const script = fileURLToPath(new URL('./sealed.sh', import.meta.url))

export function isSealed(): boolean {
  const sealed = process.env.STARLING_SEALED
  return sealed !== undefined && sealed === readlinkSync('/proc/self/ns/net')
}

/** Inside a sealed network, returns a command that runs in a new one. Elsewhere it returns the same command. */
export function inOwnNetwork(command: readonly string[]): readonly string[] {
  return isSealed() ? [script, ...command] : command
}

/**
 * Starts the program again inside the namespace, so call it before anything that must happen only once. It returns
 * there, and also on a machine that cannot make namespaces. Tests that change a network skip on such a machine.
 */
export function enterSealedNetwork(): void {
  if (process.platform !== 'linux' || isSealed()) return
  if (spawnSync(script, ['true']).status !== 0) return
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  process.execve!(script, [script, ...command], process.env)
}
