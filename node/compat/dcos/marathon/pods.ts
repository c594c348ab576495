/** `/v2/pods`. The id of a deployment is only in a header here. */
import { millisOf } from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { type TaskStatus, troubleOf } from '../../../../protocol/records/allocation.ts'
import { addressesOf, stateOf } from '../../shared/mesos/task-status.ts'
import { Refusal } from '../../shared/refusal.ts'
import { bodyOf, type Call, type Routes, read, timeText, withStatus } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { type Pod, podSchema } from '../schema/pod.ts'
import { batchOf, prepare } from '../store/batch.ts'
import { planAction, planWrite } from '../store/plan.ts'
import { type Entry, readEntries, type Site, siteOf } from '../store/site.ts'
import { versionsOf } from '../store/versions.ts'
import { podDialect } from '../translate/pod.ts'
import { entryIn, existing, versionNamed } from './apps.ts'
import { deploy, isDryRun } from './deploy.ts'
import { idIn, requireUsable, resolved } from './ids.ts'
import { presentOf, versionOf } from './shown-tasks.ts'
import { stopAll, taskIds } from './tasks.ts'

export const podRoutes: Routes = [
  [
    /^\/v2\/pods$/,
    { GET: (call) => readEntries(call, podDialect, (_, entry) => [shownPod(entry)]), POST: write },
  ],
  [/^\/v2\/pods\/?::status$/, { GET: listStatuses }],
  [/^\/v2\/pods\/(.+)::status$/, { GET: (call) => statusOf(...podIn(call)) }],
  [/^\/v2\/pods\/(.+)::versions$/, { GET: listVersions }],
  [/^\/v2\/pods\/(.+)::versions\/([^/]+)$/, { GET: getVersion }],
  [/^\/v2\/pods\/(.+)::instances(?:\/([^/]+))?$/, { DELETE: kill }],
  [/^\/v2\/pods\/(.+)$/, { GET: (call) => shownPod(podIn(call)[1]), PUT: write, DELETE: remove }],
]

function podIn(call: Call): [Site, Entry<Pod>] {
  return entryIn(call, podDialect)
}

export function shownPod({ definition, changedAt }: Entry<Pod>) {
  return { ...definition, version: timeText(changedAt) }
}

function listStatuses(call: Call) {
  return readEntries(call, podDialect, (site, entry) => [statusOf(site, entry)])
}

function listVersions(call: Call) {
  return versionsOf(...podIn(call)).map(({ at }) => timeText(at))
}

function getVersion(call: Call) {
  const { definition, at } = versionNamed(...podIn(call), call.params[1]!)
  return { ...definition, version: timeText(at) }
}

async function write(call: Call) {
  const body = bodyOf(call)
  const { value, notes } = read(podSchema, body)
  const { version: _, ...pod } = value
  const [id, isNew] = [requireUsable(resolved(pod.id)), call.request.method === 'POST']
  if (!isNew && id !== idIn(call))
    throw invalidField('id', `This must be /${idIn(call)}, as in the path.`)
  const { batch, wishes } = await prepare(call, [id], ({ site }) => {
    const held = isNew ? site.entry(podDialect, id) : existing(site, podDialect, id)
    if (isNew && held) throw new Refusal(409, `A pod with id [/${id}] already exists.`)
    // Somebody may have scaled it by hand.
    const kept = held && !(body as Partial<Pod>).scaling && { scaling: held.definition.scaling }
    return [{ id, dialect: podDialect, definition: { ...pod, ...kept, id: `/${id}` }, notes }]
  })
  const result = await deploy(call, batch, [planWrite(batch, wishes[0]!)], isNew ? 201 : 200)
  return isDryRun(call) ? result : shownPod(existing(siteOf(call), podDialect, id))
}

async function remove(call: Call) {
  const batch = batchOf(call, idIn(call))
  const entry = existing(batch.site, podDialect, idIn(call))
  const result = await deploy(call, batch, [planAction(batch, entry, 'Stop')])
  return isDryRun(call) ? result : withStatus(call, 202)
}

async function kill(call: Call) {
  const [[site, entry], one] = [podIn(call), call.params[1]]
  const ids = one ? [one] : read(taskIds, bodyOf(call)).value
  const named = presentOf(site, entry).filter(({ body }) => ids.includes(body.id))
  if (one && named.length === 0) throw new Refusal(404, `Task '${one}' does not exist`)
  const shown = named.map((each) => instanceOf(site, entry, each))
  await stopAll(call, named)
  return one ? shown[0] : shown
}

function timesOf(at: number) {
  const time = timeText(at)
  return { statusSince: time, lastUpdated: time, lastChanged: time }
}

function changedAt({ body }: AllocationView): number {
  return body.runningSince ?? millisOf(body.createdStamp)
}

function statusOf(site: Site, entry: Entry<Pod>) {
  const present = presentOf(site, entry)
  const { healthy, count, trouble } = entry.job
  return {
    ...{ id: `/${entry.id}`, spec: shownPod(entry), message: trouble },
    status: healthy >= count ? 'STABLE' : 'DEGRADED',
    instances: present.map((each) => instanceOf(site, entry, each)),
    ...timesOf(Math.max(entry.changedAt, ...present.map(changedAt))),
  }
}

const instanceStates: { readonly [state: string]: string } = {
  TASK_STAGING: 'STAGING',
  TASK_STARTING: 'STAGING',
  TASK_KILLING: 'TERMINAL',
}

function instanceOf(site: Site, entry: Entry<Pod>, allocation: AllocationView) {
  const { member, body, state } = allocation
  const [host, labels] = [site.view.hostOf(allocation), site.node(member)?.labels]
  const isStable = state === 'running' && body.healthy
  const { cpu, memory, disk, gpu } = body.resources
  return {
    ...{ id: body.id, message: troubleOf(body), role: entry.definition.role },
    status: instanceStates[stateOf(allocation)] ?? (isStable ? 'STABLE' : 'DEGRADED'),
    agentHostname: host,
    agentId: member,
    agentRegion: labels?.region,
    agentZone: labels?.zone,
    resources: { cpus: cpu / 1000, mem: memory, disk, gpus: gpu },
    networks: [{ addresses: addressesOf(site, allocation).map(({ ipAddress }) => ipAddress) }],
    containers: body.tasks.map((task) => containerOf(entry, allocation, task)),
    specReference: `/v2/pods/${entry.id}::versions/${versionOf(site, allocation)}`,
    ...timesOf(changedAt(allocation)),
  }
}

const taskStates = {
  ...{ pending: 'TASK_STAGING', starting: 'TASK_STARTING', running: 'TASK_RUNNING' },
  ...{ 'backing-off': 'TASK_FAILED', exited: 'TASK_FINISHED' },
}

function containerOf({ spec }: Entry<Pod>, allocation: AllocationView, task: TaskStatus) {
  const { name, state, reason, failingCheck, startedAt } = task
  const { ports = [] } = spec.tasks.find((each) => each.name === name) ?? {}
  const { body } = allocation
  return {
    ...{ name, status: taskStates[state], message: failingCheck ?? reason ?? undefined },
    containerId: `${body.id}.${name}`,
    endpoints: ports.map((port) => ({ name: port.name, allocatedHostPort: body.ports[port.name] })),
    ...timesOf(startedAt ?? changedAt(allocation)),
  }
}
