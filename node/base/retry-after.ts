/** Reads the HTTP header Retry-After, which has seconds or a date. */

/** Returns 0 if the header is missing, invalid or in the past. */
export function retryAfterMsOf(header: string | null | undefined, maxMs: number): number {
  const text = header ?? ''
  const afterMs = /^[0-9]+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now()
  return Math.min(Math.max(afterMs || 0, 0), maxMs)
}
