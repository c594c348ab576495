/**
 * The state of a master of Mesos, as far as `dcos task`, `node` and `service` read it. The agent that is asked plays
 * the master. Services and system jobs belong to the framework `marathon`, and batches to `metronome`.
 */
import { millisOf } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { AllocationView, NodeView } from '../../../../protocol/contract/view.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import { add, noResources, type Resources } from '../../../../protocol/records/job/resources.ts'
import type { Call, Routes } from '../http/call.ts'
import { Refusal } from '../http/refusal.ts'
import { addressesOf, stateOf } from '../marathon/shown-tasks.ts'
import { type Site, siteOf } from '../store/site.ts'
import { ownHost } from './admin-router.ts'

export const mesosRoutes: Routes = [
  [/^\/mesos(?:\/master)?\/state(?:\.json)?$/, { GET: (call) => masterState(call, true) }],
  [/^\/mesos(?:\/master)?\/state-summary$/, { GET: (call) => masterState(call, false) }],
  [/^\/mesos(?:\/master)?\/slaves$/, { GET: (call) => ({ slaves: slavesOf(siteOf(call)) }) }],
  [/^\/(?:slave|agent)\/([^/]+)\/state(?:\.json)?$/, { GET: agentState }],
]

const frameworkNames = ['marathon', 'metronome']

function frameworkOf({ view }: Site, { body }: AllocationView): string {
  const type = (view.job(body.job) ?? view.stoppedJob(body.job))?.spec.type
  return type === 'batch' || body.job.includes('@') ? 'metronome' : 'marathon'
}

function hasEnded({ state }: AllocationView): boolean {
  return state !== 'lost' && isEnded(state)
}

function amountsOf({ cpu, memory, disk, gpu }: Resources) {
  return { cpus: cpu / 1000, mem: memory, disk, gpus: gpu }
}

/** An instance with several tasks is a task of Mesos for each, with the name of the task behind its id. */
function taskIdsOf({ body }: AllocationView): [id: string, task: string][] {
  return body.tasks.map(({ name }) => [
    body.tasks.length > 1 ? `${body.id}.${name}` : body.id,
    name,
  ])
}

function tasksOf(site: Site, allocation: AllocationView) {
  const { member, body } = allocation
  const state = stateOf(allocation)
  const addresses = addressesOf(site, allocation).map(({ ipAddress }) => ({
    ip_address: ipAddress,
  }))
  const status = {
    ...{ state, timestamp: (body.runningSince ?? millisOf(body.createdStamp)) / 1000 },
    container_status: { network_infos: [{ ip_addresses: addresses }] },
  }
  return taskIdsOf(allocation).map(([id], i) => ({
    ...{ id, name: body.job.split('/').reverse().join('.'), state, statuses: [status] },
    ...{ framework_id: frameworkOf(site, allocation), executor_id: '', slave_id: member },
    // The record has only the sum of all tasks.
    resources: amountsOf(i === 0 ? body.resources : noResources),
  }))
}

function domainOf({ region, zone }: { readonly [label: string]: string } = {}) {
  if (region === undefined && zone === undefined) return undefined
  return { fault_domain: { region: { name: region ?? '' }, zone: { name: zone ?? '' } } }
}

function slaveOf({ id, body, state, committed }: NodeView) {
  if (body === undefined) return []
  const port = body.apiPort ?? 0
  return {
    ...{ id, pid: `slave(1)@${body.host}:${port}`, hostname: body.host, port },
    ...{ active: isPresent(state), attributes: body.labels, domain: domainOf(body.labels) },
    ...{ resources: amountsOf(body.capacity), used_resources: amountsOf(committed) },
  }
}

function slavesOf({ view }: Site) {
  return view
    .nodes()
    .filter(({ state }) => state !== 'left')
    .flatMap(slaveOf)
}

function byFramework(site: Site, filter: { member?: string } = {}) {
  const seen = site.view.allocations(filter).filter(({ body }) => site.sees(body.job))
  const groups = Map.groupBy(seen, (each) => frameworkOf(site, each))
  return frameworkNames.map((name) => [name, groups.get(name) ?? []] as const)
}

function masterState(call: Call, withTasks: boolean) {
  const site = siteOf(call)
  const [{ self }, hostname] = [call.backend, ownHost(call)]
  const slaves = slavesOf(site)
  const known = new Set(slaves.map(({ id }) => id))
  const frameworks = byFramework(site).map(([name, everywhere]) => {
    const all = everywhere.filter(({ member }) => known.has(member))
    const live = all.filter((each) => each.state !== 'lost' && !hasEnded(each))
    const used = amountsOf(live.map(({ body }) => body.resources).reduce(add, noResources))
    const listed = (some: readonly AllocationView[]) => some.flatMap((each) => tasksOf(site, each))
    const tasks = withTasks && {
      ...{ tasks: listed(live), completed_tasks: listed(all.filter(hasEnded)) },
      unreachable_tasks: listed(all.filter(({ state }) => state === 'lost')),
    }
    const about = { id: name, name, active: true, user: '', hostname }
    return { ...about, resources: used, used_resources: used, ...tasks }
  })
  const pid = `master@${hostname}:${new URL(call.backend.api()).port}`
  return {
    ...{ cluster: call.cluster, id: self, pid, leader: pid, hostname, version: '1.11.0' },
    ...{ domain: domainOf(site.node(self)?.labels), slaves, frameworks, completed_frameworks: [] },
  }
}

/** Any agent answers for every node. */
function agentState(call: Call) {
  const [site, member] = [siteOf(call), call.params[0]!]
  const node = site.view.node(member)
  if (node === undefined) throw new Refusal(404, `There is no node ${member}.`)
  const executorsOf = (allocation: AllocationView) =>
    tasksOf(site, allocation).map((task, i) => ({
      ...{ id: task.id, tasks: [task], completed_tasks: [], queued_tasks: [] },
      directory: `/${allocation.body.id}/${taskIdsOf(allocation)[i]![1]}`,
    }))
  const frameworks = byFramework(site, { member }).map(([name, all]) => ({
    ...{ id: name, name, executors: all.filter((each) => !hasEnded(each)).flatMap(executorsOf) },
    completed_executors: all.filter(hasEnded).flatMap(executorsOf),
  }))
  return { ...slaveOf(node), frameworks, completed_frameworks: [] }
}
