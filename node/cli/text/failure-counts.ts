/** Shows how often tasks have failed in each half hour. */
import type { Failures } from '../../api/cluster/failure-counts.ts'
import { clockTime, table } from './table.ts'

const dayMs = 24 * 60 * 60 * 1000

/** Half hours without a failure are left out. */
export function showFailureCounts({ since, periods }: Failures, now: number): string {
  const isDay = periods.length === 48 && now - since >= dayMs
  const known = isDay
    ? 'in the last 24 hours'
    : `since ${clockTime(Math.max(since, periods[0]?.from ?? 0))}`
  const rows = periods
    .filter(({ failures }) => failures > 0)
    .map(({ from, failures, jobs }) => [
      clockTime(from).slice(0, -':00'.length),
      String(failures),
      jobs.map((each) => `${each.job} ${each.failures}`).join(', '),
    ])
  if (rows.length === 0) return `no task failures ${known}\n`
  const total = periods.reduce((sum, { failures }) => sum + failures, 0)
  const times = total === 1 ? 'once' : `${total} times`
  return `${table(['HALF HOUR FROM', 'FAILURES', 'TOP JOBS'], rows)}\ntasks failed ${times} ${known}\n`
}
