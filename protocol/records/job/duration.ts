/** Durations as records hold them: `500ms`, `10s`, `5m` or `1h`. */

import type { Millis } from '../../base/id.ts'
import { withUnit } from '../../base/quantity.ts'
import { type Schema, text } from '../../base/schema.ts'

const durationPattern = /^([0-9]{1,9})(ms|s|m|h)$/
const durationUnitMs: { [unit: string]: number } = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 }

/** The milliseconds of a duration that has been checked. */
export function durationMs(duration: string): Millis {
  const [, amount, unit] = durationPattern.exec(duration) ?? []
  return Number(amount ?? 0) * (durationUnitMs[unit ?? 'ms'] ?? 1)
}

const plainDuration = text({
  max: 11,
  pattern: durationPattern,
  hint: 'must be a duration such as 500ms, 10s, 5m or 1h',
})

export const duration: Schema<string> = {
  json: { ...withUnit('duration', plainDuration).json, title: 'duration' },
  // A bare number gets the hint, too.
  read: (value, path, issues) =>
    plainDuration.read(typeof value === 'number' ? '' : value, path, issues),
}
