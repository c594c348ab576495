/** Writes the documents of a compatibility API together with the changes to their jobs. */
import type { Command, DocumentChange, Problem, Step } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Backend } from '../../api/backend.ts'

export interface Changes {
  readonly documents?: readonly DocumentChange[] | undefined
  readonly steps?: readonly Step[] | undefined
}

export interface Refused {
  readonly problem: Problem
  /** Whether no earlier command of the request was written. */
  readonly isFirst: boolean
}

/** Returns one command that writes all of the changes or none. A rewording loses to any concurrent write. */
export function commandOf(changes: readonly Changes[], isRewording = false): Command {
  const documents = changes.flatMap((each) => each.documents ?? [])
  const steps = changes.flatMap((each) => each.steps ?? [])
  return { type: 'write-together', documents, steps, isRewording, copies: null }
}

/** A dry run: returns the first problem that the core would have with one of the commands now. */
export function foresee(view: ClusterView, commands: readonly Command[]): Problem | undefined {
  return commands.map((command) => view.foresee(command)).find(Boolean)
}

/** Writes the commands one after the other, and stops at the first that the core refuses. */
export async function writeInOrder(
  backend: Backend,
  commands: readonly Command[],
  headers?: Parameters<Backend['request']>[1],
): Promise<Refused | undefined> {
  for (const [i, command] of commands.entries()) {
    const reply = await backend.request(command, headers)
    if (!reply.ok) return { problem: reply.problem, isFirst: i === 0 }
  }
  return undefined
}
