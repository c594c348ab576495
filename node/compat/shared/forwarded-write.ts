/**
 * Takes the writes that agents of 5cfa0ea0 forward. They have no locks, and order the writes of a compatibility API by
 * sending them all to one agent. earlier-steward.ts is the other direction.
 */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { type Stamp, stampAt } from '../../../protocol/base/id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { subjectsOf } from '../../api/auth/gate.ts'
import type { Backend } from '../../api/backend.ts'
import { wasForwarded } from '../../api/proxy.ts'
import { keysMax, type Version } from '../../api/read-token.ts'
import { RequestProblem } from '../../http/problem.ts'

export interface Exchange {
  readonly backend: Backend
  readonly request: FastifyRequest
  readonly reply: FastifyReply
}

export const forwardingHeaders = {
  /** A request that arrives after this cluster time is dropped. Its sender has given up. */
  deadline: 'x-starling-deadline',
  /** It replaces `deadline` if the caller has limited rights. */
  grantDeadline: 'x-starling-grant-deadline',
  /** The keys and stamps that were written. The sender waits for them, so that its client reads its own write. */
  written: 'x-starling-written',
  /** For the sender's audit log. */
  subjects: 'x-starling-subjects',
} as const

const subjectLength = 128

export function isForwardedWrite(request: FastifyRequest): boolean {
  return wasForwarded(request) && request.headers[forwardingHeaders.deadline] !== undefined
}

export async function takeForwardedWrite(
  { backend, request, reply }: Exchange,
  write: () => unknown,
): Promise<unknown> {
  const { deadline, grantDeadline, written, subjects } = forwardingHeaders
  const beganAt = backend.view().time()
  if (beganAt > Number(request.headers[grantDeadline] ?? request.headers[deadline]))
    throw new RequestProblem('not-ready', 'this write has waited too long')
  try {
    const answer = await write()
    reply.header(written, JSON.stringify(writtenSince(backend, stampAt(Math.floor(beganAt)))))
    return answer
  } finally {
    const names = subjectsOf(request)
      .slice(0, keysMax)
      .map((name) => encodeURIComponent(name.slice(0, subjectLength).toWellFormed()))
    if (!reply.sent) reply.header(subjects, names.join(','))
  }
}

/** This visits all records, as the earlier release does for each write. It ends with the upgrade. */
function writtenSince({ self, view }: Backend, since: Stamp): Version[] {
  const own: Version[] = []
  for (const { author, key, stamp } of view().records())
    if (author === self && stamp >= since && !kinds.allocation.isKindOf(key))
      own.push([encodeURIComponent(key), stamp])
  return own.sort((a, b) => b[1] - a[1]).slice(0, keysMax)
}
