/** Runs a program to its end, for tests and trials. */
import { execFile } from 'node:child_process'
import type { Ended } from './client/command-line.ts'

export interface ExecOptions {
  readonly env?: NodeJS.ProcessEnv
  readonly cwd?: string
  readonly input?: string
  readonly timeout?: number
}

/** Never rejects. The code is null if a signal or the timeout has ended the program. */
export function exec(
  [program, ...args]: readonly string[],
  { input, ...options }: ExecOptions = {},
): Promise<Ended> {
  return new Promise((resolve) => {
    const child = execFile(program!, args, { ...options, maxBuffer: 2 ** 26 }, (_, out, err) =>
      resolve({ code: child.exitCode, out, err }),
    )
    child.stdin!.on('error', () => undefined).end(input)
  })
}

/** Resolves with what the program prints, and rejects if it fails. */
export async function outputOf(command: readonly string[], options?: ExecOptions): Promise<string> {
  const { code, out, err } = await exec(command, options)
  if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}:\n${out}${err}`)
  return out
}
