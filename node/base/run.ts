/** Runs a program of the machine. */

import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { spawn } from './spawn.ts'

/** Resolves with what it prints. Rejects if it fails. */
export async function run([program, ...rest]: readonly string[], input = ''): Promise<string> {
  const child = spawn(program!, rest, { stdio: 'pipe' })
  child.stdin.on('error', () => undefined)
  child.stdin.end(input)
  const ended = once(child, 'close')
  const [said, complaint, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    ended,
  ])
  if (code !== 0) throw new Error(`${program}: ${complaint.trim() || `it exited with ${code}`}`)
  return said
}
