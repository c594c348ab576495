/** The nodes that a DaemonSet is for, and that have no pod of it. */
import { hashText } from '../../../../protocol/base/hash.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { JobView } from '../../../../protocol/contract/view.ts'
import { isMisplaced } from '../../../../protocol/placement/fit/feasibility.ts'
import type { State } from './state.ts'

export interface UnservedNode {
  /** Stands for the slot of the pod that waits for this node. */
  readonly slot: number
  readonly reason: string
}

/** Such a node is not wanted, as one that the selector leaves out. */
const unwanted: readonly unknown[] = [
  'constraint-unmet',
  'node-unknown',
  'node-down',
  'node-left',
  'node-away',
  'node-suspect',
  'node-draining',
  'node-cordoned',
]

export function slotOfNode(member: MemberId): number {
  return hashText(member)
}

/** Nodes that run no containers count only if no other node does. Those where the pod has failed are left out. */
export function unservedNodes(state: State, job: JobView): UnservedNode[] {
  return state.once(`unserved ${job.id}`, () => {
    if (job.spec.type !== 'system' || state.view.specs(job.id)!.count === 0) return []
    const { slots = [], cause: ofJob } = state.view.why(job.id) ?? {}
    const waiting = slots
      .flatMap(({ state: of, candidates }) => (of === 'waiting' ? candidates : []))
      .filter(({ cause }) => !unwanted.includes(cause?.code))
    const able = waiting.filter(({ cause }) => cause?.code !== 'runtime-missing')
    const isAnyAble = able.length > 0 || job.count > 0
    const isBlocked = ofJob !== undefined && ofJob.code !== 'rollout-waiting'
    return (isAnyAble ? able : waiting)
      .filter(({ member }) => !isMisplaced(job.activeSpec, member, state.node(member)))
      .map(({ member, refusal = isBlocked ? ofJob.message : 'it is being placed' }) => ({
        slot: slotOfNode(member),
        reason: `node ${state.node(member)?.name ?? member}: ${refusal}`,
      }))
  })
}
