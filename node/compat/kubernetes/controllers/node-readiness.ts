/** Records the failures and returns of nodes. store/readiness.ts says why. */

import type { MemberId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { DocumentView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { subjectOf } from '../../../../protocol/records/service-documents.ts'
import {
  type Readiness,
  readinessBody,
  readinessPrefix,
  recordedReadiness,
} from '../store/readiness.ts'
import type { State } from '../store/state.ts'
import type { Reconciler } from './reconciler.ts'

const postponed = { requeueAfterMs: 30_000 }

export const nodeReadiness: Reconciler = {
  name: 'kubernetes-node-readiness',
  allKeys: ({ view }) => view.nodeBriefs().map(({ id }) => id),
  onChanges: ({ members }) => members,
  onDocument: (name) => [subjectOf(name, readinessPrefix) ?? []].flat(),
  plan(member, state) {
    const readiness = unrecordedReadiness(state, member)
    if (readiness === undefined) return undefined
    // An isolated agent would record every other node. An older one would report concurrent records as a conflict.
    if (state.view.minority() || state.olderNode('hasNeighbours')) return postponed
    return { documents: [{ name: readinessPrefix + member, body: readinessBody(readiness) }] }
  },
}

/** The record only advances in the order of membership claims, so agents that disagree cannot overwrite it in turns. */
export function unrecordedReadiness(state: State, member: MemberId): Readiness | undefined {
  const node = state.view.node(member)
  if (node?.body === undefined) return undefined
  const { incarnation } = node
  const isDown = !isPresent(node.state)
  const recorded = recordedReadiness(state, member)
  const isNewer = isDown ? incarnation >= recorded.incarnation : incarnation > recorded.incarnation
  return isNewer && isDown !== recorded.isDown ? { incarnation, isDown } : undefined
}

/** The documents of nodes that the cluster has forgotten. */
export function strayReadiness({ view }: State): DocumentView[] {
  return view
    .documents(readinessPrefix)
    .filter(({ name }) => !view.record(kinds.node.key(name.slice(readinessPrefix.length)))?.body)
}
