/** Device files that are made on the spot. They stand for hardware that the machine does not have. */
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/**
 * They are in /dev, because an isolated process has a /tmp of its own. Only root may open them. The usual numbers are
 * those of `null`, `zero` and `full`, which every kernel has.
 */
export function makeDevices(numbers = ['1 3', '1 5', '1 7']) {
  const directory = mkdtempSync('/dev/starling-test-')
  chmodSync(directory, 0o755)
  const files = numbers.map((number, i) => {
    const file = join(directory, `device${i}`)
    execFileSync('mknod', ['-m', '600', file, 'c', ...number.split(' ')])
    return file
  })
  return { files, remove: () => rmSync(directory, { recursive: true }) }
}

/** Returns a script that prints `open` or `refused` for each file. */
export function opening(files: readonly string[]): string {
  const each = files.map((file) => `$( (true <${file}) 2>/dev/null && echo open || echo refused)`)
  return `echo ${each.join(' ')}`
}
