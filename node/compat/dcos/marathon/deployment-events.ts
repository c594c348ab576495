/** Finds the events of Marathon in what happens to jobs, whoever has caused it. */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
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

/** It remembers what it has last seen, and that only while somebody listens. */
export class DeploymentEvents {
  #digest = ''
  /** The stamps of the last changes, by job and by `folder/`. */
  #stamps: Map<string, number>
  /** The deployments that have not ended. */
  readonly #open = new Map<string, Progress[]>()

  constructor(view: ClusterView) {
    const site = wholeSite(view)
    this.#stamps = stampsIn(view)
    const all = [...this.#stamps.keys()].flatMap((id) => lastOf(site, id) ?? [])
    for (const [deployment, parts] of Map.groupBy(all, (each) => each.deployment))
      if (parts.some(({ isActive }) => isActive)) this.#open.set(deployment, parts)
  }

  /** Returns what has happened to definitions and deployments since the last look. */
  look(view: ClusterView): Happening[] {
    if (view.digest() === this.#digest) return this.#ends(wholeSite(view))
    this.#digest = view.digest()
    const [site, before] = [wholeSite(view), this.#stamps]
    this.#stamps = stampsIn(view)
    const ids = new Set([...before.keys(), ...this.#stamps.keys()])
    const changed = [...ids].filter((id) => before.get(id) !== this.#stamps.get(id))
    const parts = changed.flatMap((id) => lastOf(site, id) ?? [])
    const begun = [...Map.groupBy(parts, ({ deployment }) => deployment)].flatMap(([id, own]) => {
      const known = this.#open.get(id)
      const others = known?.filter((part) => !own.some((each) => each.id === part.id)) ?? []
      this.#open.set(id, [...others, ...own])
      return known ? [] : ofPlan('deployment_info', own)
    })
    const written = changed.flatMap((id) => writesOf(site, id, before.has(id)))
    return [...written, ...begun, ...this.#ends(site)]
  }

  #ends(site: Site): Happening[] {
    return [...this.#open].flatMap(([deployment, parts]) => {
      const own = parts.filter(({ kind }) => kind !== 'group')
      const now = own.map(({ id }) => lastOf(site, id))
      // The next deployment may be known here before the end of this one is.
      const left = now.filter((each) => each?.deployment === deployment || !each?.isUnforced)
      const isCut = left.some(
        (each) => each?.deployment !== deployment || each.isCancelled || each.isReverted,
      )
      if (!isCut && left.some((each) => each?.isActive)) return []
      this.#open.delete(deployment)
      if (isCut) return [ofPlan('deployment_failed', parts)]
      return [ofPlan('deployment_step_success', parts), ofPlan('deployment_success', parts)]
    })
  }
}

/** A change of a document alone is told by no notification, so the records are compared. */
function stampsIn(view: ClusterView): Map<string, number> {
  const stampOf = (key: string) => view.record(key)?.stamp ?? 0
  const ofJob = (id: string) => {
    const documents = dialects.map(({ kind }) => kinds.document.key(nameOf(kind, id)))
    return Math.max(...[kinds.spec.key(id), kinds.count.key(id), ...documents].map(stampOf))
  }
  const isService = (id: string) =>
    kinds.spec.read(view.record(kinds.spec.key(id))?.body ?? null)?.spec.type === 'service'
  return new Map([
    ...view
      .jobIds()
      .filter(isService)
      .map((id) => [id, ofJob(id)] as const),
    ...idsOn(view, 'group').map((id) => [`${id}/`, storedAs(view, 'group', id)!.stamp] as const),
  ])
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
