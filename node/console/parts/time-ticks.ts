/** The ticks of a time axis: round times of the reader's zone, with the date at midnight. */
import { otherDay, sameDay } from '../data/amounts.ts'

const stepsMs = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 5760].map(
  (minutes) => minutes * 60_000,
)

export function timeTicks(
  from: number,
  to: number,
  countMax: number,
): { at: number; label: string }[] {
  const stepMs = stepsMs.find((ms) => (to - from) / ms <= countMax)
  if (stepMs === undefined) return []
  const offsetOf = (at: number): number => new Date(at).getTimezoneOffset() * 60_000
  const first = Math.ceil((from - offsetOf(from)) / stepMs)
  const last = Math.floor((to - offsetOf(to)) / stepMs)
  return Array.from({ length: last - first + 1 }, (_, i) => {
    const local = (first + i) * stepMs
    const at = local + offsetOf(local + offsetOf(local))
    return { at, label: (local % 86_400_000 === 0 ? otherDay : sameDay).format(at) }
  })
}
