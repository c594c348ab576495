/** Completes what a client has said of an app with what only the cluster knows: service ports, and dependencies. */
import { join } from '../../../../protocol/base/schema.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { requireCovered } from '../../../api/auth/caller.ts'
import type { Note } from '../../shared/conversion.ts'
import { isEqual } from '../../shared/json.ts'
import { read } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { type App, type AppUpdate, appUpdateSchema } from '../schema/app.ts'
import { contradictionIn, updatedApp } from '../schema/app-update.ts'
import { storedAs } from '../store/documents.ts'
import type { Wish } from '../store/plan.ts'
import type { Site } from '../store/site.ts'
import { appDialect } from '../translate/app.ts'
import { groupsAround, isInGroup, requireUsable, resolved } from './ids.ts'
import { ServicePorts } from './service-ports.ts'

/** An app as the body of a request has it. */
export interface Given {
  readonly id: string
  readonly update: AppUpdate
  readonly place: string
  readonly notes: readonly Note[]
}

/** The document of a group. */
export interface Group {
  readonly dependencies: readonly string[]
  readonly deployment?: string
}

/** `id` is that of the path, if the path has one. `group` is the one that the body has the app in. */
export function readApp(body: unknown, { place = '', group = '', id = '' } = {}): Given {
  const { value, notes } = read(appUpdateSchema, body, place)
  const dependencies = value.dependencies?.map((path) => `/${resolved(path, group)}`)
  const update = { ...value, ...(dependencies && { dependencies }) }
  const field = join(place, 'id')
  const [older, newer] = contradictionIn(update) ?? []
  if (older)
    throw invalidField(join(place, older), `This contradicts ${newer}. Leave one of them out.`)
  if (!id && !update.id) throw invalidField(field, 'This is required.')
  if (id && update.id && ![resolved(update.id), resolved(update.id, folderOf(id))].includes(id))
    throw invalidField(field, `This must be /${id}, as in the path.`)
  return { id: id || requireUsable(resolved(update.id!, group), field), update, place, notes }
}

/** `groups` are those that the same request writes, and `gone` the jobs that it stops. */
export function appWishes(
  site: Site,
  all: readonly Given[],
  isPartial: boolean,
  { groups = new Map<string, Group>(), gone = [] as readonly string[] } = {},
): Wish<App>[] {
  const ports = new ServicePorts(site)
  const apps = all.map((given) => {
    const { id, update, place } = given
    if (all.find((each) => each.id === id) !== given)
      throw invalidField(place, `The request has the app /${id} twice.`)
    const before = site.entry(appDialect, id)?.definition
    // Somebody may have scaled it by hand.
    const counted = { ...(before && { instances: before.instances }), ...update }
    const app = updatedApp(id, counted, isPartial ? before : undefined)
    const notes = [...given.notes, ...ports.notesOn(app, before)]
    return { ...given, notes, before, definition: ports.assign(app, before) }
  })
  let known: Map<string, number> | undefined
  const counts = () =>
    (known ??= new Map([
      ...site.view
        .jobIds()
        .filter((id) => site.sees(id) && !gone.includes(id))
        .map((id) => site.view.specs(id)!)
        .flatMap(({ id, spec, count }) => (spec.type === 'service' ? [[id, count] as const] : [])),
      ...apps.map(({ id, definition }) => [id, definition.instances] as const),
    ]))
  return apps.map(({ id, before, definition, place, notes }) => {
    const wish = { id, dialect: appDialect, definition, place, notes }
    const isSame = isEqual(before?.dependencies, definition.dependencies)
    if (isSame && groups.size === 0) return wish
    const ofGroups = groupsAround(id).flatMap(
      (group) =>
        (groups.get(group) ?? storedAs<Group>(site.view, 'group', group)?.content)?.dependencies ??
        [],
    )
    const found = needsOf(site, id, [...definition.dependencies, ...ofGroups], counts)
    return { ...wish, needs: found.needs, notes: [...notes, ...found.notes] }
  })
}

/** Marathon does not wait for what is not there or has no instances, and a job would wait for ever. */
function needsOf(
  { caller }: Site,
  own: string,
  dependencies: readonly string[],
  counts: () => ReadonlyMap<string, number>,
) {
  const notes: Note[] = []
  const needs = dependencies.flatMap((path) => {
    const wanted = resolved(path)
    requireCovered(caller, `${wanted}/`)
    const ids = [...counts()].flatMap(([id, count]) =>
      count > 0 && id !== own && (id === wanted || isInGroup(wanted, id)) ? id : [],
    )
    const text = `${path} has no app with instances, so nothing waits for it.`
    if (ids.length === 0) notes.push({ path: 'dependencies', text })
    return ids
  })
  return { needs: [...new Set(needs)].sort(), notes }
}
