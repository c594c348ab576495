/** `/v2/apps`: lists, writes, restarts, and versions. */
import { anything, list } from '../../../../protocol/base/schema.ts'
import { Refusal } from '../../shared/refusal.ts'
import { bodyOf, type Call, flag, type Routes, read, timeText } from '../http/call.ts'
import type { App } from '../schema/app.ts'
import { batchOf, prepare } from '../store/batch.ts'
import { planAction, planWrite, type Wish } from '../store/plan.ts'
import { type Entry, readEntries, type Site, siteOf } from '../store/site.ts'
import { versionsOf } from '../store/versions.ts'
import { appDialect } from '../translate/app.ts'
import { digestIn } from '../translate/change.ts'
import type { Dialect } from '../translate/dialect.ts'
import { appWishes, type Given, readApp } from './app-wishes.ts'
import { deploy, isDryRun } from './deploy.ts'
import { idIn, requireUsable } from './ids.ts'
import { selectorOf } from './label-selector.ts'
import { embedsOf, shownApp, shownDefinition } from './shown-apps.ts'

/** One request writes so many apps at most. */
export const appsMax = 500

export const appRoutes: Routes = [
  [/^\/v2\/apps$/, { GET: listApps, POST: create, PUT: writeMany, PATCH: writeMany }],
  [/^\/v2\/apps\/(.*)\*$/, { GET: listApps }],
  [/^\/v2\/apps\/(.+)\/restart$/, { POST: restart }],
  [/^\/v2\/apps\/(.+)\/versions$/, { GET: listVersions }],
  [/^\/v2\/apps\/(.+)\/versions\/([^/]+)$/, { GET: getVersion }],
  [/^\/v2\/apps\/(.+)$/, { GET: get, PUT: write, PATCH: write, DELETE: stop }],
]

export function existing<T extends object>(site: Site, dialect: Dialect<T>, id: string): Entry<T> {
  const entry = site.entry(dialect, id)
  if (entry !== undefined) return entry
  throw new Refusal(404, `${dialect.kind === 'pod' ? 'Pod' : 'App'} '/${id}' does not exist`)
}

/** Returns the app or the pod that the path names. */
export function entryIn<T extends object>(call: Call, dialect: Dialect<T>): [Site, Entry<T>] {
  const site = siteOf(call, idIn(call))
  return [site, existing(site, dialect, idIn(call))]
}

export function versionNamed<T extends object>(site: Site, entry: Entry<T>, version: string) {
  const found = versionsOf(site, entry).find(({ at }) => at === Date.parse(version))
  if (found !== undefined) return found
  throw new Refusal(404, `'/${entry.id}' does not exist in version ${version}`)
}

async function listApps(call: Call) {
  const has = (name: string, text = '') =>
    text.toLowerCase().includes(call.query.get(name)?.toLowerCase() ?? '')
  const selects = selectorOf(call.query.get('label') ?? '')
  const embeds = embedsOf(call)
  const show = (site: Site, entry: Entry<App>): object[] => {
    if (!has('id', `/${entry.id}`)) return []
    const { cmd, labels } = entry.definition
    return has('cmd', cmd) && selects(labels) ? [shownApp(site, entry, embeds)] : []
  }
  return { apps: await readEntries(call, appDialect, show, idIn(call)) }
}

function get(call: Call) {
  const embeds = embedsOf(call, 'tasks', 'lastTaskFailure', 'readiness')
  return { app: shownApp(...entryIn(call, appDialect), embeds) }
}

function listVersions(call: Call) {
  return { versions: versionsOf(...entryIn(call, appDialect)).map(({ at }) => timeText(at)) }
}

function getVersion(call: Call) {
  const { definition, at } = versionNamed(...entryIn(call, appDialect), call.params[1]!)
  return shownDefinition(definition, at)
}

/** Throws 409 if there is such an app. */
export async function planNewApp(call: Call, given: Given) {
  const { batch, wishes } = await prepare(call, [given.id], ({ site }) => {
    if (site.entry(appDialect, given.id) === undefined) return appWishes(site, [given], false)
    throw new Refusal(409, `An app with id [/${given.id}] already exists.`)
  })
  return { batch, change: planWrite(batch, wishes[0]!) }
}

async function create(call: Call) {
  const given = readApp(bodyOf(call))
  const { batch, change } = await planNewApp(call, given)
  const result = await deploy(call, batch, [change], 201)
  if (isDryRun(call)) return result
  const site = siteOf(call)
  const shown = shownApp(site, existing(site, appDialect, given.id), embedsOf(call, 'tasks'))
  call.reply.header('location', `/v2/apps/${given.id}`)
  // Clients read the id of the deployment here, even if that is over at once.
  return { ...shown, deployments: [{ id: batch.deployment }] }
}

function write(call: Call) {
  const id = idIn(call)
  if (siteOf(call, id).view.job(id) === undefined) requireUsable(id)
  return writeAll(call, [readApp(bodyOf(call), { id })], 201)
}

function writeMany(call: Call) {
  const { value } = read(list(anything(), appsMax), bodyOf(call))
  const all = value.map((each, i) => readApp(each, { place: `[${i}]` }))
  return writeAll(call, all, 200)
}

async function writeAll(call: Call, all: readonly Given[], statusOfNew: number) {
  const isPatch = call.request.method === 'PATCH'
  const isPartial = isPatch || flag(call, 'partialUpdate', true)
  const ids = all.map(({ id }) => id)
  const { batch, wishes } = await prepare(call, ids, ({ site }) => {
    for (const id of isPatch ? ids : []) existing(site, appDialect, id)
    const returns = all.filter(isReturn).map((given) => returnOf(site, given))
    const others = all.filter((given) => !isReturn(given))
    return [...returns, ...appWishes(site, others, isPartial)]
  })
  const changes = wishes.map((wish) => planWrite(batch, wish))
  return await deploy(call, batch, changes, changes[0]?.action === 'Start' ? statusOfNew : 200)
}

/** A version with nothing else asks for that version again. Beside other fields it only tells where they are from. */
function isReturn({ update: { id: _, version, ...rest } }: Given): boolean {
  return version !== undefined && Object.keys(rest).length === 0
}

function returnOf(site: Site, given: Given): Wish<App> {
  const entry = existing(site, appDialect, given.id)
  const { definition: update, spec } = versionNamed(site, entry, given.update.version!)
  return { ...appWishes(site, [{ ...given, update }], false)[0]!, filesOf: spec }
}

/** If a fetched file has changed, the new version of the job replaces the tasks. */
async function restart(call: Call) {
  const id = idIn(call)
  const { batch, wishes } = await prepare(call, [id], ({ site }) => {
    const { definition } = existing(site, appDialect, id)
    return [{ id, dialect: appDialect, definition, isRestart: true }]
  })
  const entry = existing(batch.site, appDialect, id)
  const hasNewFile = [...(batch.digests ?? [])].some(
    ([uri, sha256]) => sha256 !== digestIn(entry.spec, uri),
  )
  const change = hasNewFile ? planWrite(batch, wishes[0]!) : planAction(batch, entry, 'Restart')
  return await deploy(call, batch, [change])
}

function stop(call: Call) {
  const batch = batchOf(call, idIn(call))
  const entry = existing(batch.site, appDialect, idIn(call))
  return deploy(call, batch, [planAction(batch, entry, 'Stop')])
}
