/**
 * What a submission would do, without doing it: which fields change, and what becomes of each instance. The core thinks
 * it through with the same code that acts later. It holds as long as nothing else changes in the cluster.
 */

import type { IncomingHttpHeaders } from 'node:http'
import { limits } from '../../protocol/base/limits.ts'
import {
  anything,
  boolean,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../protocol/base/schema.ts'
import type { PlannedSlot, PlannedVictim, PlanView } from '../../protocol/contract/plan.ts'
import type { VolumeView } from '../../protocol/contract/volume-view.ts'
import { isStrict, runsAlone } from '../../protocol/placement/job/strict.ts'
import { digestOf } from '../../protocol/records/job/images.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { followedText } from '../../protocol/records/job/schedule.ts'
import { listenPortOf } from '../../protocol/records/job/service.ts'
import { minHealthyDefault } from '../../protocol/records/job/update.ts'
import { keptVolumes } from '../../protocol/records/job/volume.ts'
import { lostRoutesOf } from '../../protocol/routing/wishes.ts'
import { differences } from '../base/differences.ts'
import { staleChecksum } from '../http/job-file/stale-checksum.ts'
import { ifMatch, ifMatchOf } from '../http/preconditions.ts'
import { fromCore, problemAnswers } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { callerOf, covers, type Received } from './auth/caller.ts'
import type { Backend } from './backend.ts'
import { nodeNames } from './find.ts'
import { resolveImages } from './image-digests.ts'
import { jobBody, optionValues } from './job-body.ts'
import { jobWarnings } from './job-warnings.ts'
import { specWithCount } from './jobs.ts'
import { anyText, memberId, reasonSchema, whole } from './shapes.ts'
import { specOf } from './submit.ts'

const changesMax = 256

const slotSchema = object({
  slot: whole,
  /**
   * `keep`: the instance goes on. `change`: it goes on, and takes the change without a restart. `ended`: its work is
   * over, and is not begun again.
   */
  action: literal('keep', 'change', 'start', 'replace', 'stop', 'ended'),
  /** Where the instance runs now. */
  node: optional(anyText),
  nodeId: optional(memberId),
  /** Where a new one would start, by what is known now. */
  to: optional(anyText),
  toId: optional(memberId),
  /** Why it has to leave its node. */
  because: optional(anyText),
  /** What it would wait for. */
  waitsFor: optional(anyText),
  cause: optional(reasonSchema),
  /** Whether it would wait because no node has what it needs. */
  fitsNowhere: optional(boolean()),
  /** The instances that would be stopped on that node. Those in the folders of others have only `because`. */
  preempts: optional(
    list(
      object({
        ...{ allocation: optional(anyText), job: optional(anyText), slot: optional(whole) },
        because: literal('priority', 'borrowed'),
      }),
      limits.victimsPerSlot,
    ),
  ),
})

const planShape = objectShape('Plan', {
  job: anyText,
  type: literal('service', 'batch', 'system'),
  effect: literal('create', 'none', 'change'),
  /** The version that runs, which would be replaced; null for a new job. */
  version: nullable(anyText),
  /** The newest version, if it has failed and an earlier one runs again. */
  takenBack: optional(anyText),
  /** What is there now, for If-Match; null for a new job. */
  revision: nullable(anyText),
  changes: list(
    object({ path: anyText, from: optional(anything()), to: optional(anything()) }),
    changesMax,
  ),
  /** Whether instances that run would be replaced. */
  replaces: boolean(),
  /** How many instances there are of each action. */
  allocations: object({
    added: whole,
    removed: whole,
    replaced: whole,
    changed: whole,
    kept: whole,
    /** Those of them that would wait. */
    waiting: whole,
  }),
  slots: list(slotSchema, 2 * limits.slotsPerJob),
  /** Whether the roll-out of the version that is replaced is paused. That of the new one is not. */
  endsPause: boolean(),
  /** The next times of a job with a schedule. */
  nextTimes: optional(list(whole, 8)),
  /** The time zone in which they are written. */
  timezone: optional(anyText),
  /** Which count is kept, and how the instances would be replaced, for a person. */
  notes: list(anyText, 32),
})

const answers = {
  200: { shape: planShape },
  ...problemAnswers(400, 409, 422),
}

export function planRoutes(backend: Backend): Route[] {
  const plan = async (spec: unknown, request: Received & { headers: IncomingHttpHeaders }) => {
    const { images, warnings } = await resolveImages(backend, spec, 'known')
    const view = backend.view()
    const found = view.plan(spec, ifMatchOf(request.headers), images)
    if ('problem' in found) throw fromCore(found.problem)
    const sees = (job: string) => covers(callerOf(request), job)
    const shown = toPlan(found, nodeNames(view), view.volumes(), sees)
    return { ...shown, notes: [...warnings, ...jobWarnings(view, spec), ...shown.notes] }
  }
  const need = { role: 'read', subject: 'spec' } as const
  const common = {
    method: 'POST',
    need,
    headers: ifMatch,
    query: optionValues,
    body: jobBody(backend),
    answers,
  } as const
  return [
    route({
      ...common,
      path: '/v1/jobs/:id/plan',
      reads: 'job',
      summary: 'Show what submitting this job would change (dry run)',
      handle: ({ params, body, request }) => plan(specOf(params.id!, body), request),
    }),
    route({
      ...common,
      path: '/v1/plan',
      reads: 'job',
      summary: 'Dry run for a job file that contains its id',
      handle: ({ body, request }) => plan(body, request),
    }),
  ]
}

export type Plan = ReturnType<typeof toPlan>

export function toPlan(
  plan: PlanView,
  nameOf: (member: string) => string,
  volumes: readonly VolumeView[] = [],
  sees: (job: string) => boolean = () => true,
) {
  const { effect, from, to } = plan
  const current = from && specWithCount(from)
  const changes =
    current === undefined
      ? []
      : [...differences(current, to, ''), ...movedTags(plan)].slice(0, changesMax)
  const isChanged = changes.some(({ path }) => path !== 'count')
  const slots = plan.slots.map((each) => ({
    ...toSlot(each, isChanged, nameOf),
    ...victimsOf(each, sees),
  }))
  const count = (action: string) => slots.filter((each) => each.action === action).length
  return {
    job: to.id,
    type: to.type,
    effect,
    version: from?.version ?? null,
    ...(plan.takenBack !== undefined && { takenBack: plan.takenBack }),
    revision: from?.revision ?? null,
    changes,
    replaces: count('replace') > 0,
    allocations: {
      added: count('start'),
      removed: count('stop'),
      replaced: count('replace'),
      changed: count('change'),
      kept: count('keep'),
      waiting: slots.filter(({ waitsFor }) => waitsFor !== undefined).length,
    },
    slots,
    endsPause: plan.endsPause,
    ...((plan.nextTimes ?? []).length > 0 && { nextTimes: plan.nextTimes, ...zoneOf(to) }),
    notes: [
      ...notesOnFailed(plan, changes.length),
      ...notesOnUnchecked(plan),
      ...notesOnVictims(plan),
      ...notesOnFiles(plan),
      ...notesOnVolumes(plan, volumes),
      ...notesOnSchedule(to),
      ...notesOnServices(to),
      ...lostRoutesOf(to),
      ...notesOnFirstStart(to),
      ...notesOnCount(plan),
      ...notesOnConversion(plan),
      ...notesOn(to, effect === 'none' ? 0 : count('replace')),
    ],
  }
}

/** The tasks whose image has the same name as before, and another digest. */
function movedTags({ from, to, images }: PlanView) {
  return to.tasks.flatMap(({ name, docker }, i) => {
    const before = from?.spec.tasks.find((task) => task.name === name)?.docker
    if (docker === undefined || before?.image !== docker.image) return []
    const named = (of: PlanView['images']) =>
      [docker.image, digestOf(of, name) ?? []].flat().join('@')
    return differences(named(from?.images), named(images), `tasks[${i}].docker.image`)
  })
}

function toSlot(
  { slot, action, from, to, because, waitsFor, cause, fitsNowhere }: PlannedSlot,
  isChanged: boolean,
  nameOf: (member: string) => string,
) {
  return {
    slot,
    action: action === 'keep' && isChanged ? ('change' as const) : action,
    ...(from !== undefined && { node: nameOf(from), nodeId: from }),
    ...(to !== undefined && { to: nameOf(to), toId: to }),
    ...(because !== undefined && { because }),
    ...(waitsFor !== undefined && { waitsFor }),
    ...(cause && { cause }),
    ...(fitsNowhere && { fitsNowhere }),
  }
}

type ShownVictim = Partial<PlannedVictim> & Pick<PlannedVictim, 'because'>

function victimsOf({ preempts }: PlannedSlot, sees: (job: string) => boolean) {
  const shown = preempts?.map(
    (each): ShownVictim => (sees(each.job) ? each : { because: each.because }),
  )
  return { ...(shown && { preempts: shown }) }
}

/** A dry run examines a limited number of candidate nodes. */
function notesOnUnchecked({ slots }: PlanView): string[] {
  const { length } = slots
    .filter(({ action }) => action === 'start' || action === 'replace')
    .filter(({ to, waitsFor }) => to === undefined && waitsFor === undefined)
  if (length === 0) return []
  return [`The plan is too large to check every instance: up to ${length} more may have to wait.`]
}

function notesOnVictims({ slots }: PlanView): string[] {
  const { length } = slots.flatMap(({ preempts = [] }) => preempts)
  const what =
    length === 1 ? 'instance of another job would be' : 'instances of other jobs would be'
  return length === 0 ? [] : [`${length} ${what} preempted to free capacity.`]
}

/** Whoever has submitted a version that failed may compare with that one. */
function notesOnFailed({ from, takenBack }: PlanView, changes: number): string[] {
  if (takenBack === undefined) return []
  const [failed, runs] = [takenBack, from!.version].map((version) => version.split('-')[0])
  const what = changes === 0 ? 'This is version' : 'Compared with version'
  return [`${what} ${runs}, which is running because version ${failed} failed.`]
}

function notesOnFiles({ from, to }: PlanView): string[] {
  const stale = from && staleChecksum(from.spec, to)
  return stale ? [`${stale}.`] : []
}

/** Data goes by the names of job and volume. So another name begins empty, and a new job may find old data. */
function notesOnVolumes({ from, to }: PlanView, all: readonly VolumeView[]): string[] {
  const isIn = (spec: JobSpec, { name, isOfNode }: VolumeView) =>
    keptVolumes(spec).some((each) => each.name === name && (each.keep === 'node') === isOfNode)
  const namesOf = (some: VolumeView[]) =>
    [...new Set(some.map(({ name }) => `\`${name}\``))].join(', ')
  const own = all.filter(
    ({ job, state }) => job === to.id && state !== 'left-behind' && state !== 'deleted',
  )
  const left = namesOf(
    own.filter((each) => !isIn(to, each) && (from ? isIn(from.spec, each) : to.volumes)),
  )
  const found = namesOf(own.filter((each) => isIn(to, each) && !(from && isIn(from.spec, each))))
  const where = `\`starling volumes ${to.id}\``
  return [
    left &&
      `The job no longer gets the data in volume ${left}: a volume with another name or \`keep\` does not take it ` +
        `over. The data stays until you delete it, and ${where} shows where.`,
    found && `The job gets the existing data in volume ${found}, which ${where} shows.`,
  ].filter((note) => note !== '')
}

/** An interval needs none. */
function zoneOf({ schedule }: JobSpec): { timezone?: string } {
  const timezone = schedule?.timezone ?? (schedule?.cron === undefined ? undefined : 'UTC')
  return timezone === undefined ? {} : { timezone }
}

/** The times of the others are in `nextTimes`. */
function notesOnSchedule({ schedule }: JobSpec): string[] {
  return schedule?.after ? [`Each run starts after ${followedText(schedule)}.`] : []
}

/** Others can reach such a service at its instances only, which move. */
function notesOnServices({ services, tasks }: JobSpec): string[] {
  const without = services.filter((each) => listenPortOf(tasks, each) === undefined)
  const names = without.map(({ name }) => name).join(', ')
  if (names === '') return []
  return [`No address for ${names}: set \`listen\` in \`services\` to the port that others use.`]
}

/** Without a check, slot 0 counts as healthy as soon as its program runs. */
function notesOnFirstStart({ firstStart, tasks }: JobSpec): string[] {
  if (firstStart === undefined || tasks.some(({ checks }) => checks.length > 0)) return []
  return [
    'No task has a health check, so the others start as soon as instance 0 runs, whether it is ready or not.',
  ]
}

function notesOnConversion({ from, to }: PlanView): string[] {
  if (from === undefined || isStrict(from.spec) || !isStrict(to)) return []
  return [
    'The old instances have no lease, so the new ones start only when every node has confirmed the change. They ' +
      'wait for a node that is down, until it is back or forgotten.',
  ]
}

/** A person who has left out the count may expect one instance. */
function notesOnCount({ to, keepsCount }: PlanView): string[] {
  if (to.autoscale !== undefined) {
    const { min, max } = to.autoscale
    return [
      `The count ${keepsCount ? 'stays' : 'begins'} at ${to.count}, and is autoscaled from ${min} to ${max}.`,
    ]
  }
  if (!keepsCount || to.count === 1 || to.type === 'system') return []
  return [`No \`count\` is given, so the job keeps its current count: ${to.count}.`]
}

/** How instances are replaced, in sentences. */
function notesOn(spec: JobSpec, replaced: number): string[] {
  if (replaced === 0) return []
  const { id, type, update } = spec
  const { parallel, order, canary = 0, minHealthyTime = minHealthyDefault } = update
  if (type === 'batch') return ['Replaced instances start from the beginning.']
  const pace = replaced > parallel ? `Instances are updated ${parallel} at a time. ` : ''
  if (type === 'system')
    return [`${pace}A node is updated once its instance has been healthy for ${minHealthyTime}.`]
  const isAlone = order !== 'start-first' || runsAlone(spec)
  const next = isAlone
    ? 'before the new one starts'
    : `once the new one has been healthy for ${minHealthyTime}`
  const how = `${pace}An old instance stops ${next}.`
  if (canary === 0) return [how]
  const first = canary === 1 ? 'The first instance tries' : `The first ${canary} instances try`
  const healthy = canary === 1 ? 'Once the new one is healthy' : 'Once all of them are healthy'
  const then = update.autoPromote ? healthy : `After \`starling promote ${id}\``
  const others = isAlone ? 'while the others keep the old one' : 'next to the old one'
  return [how, `${first} the version ${others}, as a canary. ${then} it replaces the others.`]
}
