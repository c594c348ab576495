/** The query parameter by which a client asks for a linearizable read or write. */
import type { IncomingHttpHeaders } from 'node:http'
import type { Command } from '../../protocol/contract/request.ts'
import { copies, flag, type Values } from '../http/parameter.ts'
import { ifMatchOf } from '../http/preconditions.ts'
import { fromCore } from '../http/problem.ts'
import type { Backend } from './backend.ts'

export const quorumWrite = {
  ...copies,
  quorum: flag('Make the write linearizable. Without a quorum of the voters it is a 503.'),
}

export const quorumRead = {
  quorum: flag('Read the latest quorum write. Without a quorum of the voters it is a 503.'),
}

type Asked = Partial<Values<typeof quorumWrite>>

/** Returns the fields of a command that the query decides. */
export function consistencyOf({ w, quorum }: Asked): Pick<Command, 'quorum'> & {
  readonly copies: number | null
} {
  return quorum ? { copies: w ?? null, quorum: 'required' } : { copies: w ?? null }
}

/** The same for a write that may name the version that it replaces. */
export function writeOptions(query: Asked, { headers }: { headers: IncomingHttpHeaders }) {
  return { ifMatch: ifMatchOf(headers), ...consistencyOf(query) }
}

/** Resolves when the view has every quorum write of the key that was acknowledged before. */
export async function readByQuorum(backend: Pick<Backend, 'request'>, key: string): Promise<void> {
  const reply = await backend.request({ type: 'read-latest', key, quorum: 'required' })
  if (!reply.ok) throw fromCore(reply.problem)
}
