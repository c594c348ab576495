/** Keeps a command from overlapping with a run that an earlier agent has left. */
import { randomUUID } from 'node:crypto'
import { readlinkSync, symlinkSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { attempt } from '../../../base/attempt.ts'
import { killTagged } from '../exec-tag.ts'
import type { ExecResult } from '../runtime.ts'

/**
 * While the command runs, `note` names its tag and its process group. The tag tells the group from a later one with
 * the same number. The note is a symbolic link, which is written atomically and needs no block on a full disk.
 */
export async function runExclusively(
  note: string,
  run: (tag: string, onSpawn: (group: number) => void) => Promise<ExecResult>,
): Promise<ExecResult> {
  const earlier = attempt(() => readlinkSync(note))?.split(':')
  if (earlier !== undefined) {
    await killTagged(earlier[0]!, Number(earlier[1]))
    await rm(note, { force: true })
  }
  const tag = randomUUID()
  try {
    return await run(tag, (group) => attempt(() => symlinkSync(`${tag}:${group}`, note)))
  } finally {
    await rm(note, { force: true })
  }
}
