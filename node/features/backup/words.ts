/** Describes the scheduled backups, for the CLI and the console. */

import { named } from '../../base/named.ts'
import { compactBytes, compactDuration } from '../../client/units.ts'
import type { Restore } from './restore/routes.ts'
import type { ShownBackups } from './scheduled/routes.ts'

export function describeBackups(
  { schedule, last, completeAt, nextAt }: ShownBackups,
  now: number,
): string[] {
  if (schedule === null) return ['No backups are scheduled. `starling backups set` schedules them.']
  const { url, endpoint, cron, timezone, keep, exclude } = schedule
  const age = (at: number): string => compactDuration(Math.max(0, now - at))
  const lines = [
    `Location: ${url}${endpoint ? ` at ${endpoint}` : ''}`,
    `Schedule: ${cron} (${timezone}), keeping ${keep}`,
  ]
  if (exclude.length > 0) lines.push(`Without the volumes of: ${exclude.join(', ')}`)
  if (last !== undefined) {
    const size = last.bytes > 0 ? `, ${compactBytes(Math.ceil(last.bytes / 2 ** 20))}` : ''
    lines.push(`Last backup: ${last.state}, started ${age(last.startedAt)} ago${size}`)
    if (last.state === 'running' && last.waitsFor !== undefined)
      lines.push(
        `Waiting for ${last.waitsFor.step}: no data for ${age(last.waitsFor.since)}. ` +
          '`starling backups cancel` ends the backup.',
      )
    lines.push(...last.problems.map((problem) => `Problem: ${problem}`))
    if (last.live.length > 0)
      lines.push(
        `Copied while in use, which can corrupt a database without a snapshot command: ${last.live.join(', ')}`,
      )
  }
  if (last?.state !== 'complete')
    lines.push(
      `Newest complete backup: ${completeAt === undefined ? 'none' : `${age(completeAt)} ago`}`,
    )
  if (nextAt !== undefined && last?.state !== 'running')
    lines.push(`Next backup: ${nextAt <= now ? 'now' : `in ${compactDuration(nextAt - now)}`}`)
  return lines
}

/** Says how to get back a volume whose node is down. Undefined unless the newest complete backup has it. */
export function restoreAdvice(
  backups: ShownBackups | undefined,
  { id, job }: { readonly id: string; readonly job: string },
  now: number,
): string | undefined {
  if (!backups?.schedule || !backups.restorable?.volumes.includes(id)) return undefined
  const age = compactDuration(Math.max(0, now - (backups.completeAt ?? now)))
  const found = `a backup from ${age} ago has the volume ${id}`
  if (backups.restorable.unchecked?.includes(job))
    return `${found}. \`starling status ${job}\` shows whether it can be restored`
  const obstacle = backups.restorable.obstacles?.find((each) => each.job === job)
  if (obstacle) return `${found}, but ${job} cannot be restored now, because ${obstacle.message}`
  return (
    `${found}. To restore it, run ` +
    `\`starling backups restore ${job} --force --backup ${backups.restorable.backup} --key FILE\``
  )
}

export function describeRestore({ job, backup, step, nodes }: Restore): string {
  const where = nodes.length > 0 ? ` on ${named(nodes)}` : ''
  const steps = {
    staging: `downloading. If the command was interrupted, repeat it, or run \`starling backups cancel ${job}\``,
    stopping: `stopping instances${where}`,
    swapping: `swapping volumes${where}`,
    incomplete:
      'a volume is missing. Unless another restore is replacing it, repeat it with --force, ' +
      `or run \`starling backups cancel ${job} --force\``,
    cancelling: `cancelled, deleting staged volumes${where}`,
  }
  return `Restoring ${job}${backup ? ` from backup ${backup}` : ''}: ${steps[step]}`
}
