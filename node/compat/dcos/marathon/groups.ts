/** `/v2/groups`. A group is a folder. One with a service in it is there without being created. */

import { millisOf } from '../../../../protocol/base/id.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { requireCovered } from '../../../api/auth/caller.ts'
import { flatMapInSlices } from '../../../base/slices.ts'
import { isObject } from '../../shared/json.ts'
import { Refusal } from '../../shared/refusal.ts'
import { bodyOf, type Call, type Routes, read, timeText } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import type { App } from '../schema/app.ts'
import { batchOf, prepare } from '../store/batch.ts'
import { idsOn, put, storedAs } from '../store/documents.ts'
import { type Batch, type Change, planAction, planWrite } from '../store/plan.ts'
import { type Entry, type Site, siteOf } from '../store/site.ts'
import { versionsOf } from '../store/versions.ts'
import { markLabel } from '../translate/dialect.ts'
import { appWishes, type Group } from './app-wishes.ts'
import { deploy } from './deploy.ts'
import { type GivenGroup, groupSchema, isDropped, readGroups } from './group-tree.ts'
import { groupsAround, idIn, isInGroup, resolved } from './ids.ts'
import { readServices, servicesIn } from './progress.ts'
import { embedsOf, shownApp, shownDefinition } from './shown-apps.ts'

export const groupRoutes: Routes = [
  [/^\/v2\/groups(.*)\/versions$/, { GET: listVersions }],
  [/^\/v2\/groups(.*)\/versions\/([^/]+)$/, { GET: get }],
  [/^\/v2\/groups($|\/.*)/, { GET: get, POST: create, PUT: update, PATCH: patch, DELETE: remove }],
]

/** What the caller may see of a group. */
interface Contents {
  readonly entries: readonly Entry<object>[]
  /** The groups within it that have a document. */
  readonly written: readonly string[]
}

function writtenIn(site: Site, group: string): string[] {
  return idsOn(site.view, 'group').filter(
    (id) => (id === group || isInGroup(group, id)) && site.sees(`${id}/`),
  )
}

function contentsOf(site: Site, group: string): Contents | undefined {
  const [entries, written] = [servicesIn(site, group), writtenIn(site, group)]
  return group === '' || entries.length + written.length > 0 ? { entries, written } : undefined
}

/** A token also sees the groups around its folders, and in them only the way to its own. */
function requireVisible({ caller }: Site, group: string): void {
  if (!caller.folders?.some((folder) => isInGroup(group, folder)))
    requireCovered(caller, `${group}/`)
}

function noSuchGroup(group: string): Refusal {
  return new Refusal(404, `Group '/${group}' does not exist`)
}

function existingGroup(site: Site, group: string): Contents {
  requireVisible(site, group)
  const contents = contentsOf(site, group)
  if (contents === undefined) throw noSuchGroup(group)
  return contents
}

/** Reads the group of the path in slices. */
async function readGroup<Shown>(call: Call, show: (site: Site, entry: Entry<object>) => Shown) {
  const group = idIn(call)
  requireVisible(siteOf(call), group)
  const shown = await readServices(call, (site, entry) => [show(site, entry)], group)
  const written = writtenIn(siteOf(call), group)
  if (group !== '' && shown.length + written.length === 0) throw noSuchGroup(group)
  return { shown, written }
}

/** Returns the definition that the entry had then. One that was not there yet has none. */
function asOf(site: Site, entry: Entry<object>, version: string) {
  const time = Date.parse(version)
  const past = versionsOf(site, entry).find(({ at }) => at <= time)
  const isKnown = past !== undefined || site.bornAt(entry.id) > time
  return { entry, past, isKnown, isOfThen: past?.at === time }
}

function requireKnown(found: readonly ReturnType<typeof asOf>[], version: string): void {
  if (found.some(({ isOfThen }) => isOfThen) && found.every(({ isKnown }) => isKnown)) return
  throw new Refusal(404, `The group is not known in version ${version}.`)
}

/** An app or a pod, as its group shows it. */
interface Member {
  readonly id: string
  readonly kind: string
  readonly at: number
  readonly shown: object
}

function memberOf(
  { id, dialect: { kind } }: Entry<object>,
  definition: object,
  at: number,
): Member {
  const shown =
    kind === 'app'
      ? shownDefinition(definition as App, at)
      : { ...definition, version: timeText(at) }
  return { id, kind, at, shown }
}

function presentMembers(call: Call) {
  const embeds = embedsOf(call)
  return readGroup(call, (site, entry): Member => {
    const { id, dialect, changedAt: at } = entry
    if (dialect.kind !== 'app') return memberOf(entry, entry.definition, at)
    return { id, kind: dialect.kind, at, shown: shownApp(site, entry as Entry<App>, embeds) }
  })
}

async function pastMembers(call: Call, version: string) {
  const { shown: found, written } = await readGroup(call, (site, entry) =>
    asOf(site, entry, version),
  )
  requireKnown(found, version)
  const shown = await flatMapInSlices(found, ({ entry, past }) =>
    past ? [memberOf(entry, past.definition, past.at)] : [],
  )
  return { shown, written }
}

async function get(call: Call) {
  const version = call.params[1]
  const { shown, written } = await (version ? pastMembers(call, version) : presentMembers(call))
  const site = siteOf(call)
  const documents = new Map(written.map((id) => [id, storedAs<Group>(site.view, 'group', id)]))
  const byFolder = Map.groupBy(shown, ({ id }) => folderOf(id))
  const folders = new Set(
    [...byFolder.keys(), ...written].flatMap((id) => [id, ...groupsAround(id)]),
  )
  const inner = Map.groupBy([...folders].filter(Boolean).sort(), folderOf)
  const groupOf = (id: string): { version: string } => {
    const own = byFolder.get(id) ?? []
    const groups = (inner.get(id) ?? []).map(groupOf)
    const stored = documents.get(id)
    const time = own.reduce((last, { at }) => Math.max(last, at), millisOf(stored?.stamp ?? 0))
    const [apps, pods] = ['app', 'pod'].map((kind) =>
      own.filter((each) => each.kind === kind).map((each) => each.shown),
    )
    const about = { id: `/${id}`, dependencies: stored?.content.dependencies ?? [] }
    const newest = [timeText(time), ...groups.map((each) => each.version)].sort().at(-1)!
    return { ...{ ...about, apps, pods, groups }, version: version ?? newest }
  }
  return groupOf(idIn(call))
}

async function listVersions(call: Call) {
  const { shown } = await readGroup(call, (site, entry) =>
    versionsOf(site, entry).map(({ at }) => timeText(at)),
  )
  return [...new Set(shown.flat())].sort().reverse()
}

function create(call: Call) {
  const groups = readGroups(bodyOf(call), idIn(call))
  const { id } = groups[0]!
  if (contentsOf(siteOf(call, `${id}/`), id) !== undefined)
    throw new Refusal(409, `Group /${id} is already created. Use PUT to change this group.`)
  return write(call, groups)
}

function update(call: Call) {
  const [body, path] = [bodyOf(call), idIn(call)]
  const { id, scaleBy, version, ...rest } = read(groupSchema, body).value
  const group = path || resolved(id ?? '')
  if (id && ![resolved(id), resolved(id, folderOf(group))].includes(group))
    throw invalidField('id', `This must be /${group}, as in the path.`)
  const isAlone = Object.keys(rest).length === 0
  if (isAlone && scaleBy !== undefined) return scale(call, group, scaleBy)
  if (isAlone && version !== undefined) return goBack(call, group, version)
  return write(call, readGroups({ ...(isObject(body) && body), id: `/${group}` }, ''))
}

/** Marathon can change only `enforceRole` in this way, which must be false here. */
function patch(call: Call) {
  const batch = batchOf(call, `${idIn(call)}/`)
  existingGroup(batch.site, idIn(call))
  const [{ apps, groups, dependencies }] = readGroups(bodyOf(call), idIn(call)) as [GivenGroup]
  if (apps ?? groups ?? dependencies)
    throw invalidField('', 'PATCH takes only enforceRole. Use PUT.')
  return deploy(call, batch, [])
}

async function write(call: Call, groups: readonly GivenGroup[]) {
  const root = groups[0]!.id
  const apps = groups.flatMap((each) => each.apps ?? [])
  const { batch, wishes } = await prepare(call, [`${root}/`], ({ site }) => {
    const gone = droppedBy(site, groups).own.map(({ id }) => id)
    return appWishes(site, apps, false, { groups: documentsOf(site, groups), gone })
  })
  const { site, deployment } = batch
  const { own, foreign, folders } = droppedBy(site, groups)
  const text = (id: string) => `/${id} stays, because it was not created through Marathon.`
  const warnings = [
    ...groups.flatMap(({ notes }) => notes),
    ...foreign.map(({ id }) => ({ path: 'apps', text: text(id) })),
  ]
  const changes: Change[] = [
    ...wishes.map((wish) => planWrite(batch, wish)),
    ...own.map((entry) => planAction(batch, entry, 'Stop')),
    ...[...documentsOf(site, groups)].map(([id, group]) => ({
      ...planGroup(batch, id, { ...group, deployment }),
      warnings: id === root ? warnings : [],
    })),
    ...folders.map((id) => planGroup(batch, id, null)),
  ]
  const isNew = call.request.method === 'POST' || contentsOf(site, root) === undefined
  return await deploy(call, batch, changes, isNew ? 201 : 200)
}

function documentsOf({ view }: Site, groups: readonly GivenGroup[]): Map<string, Group> {
  const held = (id: string) => storedAs<Group>(view, 'group', id)?.content.dependencies ?? []
  return new Map(groups.map(({ id, dependencies = held(id) }) => [id, { dependencies }]))
}

/** A file with all apps of a group knows nothing of the jobs that others have put there. The body has no pods. */
function droppedBy(site: Site, groups: readonly GivenGroup[]) {
  const { entries = [], written = [] } = contentsOf(site, groups[0]!.id) ?? {}
  const dropped = entries.filter(({ id, dialect }) =>
    dialect.kind === 'pod' ? isDropped(groups, folderOf(id), true) : isDropped(groups, id, false),
  )
  return {
    own: dropped.filter(({ spec }) => spec.labels[markLabel] !== undefined),
    foreign: dropped.filter(({ spec }) => spec.labels[markLabel] === undefined),
    folders: written.filter((id) => isDropped(groups, id, true)),
  }
}

function planGroup({ site }: Batch, id: string, group: Group | null): Change {
  return { id, kind: 'group', steps: [], documents: [put(site.view, 'group', id, group)] }
}

function scale(call: Call, group: string, factor: number) {
  const batch = batchOf(call, `${group}/`)
  const changes = existingGroup(batch.site, group).entries.map(
    ({ id, dialect, definition, job }) => {
      const scaled = dialect.scaled!(definition, Math.ceil(job.count * factor))
      return planWrite(batch, { id, dialect, definition: scaled })
    },
  )
  return deploy(call, batch, changes)
}

/** What was stopped since then does not come back, because the versions of a job end with it. */
async function goBack(call: Call, group: string, version: string) {
  const foundIn = (site: Site) => {
    const found = existingGroup(site, group).entries.map((entry) => asOf(site, entry, version))
    requireKnown(found, version)
    return found
  }
  const { batch, wishes } = await prepare(call, [`${group}/`], ({ site }) =>
    foundIn(site).flatMap(({ entry: { id, dialect }, past }) =>
      past ? { id, dialect, definition: past.definition } : [],
    ),
  )
  const younger = foundIn(batch.site).filter(
    ({ entry, past }) => !past && entry.spec.labels[markLabel],
  )
  return await deploy(call, batch, [
    ...wishes.map((wish) => planWrite(batch, wish)),
    ...younger.map(({ entry }) => planAction(batch, entry, 'Stop')),
  ])
}

function remove(call: Call) {
  const batch = batchOf(call, `${idIn(call)}/`)
  const { entries, written } = existingGroup(batch.site, idIn(call))
  return deploy(call, batch, [
    ...entries.map((entry) => planAction(batch, entry, 'Stop')),
    ...written.map((id) => planGroup(batch, id, null)),
  ])
}
