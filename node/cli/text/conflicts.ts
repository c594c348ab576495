/** Reads and shows conflicts, for `conflicts` and `status`. */

import type { Client } from '../../client/client.ts'
import { describeLoss } from '../../client/conflict-words.ts'
import { ignoreStatus } from '../../client/failure.ts'
import { counted } from '../../client/units.ts'
import type { Conflict, Conflicts } from '../../features/conflicts/routes.ts'
import { clockTime, table } from './table.ts'

/** `status` lists at most this many. */
const summaryMax = 5

export async function readConflicts(client: Client, job?: string): Promise<readonly Conflict[]> {
  return (await client.get<Conflicts>('/v1/conflicts', { job })).items
}

/** An agent of an earlier release has no such route, and `status` must work with it. */
export async function readKnownConflicts(
  client: Client,
  job?: string,
): Promise<readonly Conflict[]> {
  return (await readConflicts(client, job).catch(ignoreStatus(403, 404))) ?? []
}

export function showConflicts(items: readonly Conflict[]): string {
  const rows = items.map((each) => [
    each.id,
    clockTime(each.at),
    each.restorable ? 'yes' : 'no',
    `${each.name} ${describeLoss(each)}${each.obstacle ? `; ${each.obstacle.message}` : ''}`,
  ])
  return table(['CONFLICT', 'WRITTEN', 'RESTORABLE', 'WHAT HAPPENED'], rows)
}

/** Returns an empty text if there are no conflicts. */
export function summarizeConflicts(items: readonly Conflict[]): string {
  if (items.length === 0) return ''
  const advice = `\`starling conflicts\` lists, restores and dismisses lost changes`
  const total = counted(items.length, 'conflict')
  return `${showConflicts(items.slice(0, summaryMax))}→ ${total}: ${advice}\n`
}
