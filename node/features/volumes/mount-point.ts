/**
 * The content of a volume may be a mount point. While its disk is not mounted, the directory exists but is not the
 * volume. So a mark beside it records that it was seen mounted.
 */
import { existsSync } from 'node:fs'
import { readFile, realpath, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'

export async function mountPoints(): Promise<string[]> {
  const mounts = await readFile('/proc/self/mounts', 'utf8').catch(() => '')
  const unescaped = (_: string, code: string): string =>
    String.fromCharCode(Number.parseInt(code, 8))
  return mounts
    .split('\n')
    .flatMap((line) => line.split(' ')[1]?.replace(/\\(\d{3})/g, unescaped) ?? [])
}

export async function noteMount(content: string): Promise<void> {
  if (existsSync(markOf(content)) || !(await isMountPoint(content))) return
  // A full disk must not keep a task from starting. The next measurement tries again.
  await writeFile(markOf(content), '', { flush: true }).catch(() => undefined)
}

export async function isUnmounted(content: string): Promise<boolean> {
  return existsSync(markOf(content)) && !(await isMountPoint(content))
}

export async function requireMounted(content: string): Promise<void> {
  if (!(await isUnmounted(content))) return
  const message =
    `the volume's disk is not mounted at ${content}. ` +
    `Mount it, or remove ${markOf(content)} to use the directory as it is`
  throw new RuntimeFailure('volume-missing', message, true)
}

async function isMountPoint(directory: string): Promise<boolean> {
  const real = await realpath(directory).catch(() => undefined)
  return real !== undefined && (await mountPoints()).includes(real)
}

function markOf(content: string): string {
  return join(dirname(content), 'mounted')
}
