/** Describes the scheduled backups, for the CLI and the console. */
import { compactBytes, compactDuration } from './units.ts'

interface Backups {
  readonly schedule: {
    readonly url: string
    readonly endpoint?: string
    readonly cron: string
    readonly timezone: string
    readonly keep: number
    readonly exclude: readonly string[]
  } | null
  readonly last?: {
    readonly state: string
    readonly startedAt: number
    readonly bytes: number
    readonly problems: readonly string[]
    readonly live: readonly string[]
  }
  readonly completeAt?: number
  readonly nextAt?: number
}

export function describeBackups(
  { schedule, last, completeAt, nextAt }: Backups,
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
