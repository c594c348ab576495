/** `/v2/tasks`, and the tasks of one app: lists, and kills. */
import { list } from '../../../../protocol/base/schema.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { stateOf } from '../../shared/mesos/task-status.ts'
import { Refusal } from '../../shared/refusal.ts'
import { warn } from '../../shared/warning-headers.ts'
import { bodyOf, type Call, flag, plainText, type Routes, read } from '../http/call.ts'
import type { App } from '../schema/app.ts'
import { fields, word } from '../schema/parts.ts'
import { batchOf } from '../store/batch.ts'
import { request } from '../store/commit.ts'
import { planWrite } from '../store/plan.ts'
import { type Entry, readEntries, type Site, siteOf } from '../store/site.ts'
import { appDialect, portsOf } from '../translate/app.ts'
import { entryIn, existing } from './apps.ts'
import { deploy, isDryRun } from './deploy.ts'
import { idIn } from './ids.ts'
import { presentOf, shownTask } from './shown-tasks.ts'

export const taskIds = list(word, 1000)

export const taskRoutes: Routes = [
  [/^\/v2\/tasks$/, { GET: listOfGroup }],
  [/^\/v2\/tasks\/delete$/, { POST: killNamed }],
  [/^\/v2\/apps\/(.*)\*\/tasks$/, { GET: listOfGroup }],
  [/^\/v2\/apps\/(.+)\/tasks$/, { GET: listOfApp, DELETE: killOfApp }],
  // The id of a task ends with its slot and eight digits, so an app may be in a group that is called `tasks`.
  [/^\/v2\/apps\/(.+)\/tasks\/([^/]+\.\d+\.[0-9a-f]{8})$/, { DELETE: killOfApp }],
]

interface Task {
  readonly entry: Entry<App>
  readonly allocation: AllocationView
}

function tasksOf(site: Site, entries: readonly Entry<App>[]): Task[] {
  return entries.flatMap((entry) =>
    presentOf(site, entry).map((allocation) => ({ entry, allocation })),
  )
}

type ReadApps = <Shown>(show: (site: Site, entry: Entry<App>) => Shown[]) => Promise<Shown[]>

function listOfGroup(call: Call) {
  return listed(call, (show) => readEntries(call, appDialect, show, idIn(call)))
}

function listOfApp(call: Call) {
  return listed(call, async (show) => show(...entryIn(call, appDialect)))
}

async function listed(call: Call, readApps: ReadApps) {
  if (/^text\/plain/.test(call.request.headers.accept ?? ''))
    return plainText(call, (await readApps((site, entry) => [linesOf(site, entry)])).join(''))
  const asked = [...call.query.getAll('status'), ...call.query.getAll('status[]')]
  const states = asked.map((status) => `TASK_${status.toUpperCase()}`)
  const tasks = await readApps((site, entry) =>
    presentOf(site, entry)
      .filter((allocation) => states.length === 0 || states.includes(stateOf(allocation)))
      .map((allocation) => shownTask(site, entry, allocation)),
  )
  return { tasks }
}

/** Scripts for load balancers read a line for each service port, with the places of the tasks that run. */
function linesOf(site: Site, entry: Entry<App>): string {
  const running = presentOf(site, entry).filter(
    (each) => stateOf(each) === 'TASK_RUNNING' && site.view.hostOf(each) !== undefined,
  )
  const lines = portsOf(entry.definition).map(({ name, service }) => {
    const places = running.map((each) => `${site.view.hostOf(each)}:${each.body.ports[name]}`)
    return `${[entry.id.replaceAll('/', '_'), service, ...places].join('\t')}\n`
  })
  return lines.join('')
}

async function killOfApp(call: Call) {
  const [wanted, host] = [call.params[1], call.query.get('host') ?? '*']
  // Some clients make the path of the app from the id of the task, and take its slot for a part of that.
  const id = (wanted && siteOf(call).allocation(wanted)?.body.job) || idIn(call)
  const site = siteOf(call, id)
  const isThere = ({ member, body }: AllocationView) =>
    [site.node(member)?.host, body.host, site.node(member)?.name, '*'].includes(host)
  const tasks = tasksOf(site, [existing(site, appDialect, id)]).filter(
    ({ allocation }) =>
      (wanted ?? allocation.body.id) === allocation.body.id && isThere(allocation),
  )
  if (wanted && tasks.length === 0) throw new Refusal(404, `Task '${wanted}' does not exist`)
  const answer = await kill(call, tasks)
  return wanted && 'tasks' in answer ? { task: answer.tasks[0] } : answer
}

/** Marathon passes over tasks that are not there. To the caller, those of other folders are not. */
function killNamed(call: Call) {
  const { ids } = read(fields({ ids: taskIds }), bodyOf(call)).value
  const site = siteOf(call)
  const jobs = new Set(ids.flatMap((id) => site.allocation(id)?.body.job ?? []))
  const tasks = tasksOf(site, site.entries(appDialect, [...jobs].sort()))
  return kill(
    call,
    tasks.filter(({ allocation }) => ids.includes(allocation.body.id)),
  )
}

async function kill(call: Call, tasks: readonly Task[]) {
  const byApp = Map.groupBy(tasks, ({ entry }) => entry)
  const batch = batchOf(call, ...[...byApp.keys()].map(({ id }) => id))
  const allocations = tasks.map(({ allocation }) => allocation)
  if (!flag(call, 'scale')) {
    const shown = tasks.map(({ entry, allocation }) => shownTask(batch.site, entry, allocation))
    await stopAll(call, allocations)
    return { tasks: shown }
  }
  if (flag(call, 'wipe')) throw new Refusal(400, 'You cannot use scale and wipe at the same time.')
  const displaced: AllocationView[] = []
  const changes = [...byApp].map(([{ id, definition }, own]) => {
    const slots = new Set(own.map(({ allocation }) => allocation.body.slot))
    const instances =
      definition.instances - [...slots].filter((slot) => slot < definition.instances).length
    const lower = own.filter(({ allocation }) => allocation.body.slot < instances)
    displaced.push(...lower.map(({ allocation }) => allocation))
    const text =
      'Scaling down stops the instances with the highest indexes, so the task that was named is replaced as well.'
    const notes = lower.length > 0 ? [{ path: 'instances', text }] : []
    return planWrite(batch, {
      id,
      dialect: appDialect,
      definition: { ...definition, instances },
      notes,
    })
  })
  const result = await deploy(call, batch, changes)
  await stopAll(call, displaced)
  return result
}

/** The next instance of each slot begins with empty volumes if the request says `wipe`. */
export async function stopAll(call: Call, allocations: readonly AllocationView[]): Promise<void> {
  const isWiping = flag(call, 'wipe')
  const beyondReach = allocations.filter(
    ({ state, body }) => state === 'lost' && !(isWiping && body.volumes),
  )
  const notes = beyondReach.map(({ body }) => ({
    path: 'ids',
    text: `The node of ${body.id} does not answer. To replace it, wipe its volumes or shorten unreachableStrategy.`,
  }))
  if (notes.length > 0 && notes.length === allocations.length && !flag(call, 'scale'))
    throw new Refusal(409, notes[0]!.text)
  warn(call, notes)
  if (isDryRun(call)) return
  for (const { member, body, state } of allocations) {
    const how = { isForced: state === 'lost', isDeferred: state !== 'lost', copies: null }
    for (const volume of isWiping ? Object.values(body.volumes ?? {}) : [])
      await request(call, { type: 'delete-volume', member, volume, ...how })
    await request(call, { type: 'stop-allocation', allocation: body.id })
  }
}
