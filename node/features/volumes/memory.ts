/** Volumes in the memory of the node: a tmpfs each. They go with a restart of the machine, as their tasks do. */
import { mkdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import { run } from './archive.ts'

/** `size` in MiB. Does nothing if it is there already. */
export async function mountMemory(directory: string, size: number): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  if (await isMounted(directory)) return
  if (process.getuid?.() !== 0) {
    const message =
      'only an agent that runs as root can have volumes in memory: write `keep: none` in the job instead'
    throw new RuntimeFailure('volume-refused', message, true)
  }
  const options = `size=${size}m,mode=0700,nosuid,nodev`
  await run(['mount', '-t', 'tmpfs', '-o', options, 'starling', directory], 0).ended
}

/** Does nothing if there is none. */
export async function unmountMemory(directory: string): Promise<void> {
  // A container that still ends may hold it for a moment.
  if (await isMounted(directory)) await run(['umount', '-l', directory], 0).ended
}

async function isMounted(directory: string): Promise<boolean> {
  const [inside, outside] = await Promise.all([
    stat(directory).catch(() => undefined),
    stat(dirname(directory)).catch(() => undefined),
  ])
  return inside !== undefined && inside.dev !== outside?.dev
}
