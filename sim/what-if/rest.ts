/**
 * Finds out when a cluster is at rest: all members agree on each other and on all records, nothing starts or stops, and
 * each slot runs, has ended, or fits nowhere. This has to hold for a while, because a slot that was declined is tried
 * again.
 */
import type { ClusterView, JobView, WhySlot } from '../../protocol/contract/view.ts'
import type { Reason } from '../../protocol/records/reasons.ts'
import { doMembersAgree } from '../checker/convergence.ts'
import type { Simulator } from '../simulator/simulator.ts'

const checkUs = 50_000
/** Longer than a new member waits before it decides, and longer than a member that has declined is passed over. */
const restUs = 2_500_000

/** A rebalance takes its time on purpose, so up to this much of that is not counted. */
const rebalanceUs = 1_800_000_000

/** 256 members ask about each other, or 65 of 1,000 about all. It is asked at each look. */
const pairsAsked = 65_536

/**
 * Runs until the cluster is at rest. Returns when that began, or undefined if it took longer than `withinUs`. `onLook`
 * is called twenty times in each simulated second.
 */
export function runToRest(
  simulator: Simulator,
  withinUs: number,
  onLook: () => void = () => {},
): number | undefined {
  const latestUs = simulator.nowUs + rebalanceUs
  let endUs = simulator.nowUs + withinUs
  let since: number | undefined
  let settled: string | undefined
  while (simulator.nowUs < endUs) {
    simulator.run(checkUs)
    onLook()
    const isRebalancing = rebalanceGoesOn(simulator)
    if (isRebalancing && simulator.nowUs < latestUs) endUs += checkUs
    settled = isRebalancing ? undefined : settledState(simulator, settled)
    if (settled === undefined) since = undefined
    else since ??= simulator.nowUs
    if (since !== undefined && simulator.nowUs - since >= restUs) return since
  }
  return undefined
}

function rebalanceGoesOn(simulator: Simulator): boolean {
  const state = simulator.up()[0]?.core.view().rebalance()?.state
  return state === 'running' || state === 'cancelling'
}

/**
 * Names the state of the cluster if it is at rest, and returns undefined if it is not. `before` is the answer of the
 * last look. The jobs are not looked at again while the records are the same and nothing waits.
 */
function settledState(simulator: Simulator, before: string | undefined): string | undefined {
  const witness = simulator.up()[0]
  if (witness === undefined) return 'nobody is left'
  const view = witness.core.view()
  if (!doMembersAgree(simulator, pairsAsked)) return undefined
  // A suspect keeps its slots, and they can move between two looks once it is down.
  if (view.counts().members.suspect > 0) return undefined
  const digest = view.digest()
  if (digest === before) return before
  if (view.allocations().some(({ state }) => moving.has(state))) return undefined
  const jobs = view.jobs()
  if (!jobs.every((job) => isSettled(job, simulator))) return undefined
  return jobs.some(({ waiting }) => waiting > 0) ? `${digest}, and some wait` : digest
}

const moving = new Set(['pending', 'starting', 'stopping'])

function isSettled(job: JobView, simulator: Simulator): boolean {
  if (job.live > job.count) return false
  return waitingSlots(job, simulator).every(
    ({ state, candidates }) =>
      state === 'waiting' && candidates.every(({ cause }) => isLasting(cause)),
  )
}

function isLasting(refusal: Reason | undefined): boolean {
  return refusal !== undefined && refusal.code !== 'node-suspect' && refusal.code !== 'declined'
}

/** The slots of the job that run nowhere. Only its steward knows which members it is asking, so that one tells. */
export function waitingSlots({ id, waiting }: JobView, simulator: Simulator): WhySlot[] {
  if (waiting === 0) return []
  const { slots } = whyBySteward(id, simulator) ?? { slots: [] }
  return slots.filter(({ state }) => state !== 'placed' && state !== 'complete')
}

function whyBySteward(job: string, simulator: Simulator): ReturnType<ClusterView['why']> {
  const why = simulator.up()[0]?.core.view().why(job)
  const steward = why?.steward === undefined ? undefined : simulator.byId.get(why.steward)
  return steward?.isUp ? steward.core.view().why(job) : why
}
