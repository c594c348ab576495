/**
 * Formats counts, sizes and durations. The long forms are for sentences, and the compact forms are for the CLI's table
 * cells, which scripts parse. Nothing here uses `Intl`, because loading it would slow the start of the CLI.
 */

/** Rounds, and separates thousands: `1,536`. */
export function whole(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3}){1,7}$)/g, ',')
}

/** `1 job`, `2 jobs`. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${whole(count)} ${count === 1 ? noun : plural}`
}

/** Chooses the form of a verb for a count: `verb(1, 'waits', 'wait')`. */
export function verb(count: number, one: string, several: string): string {
  return count === 1 ? one : several
}

/** Has one decimal below 10, and none above: `8.2`, `37`. */
function short(value: number): string {
  return value < 10 ? String(Math.round(value * 10) / 10) : whole(value)
}

/** `512 MiB`, `37 GiB`, `61 TiB`. */
export function bytes(mib: number): string {
  if (mib < 1024) return `${short(mib)} MiB`
  if (mib < 1024 * 1024) return `${short(mib / 1024)} GiB`
  return `${short(mib / 1024 / 1024)} TiB`
}

/** `512Mi`, `37.0Gi`. */
export function compactBytes(mib: number): string {
  return mib < 1024 ? `${Math.round(mib)}Mi` : `${(mib / 1024).toFixed(1)}Gi`
}

/** `0.05 cores`, `1 core`, `8 cores`. */
export function cores(millicores: number): string {
  const text = millicores < 1000 ? compactCores(millicores, 2) : short(millicores / 1000)
  return `${text} ${text === '1' ? 'core' : 'cores'}`
}

/** Cores without a unit: 1500 is `1.5`. */
export function compactCores(millicores: number, decimals: 1 | 2 = 1): string {
  return String(Math.round(millicores / 10 ** (3 - decimals)) / 10 ** decimals)
}

const timeUnits = [
  { ms: 86_400_000, name: 'day', symbol: 'd' },
  { ms: 3_600_000, name: 'h', symbol: 'h' },
  { ms: 60_000, name: 'min', symbol: 'm' },
  { ms: 1000, name: 's', symbol: 's' },
] as const

/** Returns the index of the largest unit that fits, or that of seconds. */
function largestUnit(ms: number): number {
  return timeUnits.findIndex((unit) => Math.max(ms, 1000) >= unit.ms)
}

/** The largest unit, rounded down: `3 days`, `11 min`, `4 s`. */
export function duration(ms: number): string {
  const unit = timeUnits[largestUnit(ms)] ?? timeUnits[3]
  const count = Math.floor(Math.max(0, ms) / unit.ms)
  return unit.name === 'day' ? counted(count, 'day') : `${count} ${unit.name}`
}

/** The largest unit and the next one, rounded down: `3d4h`, `5m12s`, `8s`. */
export function compactDuration(ms: number): string {
  const first = largestUnit(ms)
  let rest = Math.max(0, ms)
  let text = ''
  for (const unit of timeUnits.slice(first, first + 2)) {
    const count = Math.floor(rest / unit.ms)
    rest -= count * unit.ms
    if (count > 0) text += `${count}${unit.symbol}`
  }
  return text || '0s'
}

/** Says how many nodes have stored a write. */
export function nodeCount(copies: number): string {
  return copies === 1 ? 'one node only' : `${copies} nodes`
}
