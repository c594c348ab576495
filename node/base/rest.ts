/** Limits the share of time that repeated work takes. */

/** The pause after the work. It has a limit, because work seems to take hours if the process was frozen during it. */
export function restMs(workMs: number, factor: number, maxMs: number): number {
  return Math.min(workMs * factor, maxMs)
}
