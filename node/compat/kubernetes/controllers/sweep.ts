/** Deletes expired events and intents, and the notes and parts that have outlived their objects. */

import { type JobId, type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import type { DeletionGate } from '../../../features/deletions/gate.ts'
import type { Reading } from '../../shared/reading.ts'
import { uidOf } from '../../shared/uid.ts'
import { eventsKeptMs } from '../kinds/events.ts'
import { currentResources } from '../kinds/resources.ts'
import { find } from '../server/read.ts'
import { parseDocumentName, type Stored, statusPluralOf } from '../store/documents.ts'
import { allocationsOf } from '../store/instances.ts'
import { intentsPrefix } from '../store/intents.ts'
import { strayParts } from '../store/parts.ts'
import { runsAt } from '../store/runs.ts'
import type { State } from '../store/state.ts'
import { possibleStems } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { strayReadiness } from './node-readiness.ts'
import { notedAmong } from './noted-jobs.ts'
import { commitOrThrow, retryIfNotReady, soon } from './reconciler.ts'
import { strayRouting } from './routing.ts'

/** A note or a part may arrive before what it belongs to. */
const litterAgeMs = 10 * 60_000

/** Every agent that runs the controllers sweeps, because it deletes only the parts that it has written. */
export function sweeper(store: Store, gate: DeletionGate): Controller {
  /** A part goes at its second sweep, because a conflict names it only some time after a merge. */
  let earlier: ReadonlyMap<string, Plan> = new Map()
  const commitAll = async (plans: readonly Plan[]): Promise<void> => {
    for (const plan of plans) await commitOrThrow(store, plan)
  }
  const sweep = async (): Promise<Result> => {
    await store.catchUp()
    const { backend, view, documents, now } = store.state()
    if (!backend.ready()) return soon
    const until = stampAt(now - litterAgeMs)
    const events = documents
      .storedAs('events')
      .filter(({ stamp }) => stamp < stampAt(now - eventsKeptMs))
    const intents = view.documents(intentsPrefix).filter(({ stamp }) => stamp < until)
    // Both are written with a lifetime, and would pile up in a minority if they waited for the gate.
    await commitAll([...events, ...intents].map(deletionOf))
    let strays = earlier
    let plans: Plan[] = []
    const isStillDue = async (): Promise<boolean> => {
      strays = await strayParts(store, until)
      const parts = [...strays].flatMap(([key, plan]) => (earlier.has(key) ? plan : []))
      plans = [...(await litterOf(store, store.reading())).map(deletionOf), ...parts]
      return plans.length > 0
    }
    const subject = {
      kind: 'records',
      name: 'Kubernetes notes and parts',
      reason: 'their objects are gone',
    }
    // If the gate waits, the next sweep is soon enough.
    if (await isStillDue())
      await gate.delete([
        { ...subject, isRoutine: true, isStillDue, carryOut: () => commitAll(plans) },
      ])
    earlier = strays
    return undefined
  }
  return new Controller({
    name: 'kubernetes-sweep',
    resyncMs: litterAgeMs,
    reconcile: () => sweep().catch(retryIfNotReady),
  })
}

function deletionOf({ name, stamp }: Litter): Plan {
  return { documents: [{ name, body: null, ifStamp: stamp }], isRewording: true }
}

interface Litter {
  readonly name: string
  readonly stamp: Stamp
}

async function litterOf(store: Store, reading: Reading<State>): Promise<Litter[]> {
  const { view, documents, now } = store.state()
  const isOld = ({ stamp }: Litter): boolean => stamp < stampAt(now - litterAgeMs)
  const podNotes = documents.storedAs('pods').filter(isOld)
  const runNotes = documents.storedAs('runs').filter(isOld)
  const routes = (await whenLoaded(() => strayRouting(store.state()))).filter(isOld)
  const pods = new Set(
    await reading.flatMap(jobsWithNotes(view, podNotes), (job, state) =>
      allocationsOf(state, job).map(({ body }) => uidOf(body.id)),
    ),
  )
  // A job may be stopped at one agent while its document is written at another.
  const ofStopped = await reading.flatMap(documents.names(), (name) => {
    const stored = belongsToJob(name) ? documents.get(name) : undefined
    const isStopped = stored !== undefined && view.record(kinds.spec.key(name))?.body === null
    return isStopped && isOld(stored) ? [stored] : []
  })
  return [
    ...(await reading.filter(podNotes, (note) => !pods.has(note.content().object.metadata.uid))),
    ...(await reading.filter(runNotes, (note, state) => !hasRun(state, note))),
    ...(await strayStatuses(store, reading)).filter(isOld),
    ...ofStopped,
    ...routes,
    ...strayReadiness(store.state()).filter(isOld),
  ]
}

/** It may name more. */
function jobsWithNotes(view: ClusterView, notes: readonly Stored[]): JobId[] {
  if (notes.length === 0) return []
  const known = view.placedJobIds().filter((job) => view.holdersOf(job) === undefined)
  return [...known, ...notedAmong(view.shardedJobs({ prefix: '' }), notes)]
}

/** A pod that is replaced, or a job that is stopped from another side, leaves its written status behind. */
async function strayStatuses(store: Store, reading: Reading<State>): Promise<Stored[]> {
  const { documents } = store.state()
  const all = currentResources.flatMap((resource) =>
    documents.storedAs(statusPluralOf(resource.plural)).map((stored) => ({ resource, stored })),
  )
  return reading.flatMap(all, ({ resource, stored }, state) => {
    const held = find(state, { resource, ...parseDocumentName(stored.name)! })
    return held?.object.metadata.uid === stored.content().object.metadata.uid ? [] : [stored]
  })
}

function hasRun(state: State, note: Stored): boolean {
  const named = parseDocumentName(note.name)!
  return possibleStems(named)
    .flatMap((stem) => runsAt(state, stem))
    .some(({ object }) => object.metadata.name === named.name)
}
