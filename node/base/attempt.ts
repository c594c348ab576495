/** For work whose failure is expected, such as reading a file in /proc whose process has ended. */
import { readFileSync } from 'node:fs'

/** Returns undefined if the function throws. */
export function attempt<T>(act: () => T): T | undefined {
  try {
    return act()
  } catch {
    return undefined
  }
}

export function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  )
}

export function readOrEmpty(file: string): string {
  return attempt(() => readFileSync(file, 'utf8')) ?? ''
}
