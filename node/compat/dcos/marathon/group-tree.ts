/** Reads the body of a request about a group, which may have apps and further groups in it. */
import { anything, boolean, join, list, optional } from '../../../../protocol/base/schema.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import type { Note } from '../../shared/conversion.ts'
import { read } from '../http/call.ts'
import { invalidField, within } from '../http/refusal.ts'
import { decimal, fields, word, words } from '../schema/parts.ts'
import { type Given, readApp } from './app-wishes.ts'
import { appsMax } from './apps.ts'
import { isInGroup, requireUsable, resolved } from './ids.ts'

export const groupSchema = fields({
  id: optional(word),
  apps: optional(list(anything(), appsMax)),
  groups: optional(list(anything(), appsMax)),
  dependencies: optional(words),
  scaleBy: optional(decimal(0, 10_000)),
  version: optional(word),
  enforceRole: optional(boolean()),
})

/** What is undefined here stays as it is. */
export interface GivenGroup {
  readonly id: string
  readonly apps: readonly Given[] | undefined
  /** The ids of the groups in it. */
  readonly groups: readonly string[] | undefined
  readonly dependencies: readonly string[] | undefined
  readonly notes: readonly Note[]
}

/** Returns the group, and behind it all that are within it. `around` is the group against which its id is read. */
export function readGroups(body: unknown, around: string, place = ''): GivenGroup[] {
  const { value, notes } = read(groupSchema, body, place)
  const field = join(place, 'id')
  const id = resolved(value.id ?? '', around)
  if (place !== '' && (id === around || !isInGroup(around, id)))
    throw invalidField(field, `This must name a group within /${around}.`)
  if (id !== '') requireUsable(`${id}/a`, field)
  if (value.enforceRole)
    throw invalidField(
      join(place, 'enforceRole'),
      'Starling has no Mesos roles; `starling quotas` limits a group.',
    )
  if (value.scaleBy !== undefined)
    throw invalidField(join(place, 'scaleBy'), 'This must be the only field of the request.')
  const apps = value.apps?.map((each, i) => {
    const given = readApp(each, { place: join(place, `apps[${i}]`), group: id })
    if (isInGroup(id, given.id)) return given
    throw invalidField(join(given.place, 'id'), `This must name an app within /${id}.`)
  })
  const inner = value.groups?.map((each, i) => readGroups(each, id, join(place, `groups[${i}]`)))
  const dependencies = value.dependencies?.map((path) => `/${resolved(path, id)}`)
  const own = { id, apps, groups: inner?.map(([first]) => first!.id), dependencies }
  const all = [{ ...own, notes: within(place, notes) }, ...(inner?.flat() ?? [])]
  if (all.length + all.flatMap((each) => each.apps ?? []).length <= appsMax) return all
  throw invalidField(place, `One request may have ${appsMax} apps and groups.`)
}

/** Whether the groups say that a job or a folder, which they do not name, is to be there no more. */
export function isDropped(groups: readonly GivenGroup[], id: string, isFolder: boolean): boolean {
  const named = groups.flatMap((each) => [each.id, ...(each.apps ?? []).map((app) => app.id)])
  if (named.some((each) => each === id || (isFolder && isInGroup(id, each)))) return false
  const [around] = groups
    .filter((each) => isInGroup(each.id, id))
    .sort((a, b) => b.id.length - a.id.length)
  if (around === undefined) return false
  return (!isFolder && folderOf(id) === around.id ? around.apps : around.groups) !== undefined
}
