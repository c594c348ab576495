/**
 * The one path of a request that changes an object: read the newest version, review, decide, commit, and align the jobs
 * that it concerns. It starts over if another write came first.
 */

import { minorityWarnings } from '../../../api/minority.ts'
import { attempt } from '../../../base/attempt.ts'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import { Overtaken, retryOvertaken } from '../../shared/overtaken.ts'
import type { Held } from '../kinds/resource.ts'
import { builtInKind } from '../objects/groups.ts'
import { conflict, refusedByCore } from '../objects/refusals.ts'
import { alignmentOf } from '../store/align.ts'
import { parseDocumentName } from '../store/documents.ts'
import { jobsConcernedBy, surroundingPlurals } from '../store/relations.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { type Call, warn } from './call.ts'
import { documentIn, isPlainCreation, quorumOf, readLatest, rejectsStale } from './consistency.ts'
import { find } from './read.ts'

export interface Decision<Answer> {
  /** It is left out if there is nothing to do. */
  readonly plan?: Plan
  readonly warnings?: readonly string[]
  /** Runs before the commit, but not in a dry run. */
  prepare?(): Promise<void>
  answer(): Answer | Promise<Answer>
}

export interface Write<Answer, Reviewed> {
  readonly isDryRun: boolean
  /** It may skip the read if its commit would reject a stale version anyway. */
  readonly isOptimistic?: boolean
  /** A step that takes long, such as a webhook. Other writes of the namespace go on meanwhile. */
  readonly review?: ((held: Held | undefined) => Promise<Reviewed>) | undefined
  /** It must write nothing. */
  decide(state: State, held: Held | undefined, reviewed: Reviewed | undefined): Decision<Answer>
  /** The error after too many other writes came first. The default is 409. */
  refusal?(): Error
}

export function writeObject<Answer, Reviewed>(
  call: Call,
  write: Write<Answer, Reviewed>,
): Promise<Answer> {
  const { store, resource, namespace, name = '' } = call
  const { review, isDryRun, refusal = () => conflict(resource, name) } = write
  // A Lease may wait for a quorum, and no other object depends on it.
  const queue = builtInKind(resource) === 'Lease' ? `${namespace}/${name}` : namespace
  const decide = (before?: Held, reviewed?: Reviewed): Decision<Answer> => {
    const state = store.state()
    const held = find(state, call)
    if (review !== undefined && held?.written !== before?.written) throw new Overtaken()
    return write.decide(state, held, reviewed)
  }
  const carryOut = async ({
    plan,
    warnings = [],
    prepare,
    answer,
  }: Decision<Answer>): Promise<Answer> => {
    if (prepare !== undefined && !isDryRun) await prepare()
    if (plan !== undefined) warn(call, [...warnings, ...(await commit(call, plan, isDryRun))])
    return answer()
  }
  const tryOnce = async (round: number): Promise<Answer> => {
    if (review === undefined) {
      const local = round === 0 && write.isOptimistic && !isDryRun && decideLocally(call, decide)
      if (round === 0 && !local) await readLatest(call)
      return carryOut(local || decide())
    }
    if (round > 0 || !isPlainCreation(call)) await readLatest(call)
    const before = find(store.state(), call)
    const reviewed = await review(before)
    return store.inTurn(queue, () => carryOut(decide(before, reviewed)))
  }
  // Reviewed changes of one object wait for each other, so that they need no second review.
  const inTurn = () =>
    store.inTurn(review ? `review ${documentIn(call, name)}` : queue, () =>
      retryOvertaken(tryOnce, refusal),
    )
  return whenLoaded(inTurn)
}

function decideLocally<Answer>(
  call: Call,
  decide: () => Decision<Answer>,
): Decision<Answer> | undefined {
  // The replica may be stale. Otherwise the next decision throws the same.
  const decision = attempt(decide)
  return decision && rejectsStale(call, decision.plan ?? {}) ? decision : undefined
}

/** Resolves with warnings about jobs that could not follow. Throws what the core has refused. */
async function commit(call: Call, plan: Plan, isDryRun: boolean): Promise<string[]> {
  const { store, resource, name = '' } = call
  const around = documentsAround(plan)
  const concerned = (): string[] => {
    const state = store.state()
    return around.flatMap((document) => jobsConcernedBy(state, document))
  }
  const before = concerned()
  const problem = await store.commit(plan, isDryRun, quorumOf(call))
  if (problem?.code === 'version-mismatch') throw new Overtaken()
  if (problem !== undefined) throw refusedByCore(resource, name, problem)
  const doubts = isDryRun
    ? []
    : [...minorityWarnings(call.backend.view()), ...roomWarnings(call, plan)]
  if (isDryRun || around.length === 0) return doubts
  const reading = store.reading()
  const jobs = [...new Set([...before, ...concerned()])].sort()
  const corrections = await reading.flatMap(jobs, (id, state) =>
    [alignmentOf(state, id) ?? []].flat(),
  )
  const problems = await Promise.all(await reading.map(corrections, (each) => store.commit(each)))
  // What has lost against another write is tried again by the controllers.
  const refused = problems.filter((each) => each?.code === 'invalid')
  return [
    ...doubts,
    ...corrections.flatMap(({ warnings = [] }) => warnings),
    ...refused.map(
      (each) => `a job stays as it is, because ${refusedByCore(resource, name, each!).message}`,
    ),
  ]
}

/** Returns the documents of the plan that other jobs have to follow. A job that takes a volume takes it from others. */
function documentsAround({ documents = [], gifts = [] }: Plan): string[] {
  const names = documents.map(({ name }) => name)
  const isAround = (name: string) =>
    surroundingPlurals.includes(parseDocumentName(name)?.plural ?? '')
  return [...names.filter(isAround), ...gifts.flatMap(({ job, volume }) => [job, volume.job])]
}

function roomWarnings({ store }: Call, plan: Plan): string[] {
  const { documents } = store.state()
  const written = (plan.documents ?? []).flatMap(({ name }) => documents.get(name) ?? [])
  return written.flatMap(({ bytes }) => documents.large.warningsFor(bytes))
}
