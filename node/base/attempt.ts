/** For reads whose failure is an answer, as that of a file in /proc whose process has ended. */
import { readFileSync } from 'node:fs'

/** Returns undefined if the function throws. */
export function attempt<T>(act: () => T): T | undefined {
  try {
    return act()
  } catch {
    return undefined
  }
}

export function readOrEmpty(file: string): string {
  return attempt(() => readFileSync(file, 'utf8')) ?? ''
}
