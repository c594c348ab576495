/** Finds the events of Marathon in what happens to jobs, whoever has caused it. */
import type { Changes } from '../../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Reading } from '../../shared/reading.ts'
import { timeText } from '../http/call.ts'
import type { App } from '../schema/app.ts'
import { idsOn, nameOf, storedAs } from '../store/documents.ts'
import type { Entry, Site } from '../store/site.ts'
import type { Group } from './app-wishes.ts'
import { about, type Happening, wholeSite } from './happening.ts'
import { dialects, type Progress, progressOf, serviceOf, stepsOf, stopOf } from './progress.ts'
import { shownApp } from './shown-apps.ts'

/** Marathon has all apps of the cluster in these two, unless a client asks for less. One client needs their names. */
const roots = { original: { id: '/' }, target: { id: '/' } }

export function successOfEmpty(id: string, at: number): Happening {
  const plan = { id, version: timeText(at), steps: [], ...roots }
  return { eventType: 'deployment_success', fieldsFor: () => ({ id, plan }) }
}

function ofPlan(eventType: string, all: readonly Progress[]): Happening {
  const fieldsFor = (sees: (id: string) => boolean) => {
    const parts = all.filter(({ id, kind }) => sees(kind === 'group' ? `${id}/` : id))
    if (parts.length === 0) return undefined
    const steps = stepsOf(parts.filter(({ kind }) => kind !== 'group'))
    const plan = { id: parts[0]!.deployment, version: timeText(parts[0]!.at), steps, ...roots }
    const hasStep = /info|step/.test(eventType)
    return { plan, ...(hasStep ? { currentStep: steps.at(-1) } : { id: plan.id }) }
  }
  return { eventType, fieldsFor }
}

/** Time alone can end a deployment, so each look takes this many of the others in turn. */
const lookedInTurn = 100

/** It remembers what it has last seen, and that only while somebody listens. */
export class DeploymentEvents {
  /** The stamps of the last changes, by job and by `folder/`. */
  readonly #stamps = new Map<string, number>()
  /** The deployments that have not ended. The first has waited longest for a look. */
  readonly #open = new Map<string, Progress[]>()
  /** Finds open deployments by their jobs. */
  readonly #byJob = new TermIndex((parts: readonly Progress[]) => parts.map(({ id }) => id))

  /** Reads in slices what there is now. The first look has to get all changes since this call. */
  static async open(view: ClusterView): Promise<DeploymentEvents> {
    const events = new DeploymentEvents()
    const reading = new Reading(() => wholeSite(view))
    const all = await reading.flatMap(allIds(view), (id, site) => {
      events.#noteStamp(view, id)
      return events.#stamps.has(id) ? [lastOf(site, id) ?? []].flat() : []
    })
    await reading.forEach(
      Map.groupBy(all, (each) => each.deployment),
      ([deployment, parts]) => {
        if (parts.some(({ isActive }) => isActive)) events.#setOpen(deployment, parts)
      },
    )
    return events
  }

  /** Returns what has happened to definitions and deployments since the last look. Undefined means any change. */
  look(view: ClusterView, changes: Changes | undefined): Happening[] {
    const site = wholeSite(view)
    const touched = new Set(
      changes
        ? [...changes.jobs, ...[...changes.keys].flatMap(idOfDocument)]
        : [...this.#stamps.keys(), ...allIds(view)],
    )
    const known = new Set([...touched].filter((id) => this.#stamps.has(id)))
    const changed = [...touched].filter((id) => this.#noteStamp(view, id))
    const parts = changed.flatMap((id) => lastOf(site, id) ?? [])
    const begun = [...Map.groupBy(parts, ({ deployment }) => deployment)].flatMap(([id, own]) => {
      const earlier = this.#open.get(id)
      const others = earlier?.filter((part) => !own.some((each) => each.id === part.id)) ?? []
      this.#setOpen(id, [...others, ...own])
      return earlier ? [] : ofPlan('deployment_info', own)
    })
    const written = changed.flatMap((id) => writesOf(site, id, known.has(id)))
    const due = new Set([
      ...[...this.#open.keys()].slice(0, lookedInTurn),
      ...[...touched].flatMap((id) => this.#byJob.idsWith(id)),
      ...parts.map(({ deployment }) => deployment),
    ])
    return [...written, ...begun, ...this.#ends(site, due)]
  }

  /** Returns whether it has changed. */
  #noteStamp(view: ClusterView, id: string): boolean {
    const [before, stamp] = [this.#stamps.get(id), stampOf(view, id)]
    if (stamp === undefined) this.#stamps.delete(id)
    else this.#stamps.set(id, stamp)
    return stamp !== before
  }

  #setOpen(deployment: string, parts: Progress[] | undefined): void {
    this.#open.delete(deployment)
    if (parts !== undefined) this.#open.set(deployment, parts)
    this.#byJob.note(deployment, parts)
  }

  #ends(site: Site, due: ReadonlySet<string>): Happening[] {
    return [...due].flatMap((deployment) => {
      const parts = this.#open.get(deployment)!
      const own = parts.filter(({ kind }) => kind !== 'group')
      const now = own.map(({ id }) => lastOf(site, id))
      // The next deployment may be known here before the end of this one is.
      const left = now.filter((each) => each?.deployment === deployment || !each?.isUnforced)
      const isCut = left.some(
        (each) => each?.deployment !== deployment || each.isCancelled || each.isReverted,
      )
      const mayBeActive = ({ id, isActive }: Progress): boolean =>
        isActive || site.view.knowledgeOf(id) === 'unknown'
      const goesOn = !isCut && left.some((each) => each !== undefined && mayBeActive(each))
      this.#setOpen(deployment, goesOn ? parts : undefined)
      if (goesOn) return []
      if (isCut) return [ofPlan('deployment_failed', parts)]
      return [ofPlan('deployment_step_success', parts), ofPlan('deployment_success', parts)]
    })
  }
}

function allIds(view: ClusterView): string[] {
  return [...view.jobIds(), ...idsOn(view, 'group').map((id) => `${id}/`)]
}

/** Returns the job or the `folder/` that the key is about, if it is that of a document of Marathon. */
function idOfDocument(key: string): string[] {
  const name = kinds.document.isKindOf(key) ? kinds.document.idsOf(key)[0] : ''
  const [, shelf, id] = /^dcos:(app|pod|group):(.*)$/.exec(name) ?? []
  return id === undefined ? [] : [shelf === 'group' ? `${id}/` : id]
}

/** Returns undefined unless it is a service or a written group. */
function stampOf(view: ClusterView, id: string): number | undefined {
  if (id.endsWith('/')) return storedAs(view, 'group', id.slice(0, -1))?.stamp
  const spec = kinds.spec.read(view.record(kinds.spec.key(id))?.body ?? null)?.spec
  if (spec?.type !== 'service' || view.specs(id) === undefined) return undefined
  const documents = dialects.map(({ kind }) => kinds.document.key(nameOf(kind, id)))
  const keys = [kinds.spec.key(id), kinds.count.key(id), ...documents]
  return Math.max(...keys.map((key) => view.record(key)?.stamp ?? 0))
}

function lastOf(site: Site, id: string): Progress | undefined {
  if (id.endsWith('/')) {
    const group = id.slice(0, -1)
    const { deployment } = storedAs<Group>(site.view, 'group', group)?.content ?? {}
    const rest = { at: site.now, action: 'Scale', isActive: false } as const
    return deployment ? { id: group, kind: 'group', deployment, ...rest } : undefined
  }
  const entry = serviceOf(site, id)
  if (entry !== undefined) return progressOf(site, entry)
  return dialects.map((dialect) => stopOf(site, dialect, id)).find(Boolean)
}

function writesOf(site: Site, id: string, wasThere: boolean): Happening[] {
  const [path, clientIp] = [`/${id}`, '']
  if (id.endsWith('/'))
    return [
      about(id, 'group_change_success', {
        groupId: `/${id.slice(0, -1)}`,
        version: timeText(site.now),
      }),
    ]
  const entry = serviceOf(site, id)
  const kind = entry?.dialect.kind ?? lastOf(site, id)?.kind
  if (kind === 'pod') {
    const what = entry === undefined ? 'deleted' : wasThere ? 'updated' : 'created'
    return [about(id, `pod_${what}_event`, { clientIp, uri: `/v2/pods${path}` })]
  }
  if (entry === undefined) return [about(id, 'app_terminated_event', { appId: path })]
  const appDefinition = shownApp(site, entry as Entry<App>, new Set())
  return [about(id, 'api_post_event', { clientIp, uri: `/v2/apps${path}`, appDefinition })]
}
