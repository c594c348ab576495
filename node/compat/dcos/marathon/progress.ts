/**
 * Deployments. Nothing is recorded while one goes on: the last change of a job is a deployment for as long as the
 * instances have not caught up with it.
 */

import { isEnded, isLive } from '../../../../protocol/records/allocation.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { Reading } from '../../shared/reading.ts'
import { uidOf } from '../../shared/uid.ts'
import { type Call, timeText } from '../http/call.ts'
import { type Content, idInKey, keysOn, storedAs, timeOf } from '../store/documents.ts'
import type { Action, Change } from '../store/plan.ts'
import { type Entry, readEntries, type Site, siteOf } from '../store/site.ts'
import { appDialect } from '../translate/app.ts'
import type { Dialect } from '../translate/dialect.ts'
import { podDialect } from '../translate/pod.ts'

/** The part of a deployment that is about one app or pod. */
export interface Progress extends Pick<Change, 'id' | 'kind'> {
  readonly deployment: string
  readonly at: number
  readonly action: Action
  readonly isActive: boolean
  readonly isCancelled?: boolean
  /** A native job has gone back by itself. */
  readonly isReverted?: boolean
  /** The deployment before it was over when it began. */
  readonly isUnforced?: boolean | undefined
}

export const dialects = [appDialect, podDialect] as Dialect<object>[]

/** The records of ended instances are forgotten, and then a slot that has failed looks like one that never ran. */
const scaleMs = 30 * 60_000

/** A write decides by one moment. A read uses `readServices`. */
export function servicesIn(site: Site, group: string): Entry<object>[] {
  return dialects.flatMap((dialect) => site.entries(dialect, site.idsInGroup(group)))
}

/** Reads the apps and then the pods of a group in slices. */
export async function readServices<Shown>(
  call: Call,
  show: (site: Site, entry: Entry<object>) => readonly Shown[],
  group = '',
): Promise<Shown[]> {
  const all: Shown[][] = []
  for (const dialect of dialects) all.push(await readEntries(call, dialect, show, group))
  return ([] as Shown[]).concat(...all)
}

export function serviceOf(site: Site, id: string): Entry<object> | undefined {
  return dialects.map((dialect) => site.entry(dialect, id)).find(Boolean)
}

export function progressOf<T>(site: Site, entry: Entry<T>): Progress {
  const { id, job, stored, changedAt: at, dialect } = entry
  const own = stored && timeOf(stored) === at ? stored.content : undefined
  const deployment = own?.deployment ?? uidOf(`${id} ${at}`)
  const isCancelled = own?.cancelled !== undefined
  const about = { id, kind: dialect.kind, deployment, at, isCancelled, isUnforced: own?.isUnforced }
  const state = job.deployment?.state ?? 'successful'
  const isRolling = !['successful', 'reverted'].includes(state) && job.count + job.live > 0
  const isActive = !isCancelled && (isRolling || isScaling(site, entry))
  if (!isRolling) return { ...about, action: 'Scale', isActive, isReverted: state === 'reverted' }
  return { ...about, action: site.view.deployments(id).length > 1 ? 'Restart' : 'Start', isActive }
}

/** A scale goes on until each new slot has been healthy once, and each one too many is stopping. */
function isScaling<T>(site: Site, { id, job }: Entry<T>): boolean {
  const { countAt } = site.timesOf(id)
  if (site.now > countAt + scaleMs) return false
  const all = site.view.allocations({ job: id })
  const before = site.view.history(id).find(({ at }) => at < countAt)?.value as
    | JobSpec
    | number
    | null
  const firstNew = typeof before === 'number' ? before : (before?.count ?? job.count)
  const served = all.filter(
    ({ body }) => body.healthy || (body.wasHealthy && (body.runningSince ?? 0) >= countAt),
  )
  const slots = new Set(served.map(({ body }) => body.slot))
  for (let slot = firstNew; slot < job.count; slot++) if (!slots.has(slot)) return true
  return all.some(({ state, body }) => body.slot >= job.count && state !== 'lost' && isLive(state))
}

/** Returns the deployment that has stopped the job, if it was stopped here. */
export function stopOf(site: Site, { kind }: Dialect<object>, id: string): Progress | undefined {
  if (!site.sees(id) || site.view.specs(id) !== undefined) return undefined
  const stored = storedAs<Content<object>>(site.view, kind, id)
  if (stored === undefined || timeOf(stored) !== site.timesOf(id).specAt) return undefined
  const isActive = site.view
    .allocations({ job: id })
    .some(({ state }) => state !== 'lost' && !isEnded(state))
  const { deployment, isUnforced } = stored.content
  return { id, kind, deployment, at: timeOf(stored), action: 'Stop', isActive, isUnforced }
}

/** Returns the deployments that go on, by their ids, each with the parts that the caller may see. */
export async function readDeployments(call: Call): Promise<Map<string, Progress[]>> {
  const all = await readServices(call, (site, entry) => [progressOf(site, entry)])
  const reading = new Reading(() => siteOf(call))
  for (const dialect of dialects)
    await reading.forEach(keysOn(call.backend.view(), dialect.kind), (key, site) => {
      const stop = stopOf(site, dialect, idInKey(dialect.kind, key))
      if (stop !== undefined) all.push(stop)
    })
  const byId = Map.groupBy(all, ({ deployment }) => deployment)
  return new Map([...byId].filter(([, parts]) => parts.some(({ isActive }) => isActive)))
}

type Part = Pick<Change, 'id' | 'kind' | 'action'>

function actionOf({ id, kind }: Part, action: Action) {
  if (kind === 'pod') return { action: `${action}Pod`, pod: `/${id}` }
  return { action: `${action}Application`, app: `/${id}` }
}

/** Marathon first starts an app without tasks, and then scales it. */
function laterActionOf(part: Part) {
  return part.action ? [actionOf(part, part.action === 'Start' ? 'Scale' : part.action)] : []
}

export function stepsOf(parts: readonly Part[]) {
  const starts = parts.flatMap((each) => (each.action === 'Start' ? actionOf(each, 'Start') : []))
  const steps = [starts, parts.flatMap(laterActionOf)]
  return steps.filter((actions) => actions.length > 0).map((actions) => ({ actions }))
}

export function shownDeployment(parts: readonly Progress[]) {
  const pathsOf = (of: string) => parts.flatMap(({ id, kind }) => (kind === of ? `/${id}` : []))
  const steps = stepsOf(parts)
  return {
    ...{ id: parts[0]!.deployment, version: timeText(parts[0]!.at) },
    ...{ affectedApps: pathsOf('app'), affectedPods: pathsOf('pod'), steps },
    currentActions: parts
      .filter(({ isActive }) => isActive)
      .flatMap(laterActionOf)
      .map((action) => ({ ...action, readinessCheckResults: [] })),
    ...{ currentStep: steps.length, totalSteps: steps.length },
  }
}
