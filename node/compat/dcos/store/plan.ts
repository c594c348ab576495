/** Turns what a client asks for into the writes of a job and of its document. Nothing is written here. */
import { check, type Issue } from '../../../../protocol/base/schema.ts'
import type { DocumentChange, Step } from '../../../../protocol/contract/request.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { takenRoutes } from '../../../../protocol/routing/job-claims.ts'
import { isWish } from '../../../../protocol/routing/wish.ts'
import { askedBy } from '../../../../protocol/routing/wishes.ts'
import type { Note } from '../../shared/conversion.ts'
import { asJson, isEqual } from '../../shared/json.ts'
import { Refusal } from '../../shared/refusal.ts'
import { translatedJobSchema } from '../../shared/translated-job.ts'
import { invalid, within } from '../http/refusal.ts'
import { changedJob, digestIn } from '../translate/change.ts'
import type { Dialect, Kind, Surroundings } from '../translate/dialect.ts'
import { type Content, put, timeOf } from './documents.ts'
import type { Entry, Site } from './site.ts'
import { notesOnVolumes, volumesStay } from './volumes.ts'

export type Action = 'Start' | 'Scale' | 'Restart' | 'Stop'

/** What a request does to one job. */
export interface Change {
  readonly id: string
  readonly kind: Kind | 'group'
  /** It is undefined if nothing has to be done about the instances. */
  readonly action?: Action | undefined
  readonly documents: readonly DocumentChange[]
  readonly steps: readonly Step[]
  /** The job that is submitted, if one is. */
  readonly job?: JobSpec | undefined
  readonly warnings?: readonly Note[]
}

/** What all changes of one request share. */
export interface Batch {
  readonly site: Site
  readonly deployment: string
  readonly isUnforced?: boolean
  /** The SHA-256 of the files that have just been read, by their URLs. */
  readonly digests?: ReadonlyMap<string, string>
}

export interface Wish<T> {
  readonly id: string
  readonly dialect: Dialect<T>
  readonly definition: T
  /** Where the body of the request has it. */
  readonly place?: string
  /** What was said of it while it was read. */
  readonly notes?: readonly Note[]
  /** If this is left out, the job keeps those that it has. */
  readonly needs?: readonly string[] | undefined
  /** The earlier version to which this goes back. Its files count, whatever is at their URLs now. */
  readonly filesOf?: JobSpec
  readonly isRestart?: boolean
}

/** A job keeps eight versions of its spec and eight of its count. */
const earlierMax = 15
const scalesMax = 7

export function planWrite<T extends object>(batch: Batch, wish: Wish<T>): Change {
  const { site } = batch
  const { id, dialect, definition, place = '' } = wish
  const held = site.entry(dialect, id)
  if (held === undefined && site.view.job(id) !== undefined)
    throw new Refusal(409, `The id ${id} belongs to a job of another kind. Choose another one.`)
  const around = surroundingsOf(batch, wish, held?.spec)
  const { job: draft, notes } = changedJob(dialect, held?.definition, definition, around)
  notes.push(...notesOnVolumes(site, id, held?.spec, draft))
  const refusals = notes.filter(({ isRefusal }) => isRefusal)
  if (refusals.length > 0) throw invalid(within(place, refusals))
  const checked = check(translatedJobSchema, draft)
  if (!checked.ok) throw invalid(within(place, checked.issues.map(noteOfIssue)))
  const job = checked.value
  if (job.labels.MARATHON_SINGLE_INSTANCE_APP === 'true' && job.count > 1)
    throw invalid(
      within(place, [{ path: 'instances', text: 'MARATHON_SINGLE_INSTANCE_APP allows only one.' }]),
    )
  const warnings = [...(wish.notes ?? []), ...notes, ...notesOnRoutes(site, job)]
  const steps = stepsTo(job, held)
  const isRepeated =
    held?.stored !== undefined &&
    steps.steps.length === 0 &&
    isEqual(asJson(held.definition), asJson(definition))
  const content: Content<T> = {
    ...{ definition, picture: dialect.picture(job), warnings, ...authorOf(batch) },
    ...(isRepeated
      ? { earlier: keptOf(held), repeated: held.changedAt }
      : { earlier: earlierOf(held) }),
  }
  return {
    ...{ id, kind: dialect.kind, warnings: within(place, warnings) },
    documents: [put(site.view, dialect.kind, id, content)],
    ...steps,
  }
}

/** Whoever runs marathon-lb itself may ignore these. */
function notesOnRoutes({ view }: Site, job: JobSpec): Note[] {
  const leftOut = askedBy(job).flatMap((asked) =>
    isWish(asked) ? [] : { path: asked.field, message: asked.problem },
  )
  return [...leftOut, ...takenRoutes(job, view, true)].map(({ path, message }) => ({
    path: 'labels',
    text: `${path} gives no route in Starling: ${message}.`,
  }))
}

function surroundingsOf<T>(
  { site, digests }: Batch,
  { id, needs, filesOf }: Wish<T>,
  held: JobSpec | undefined,
): Surroundings {
  return {
    ...{ id, held, needs: needs ?? held?.needs ?? [] },
    digestOf: (uri) => digestIn(filesOf, uri) ?? digests?.get(uri) ?? digestIn(held, uri),
    nameOfHost: (host) => site.nameOfHost(host),
  }
}

/** Only these fields have the same name in a job as in a definition. */
const sameField = /^(?:tasks\[0\]\.(env\b.*)|(id|labels\b.*|constraints\b.*))$/

export function noteOfIssue({ path, message }: Issue): Note {
  const [, ofTask, ofJob] = sameField.exec(path) ?? []
  const text = `This does not translate to a valid job: its ${path} ${message.replace(/\.$/, '')}.`
  return {
    path: ofTask ?? ofJob ?? (/^schedule\b/.test(path) ? 'schedule' : ''),
    text,
    isRefusal: true,
  }
}

function earlierOf<T>(held: Entry<T> | undefined): Content<T>['earlier'] {
  if (held?.stored === undefined) return []
  const { definition, picture, earlier } = held.stored.content
  const all = [{ at: timeOf(held.stored), definition, picture }, ...earlier]
  const unscaled = all.map((each) =>
    asJson({ is: held.dialect.scaled?.(each.definition, 0) ?? each }),
  )
  // Scales must not push out the versions to which somebody may want to go back.
  const isKept = (i: number) => i < scalesMax || !isEqual(unscaled[i], unscaled[i + 1])
  return all.filter((_, i) => isKept(i)).slice(0, earlierMax)
}

/** Returns the earlier versions for a write that makes no new one. */
function keptOf<T>(held: Entry<T>): Content<T>['earlier'] {
  const isChangedElsewhere = held.stored !== undefined && timeOf(held.stored) < held.changedAt
  return isChangedElsewhere ? earlierOf(held) : (held.stored?.content.earlier ?? [])
}

function authorOf({ deployment, isUnforced = false }: Batch) {
  return { deployment, isUnforced }
}

function guardOf(held: Entry<unknown> | undefined) {
  return { ifMatch: held?.job.revision ?? '0', copies: null }
}

function stepsTo<T>(job: JobSpec, held: Entry<T> | undefined) {
  const submit: Step = { type: 'submit-job', spec: job, mode: 'upsert', ...guardOf(held) }
  if (held === undefined) return { action: 'Start', job, steps: [submit] } as const
  const { count } = job
  const isSame = isEqual(asJson({ ...held.spec, count }), asJson(job))
  if (isSame && count !== held.spec.count) {
    const scale: Step = { type: 'scale-job', job: job.id, count, ...guardOf(held) }
    return { action: 'Scale', steps: [scale] } as const
  }
  // A version that has failed is tried again if somebody submits it again.
  const hasFailed = ['failed', 'reverted'].includes(held.job.deployment?.state ?? '')
  return isSame && !hasFailed
    ? { steps: [] }
    : ({ action: 'Restart', job, steps: [submit] } as const)
}

/** The document gets the id of the deployment. That of a stopped job stays for a while, for a way back. */
export function planAction<T extends object>(
  batch: Batch,
  held: Entry<T>,
  action: 'Restart' | 'Stop',
): Change {
  const { id, dialect } = held
  const type = action === 'Stop' ? 'delete-job' : 'restart-job'
  const content = { ...contentOf(held), ...authorOf(batch), earlier: earlierOf(held) }
  const hasVolumes = action === 'Stop' && held.spec.volumes?.some(({ keep }) => keep !== 'none')
  return {
    ...{ id, kind: dialect.kind, action, steps: [{ type, job: id, ...guardOf(held) }] },
    documents: [put(batch.site.view, dialect.kind, id, content)],
    warnings: hasVolumes ? [volumesStay(id)] : [],
  }
}

/** The tasks that a restart has not replaced yet stay. */
export function planEndOfRestart<T extends object>(batch: Batch, held: Entry<T>): Change {
  const step: Step = { type: 'roll-back-job', job: held.id, version: null, ...guardOf(held) }
  return { ...planAction(batch, held, 'Restart'), steps: [step] }
}

/** Instances of the version before stay as they are, as they do in Marathon. */
export function planCancel<T extends object>({ site, deployment }: Batch, held: Entry<T>): Change {
  const { id, dialect, changedAt } = held
  const content = { ...contentOf(held), deployment, earlier: keptOf(held), cancelled: changedAt }
  const isMixed = site.view
    .allocations({ job: id })
    .some(({ isCurrent, state }) => !isCurrent && state === 'running')
  const pause: Step = { type: 'pause-job', job: id, paused: true, ...guardOf(held) }
  const documents = [put(site.view, dialect.kind, id, content)]
  return { id, kind: dialect.kind, documents, steps: isMixed ? [pause] : [] }
}

function contentOf<T>({ definition, dialect, spec, stored }: Entry<T>) {
  return { definition, picture: dialect.picture(spec), warnings: stored?.content.warnings ?? [] }
}
