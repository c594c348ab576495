/**
 * A node's failure changes its Node, its Pods and their workloads, but membership has no stamps. A controller records
 * each failure and return in a document. Its stamp gives those objects a new version that all agents share.
 */

import type { JobId, MemberId, Stamp } from '../../../../protocol/base/id.ts'
import type { DocumentBody } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { allocationsOf } from './instances.ts'
import type { State } from './state.ts'

export const readinessPrefix = 'node-readiness:'

export interface Readiness {
  readonly incarnation: number
  readonly isDown: boolean
}

export function readinessBody({ incarnation, isDown }: Readiness): DocumentBody {
  return { text: `${incarnation} ${isDown ? 'down' : 'up'}` }
}

/** A node that has never failed has no document. */
export function recordedReadiness({ view }: State, member: MemberId): Readiness {
  const body = kinds.document.read(view.record(keyOf(member))?.body ?? null)
  const [, incarnation = 0, word] = /^(\d+) (up|down)/.exec(body?.text ?? '') ?? []
  return { incarnation: Number(incarnation), isDown: word === 'down' }
}

export function readinessStamp(state: State, member: MemberId): Stamp {
  return state.stampOf(keyOf(member))
}

/** When an allocation of the job last changed, ended, or was lost or found with its node. */
export function allocationsStamp(state: State, job: JobId): Stamp {
  return allocationsOf(state, job).reduce(
    (latest, { member, body }) =>
      Math.max(
        latest,
        state.stampOf(kinds.allocation.key(member, body.id)),
        readinessStamp(state, member),
      ),
    0,
  )
}

/** When any node last changed, failed or returned. */
export function nodesStamp(state: State): Stamp {
  return state.once('nodes stamp', () =>
    state.view
      .nodeBriefs()
      .reduce(
        (latest, { id }) =>
          Math.max(latest, state.stampOf(kinds.node.key(id)), readinessStamp(state, id)),
        0,
      ),
  )
}

function keyOf(member: MemberId): string {
  return kinds.document.key(readinessPrefix + member)
}
