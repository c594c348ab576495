/** `/v2/groups`. A group is a folder. One with a service in it is there without being created. */
import { millisOf } from '../../../../protocol/base/id.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { requireCovered } from '../../../api/auth/caller.ts'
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
import { servicesIn } from './progress.ts'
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

function contentsOf(site: Site, group: string): Contents | undefined {
  const entries = servicesIn(site, (id) => isInGroup(group, id))
  const written = idsOn(site.view, 'group').filter(
    (id) => (id === group || isInGroup(group, id)) && site.sees(`${id}/`),
  )
  return group === '' || entries.length + written.length > 0 ? { entries, written } : undefined
}

/** A token also sees the groups around its folders, and in them only the way to its own. */
function existingGroup(site: Site, group: string): Contents {
  if (!site.caller.folders?.some((folder) => isInGroup(group, folder)))
    requireCovered(site.caller, `${group}/`)
  const contents = contentsOf(site, group)
  if (contents === undefined) throw new Refusal(404, `Group '/${group}' does not exist`)
  return contents
}

/** Returns the definition that each entry had then. One that was not there yet has none. */
function asOf(site: Site, entries: readonly Entry<object>[], version: string) {
  const time = Date.parse(version)
  const versions = entries.map((entry) => [entry, versionsOf(site, entry)] as const)
  const found = versions.map(([entry, all]) => ({ entry, past: all.find(({ at }) => at <= time) }))
  const isKnown = versions.some(([, all]) => all.some(({ at }) => at === time))
  if (isKnown && found.every(({ entry, past }) => past || site.bornAt(entry.id) > time))
    return found
  throw new Refusal(404, `The group is not known in version ${version}.`)
}

function get(call: Call) {
  const [site, root, version] = [siteOf(call), idIn(call), call.params[1]]
  const { entries, written } = existingGroup(site, root)
  const embeds = embedsOf(call)
  const shown = version
    ? asOf(site, entries, version).flatMap(({ entry, past }) => (past ? { entry, ...past } : []))
    : entries.map((entry) => ({ entry, at: entry.changedAt, definition: entry.definition }))
  const byFolder = Map.groupBy(shown, ({ entry }) => folderOf(entry.id))
  const folders = new Set(
    [...byFolder.keys(), ...written].flatMap((id) => [id, ...groupsAround(id)]),
  )
  const inner = Map.groupBy([...folders].filter(Boolean).sort(), folderOf)
  const groupOf = (id: string): { version: string } => {
    const own = byFolder.get(id) ?? []
    const groups = (inner.get(id) ?? []).map(groupOf)
    const stored = written.includes(id) ? storedAs<Group>(site.view, 'group', id) : undefined
    const times = [millisOf(stored?.stamp ?? 0), ...own.map(({ at }) => at)].map(timeText)
    const of = (kind: string) => own.filter(({ entry }) => entry.dialect.kind === kind)
    const apps = of('app').map(({ entry, at, definition }) =>
      version
        ? shownDefinition(definition as App, at)
        : shownApp(site, entry as Entry<App>, embeds),
    )
    const pods = of('pod').map(({ at, definition }) => ({ ...definition, version: timeText(at) }))
    const about = { id: `/${id}`, dependencies: stored?.content.dependencies ?? [] }
    const newest = [...times, ...groups.map((each) => each.version)].sort().at(-1)!
    return { ...{ ...about, apps, pods, groups }, version: version ?? newest }
  }
  return groupOf(root)
}

function listVersions(call: Call) {
  const site = siteOf(call)
  const { entries } = existingGroup(site, idIn(call))
  const times = entries.flatMap((entry) => versionsOf(site, entry).map(({ at }) => timeText(at)))
  return [...new Set(times)].sort().reverse()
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
  const foundIn = (site: Site) => asOf(site, existingGroup(site, group).entries, version)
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
