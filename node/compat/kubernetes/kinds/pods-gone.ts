/** Tells from the records which pods may have gone, for a watch that goes on at another agent. */

import { type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Named } from '../objects/object.ts'
import { parseDocumentName } from '../store/documents.ts'
import {
  allocationsOf,
  type Instance,
  instanceOf,
  isOver,
  nameOf,
  patienceMs,
  waitingPlace,
} from '../store/instances.ts'
import type { Recent } from '../store/recent.ts'
import type { State } from '../store/state.ts'
import { slotOfNode } from '../store/system-nodes.ts'

/** A member that has written the list of what it keeps may have forgotten an allocation that a client still knows. */
export async function podsGone(recent: Recent): Promise<Named[] | undefined> {
  const { reading, since } = recent
  if ((await recent.changed(kinds.kept)).length > 0) return undefined
  // A new subscriber may never get the records of pods that have ended or are lost.
  if (recent.state().view.shardedJobs({ prefix: '' }).length > 0) return undefined
  const written: string[][] = []
  for (const kind of [kinds.spec, kinds.count, kinds.scale, kinds.runs])
    written.push((await recent.changed(kind)).map(({ ids }) => ids[0]))
  const placed = await reading.flatMap(
    await recent.changed(kinds.allocation),
    ({ ids }, { view }) => [view.allocation(ids[1])?.body.job ?? []].flat(),
  )
  const lost = await reading.filter(recent.state().view.placedJobIds(), (job, state) =>
    allocationsOf(state, job).some((each) => each.state === 'lost'),
  )
  const jobs = new Set([...written.flat(), ...placed, ...lost].map(jobOfRun))
  const noted = recent
    .state()
    .stored('pods', undefined)
    .filter(({ stamp }) => stamp >= since)
  return [
    ...(await reading.flatMap(jobs, (job, state) => podsEverOf(state, job, since))),
    ...noted.map(({ name }) => parseDocumentName(name)!),
  ]
}

/** All pods that the job may have had since then. */
function podsEverOf(state: State, job: string, since: Stamp): Named[] {
  const isOld = (each: Instance) =>
    each.allocation!.state === 'complete' && each.job.type !== 'batch' && each.changed < since
  const all = state.view
    .allocations({ job })
    .flatMap((each) => instanceOf(state, undefined, each) ?? [])
  const history = state.view.history(job).filter(({ value }) => value !== null)
  const versions = history.flatMap(({ field, value }) =>
    field === 'spec' ? [value as JobSpec] : [],
  )
  const counts = history.map(({ value }) => (value as JobSpec).count ?? value)
  const most = Math.max(0, ...counts, ...versions.map(({ autoscale }) => autoscale?.max ?? 0))
  const from = Math.max(since, history.at(-1)?.stamp ?? 0)
  const bySlot = Map.groupBy(all, ({ slot }) => slot)
  const waited = [...Array(most).keys()].filter((slot) =>
    mayHaveWaited(bySlot.get(slot) ?? [], from),
  )
  const ofNodes = () => state.view.nodeBriefs().map(({ id }) => slotOfNode(id))
  const waiting = versions.flatMap((each) =>
    (each.type === 'system' ? ofNodes() : waited).map((slot) =>
      nameOf(each, waitingPlace(job, slot)),
    ),
  )
  return [...all.filter((each) => !isOld(each)), ...waiting]
}

/** `ofSlot` are its allocations, the oldest first. A slot that has had the same one all the time has not waited. */
function mayHaveWaited(ofSlot: readonly Instance[], from: Stamp): boolean {
  const first = ofSlot.find((each) => !isOver(each) || each.changed >= from)
  return (
    first === undefined ||
    isOver(first) ||
    !first.allocation!.isCurrent ||
    first.created > from + stampAt(patienceMs)
  )
}
