/** Reads which trace a request belongs to, by W3C Trace Context. */
import { randomBytes } from 'node:crypto'
import type { TraceHeaders } from '../../../api/backend.ts'

export interface TraceContext {
  readonly traceId: string
  readonly parentId: string | undefined
  readonly traceState: string | undefined
}

const form =
  /^(?!ff)([0-9a-f]{2})-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/
const stateLength = 512

/** Without a valid header a new trace begins. Returns undefined if the client says that its trace is not sampled. */
export function contextOf({ traceparent, tracestate }: TraceHeaders): TraceContext | undefined {
  const [, version, traceId, parentId, flags, rest] = form.exec(String(traceparent)) ?? []
  // Only later versions may have further fields.
  if (traceId === undefined || (version === '00' && rest !== undefined))
    return { traceId: randomBytes(16).toString('hex'), parentId: undefined, traceState: undefined }
  if ((Number.parseInt(flags!, 16) & 1) === 0) return undefined
  const isKept = typeof tracestate === 'string' && tracestate.length <= stateLength
  return { traceId, parentId, traceState: isKept ? tracestate : undefined }
}
