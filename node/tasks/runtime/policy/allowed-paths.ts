/**
 * The host paths that `starling allow` has added to the policy of this node. They are in a file of the data directory,
 * and no route writes that file. So only somebody who controls the machine can change them.
 */
import { lchown, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { list, text } from '../../../../protocol/base/schema.ts'
import { type Policy, policyLimits, usual } from '../../../../protocol/records/policy.ts'
import { readNote } from '../../../base/json/note-file.ts'
import { having } from '../../../base/json/shapes.ts'
import { writeWholeFile } from '../../../base/whole-file.ts'
import { policySettings } from './settings.ts'

/** One entry of `host-paths` is `default`. */
export const allowedPathsMax = policyLimits.entries - 1

const [pattern] = policySettings['host-paths'].entry

export const allowedPathsSchema = having({
  paths: list(text({ max: 4096, pattern }), allowedPathsMax),
})

function fileIn(data: string): string {
  return join(data, 'allowed-paths.json')
}

/** A damaged file allows nothing. */
export function readAllowedPaths(data: string): readonly string[] {
  return readNote(fileIn(data), allowedPathsSchema)?.paths ?? []
}

export async function writeAllowedPaths(data: string, paths: readonly string[]): Promise<void> {
  await writeWholeFile(fileIn(data), `${JSON.stringify({ paths }, null, 2)}\n`)
  // Root may write for an agent that runs as another user.
  const { uid, gid } = await stat(data)
  if (process.getuid?.() === 0) await lchown(fileIn(data), uid, gid)
}

/** Returns the setting `host-paths` with these entries added, or undefined if a node record has no room for it. */
export function hostPathsWith(policy: Policy, allowed: readonly string[]): string[] | undefined {
  const entries = [...new Set([...(policy['host-paths'] ?? [usual]), ...allowed])]
  const bytes = Buffer.byteLength(JSON.stringify({ ...policy, 'host-paths': entries }))
  return entries.length <= policyLimits.entries && bytes <= policyLimits.bytes ? entries : undefined
}
