/** Shows how far a rebalance is, and what each of its moves waits for. */

import { millisOf } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { isMinority } from '../base/majority.ts'
import type { MoveView, RebalanceState, RebalanceView } from '../contract/rebalance.ts'
import type { Rebalance } from '../placement/state/rebalance.ts'
import { type Mark, marks, movesOf } from '../records/rebalance.ts'
import { Judge } from './judge.ts'
import { type Sources, whyTooOld } from './sources.ts'
import { failuresMax } from './turns.ts'

const meanings: { readonly [mark in Mark]: readonly [MoveView['state'], string?] } = {
  waiting: ['waiting'],
  moving: ['moving'],
  done: ['done'],
  cancelled: ['skipped', 'the rebalance was cancelled'],
  gone: ['skipped', 'the instance has ended or was replaced meanwhile'],
  stays: ['skipped', 'the job or the node no longer allows the move'],
  unsettled: ['skipped', 'the job was being updated, or was not healthy'],
  targetGone: ['skipped', 'the new node was gone, drained or cordoned'],
  targetFails: ['skipped', `${failuresMax} moves to the new node have failed`],
  refused: ['skipped', 'the instance no longer fits on the new node'],
  notBegun: ['failed', 'the new node refused the instance, and the old instance keeps running'],
  failed: ['failed', 'the new instance has failed, and the old one keeps running'],
  notCopied: ['failed', 'the volumes could not be copied, and the old instance keeps running'],
  elsewhere: ['failed', 'the instance has not become healthy on the new node'],
}

const byCharacter = new Map<string, (typeof meanings)[Mark]>(
  Object.entries(meanings).map(([mark, meaning]) => [marks[mark as Mark], meaning]),
)

/** A move whose instance is gone leaves nothing to be done. */
export function stateOf({ isOver, isCancelled, marks: all }: Rebalance): RebalanceState {
  if (!isOver) return isCancelled ? 'cancelling' : 'running'
  if (all.includes(marks.cancelled)) return 'cancelled'
  const isMade = (mark: string) => mark === marks.done || mark === marks.gone
  return [...all].every(isMade) ? 'complete' : 'incomplete'
}

/** Both sides of a partition would spend the budget, and the smaller one would give up moves that the other makes. */
export function standstillOf(rebalance: Rebalance, sources: Sources): string | undefined {
  if (rebalance.isOver || rebalance.isCancelled) return undefined
  const [here, planned] = [sources.present().length, rebalance.plan.members]
  if (isMinority(here, planned)) return `only ${here} of ${planned} nodes are reachable`
  return whyTooOld(sources.present(), (member) => sources.inventory.node(member))
}

export function viewRebalance(rebalance: Rebalance, sources: Sources): RebalanceView {
  const { plan, stamp, isAutomatic } = rebalance
  const judge = new Judge(plan, sources)
  let looks: number = limits.rebalanceMovesPerStep
  const moves = movesOf(plan).map((move, i): MoveView => {
    const [state, reason] = byCharacter.get(rebalance.marks[i]!) ?? ['skipped']
    const isExplained = state === 'waiting' && looks-- > 0
    const finding =
      state === 'moving' ? judge.moving(move) : isExplained ? judge.waiting(move) : undefined
    return { ...move, state, reason: finding && 'waitsFor' in finding ? finding.waitsFor : reason }
  })
  return {
    ...{ id: plan.id, parallel: plan.parallel, isAutomatic, moves },
    state: stateOf(rebalance),
    begunAt: millisOf(stamp),
    standstill: standstillOf(rebalance, sources),
  }
}
