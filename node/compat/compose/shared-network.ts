/**
 * Makes one job of the services that share a network. Each is a task with `network: group`. The service that has the
 * network comes first, and gives the job its name and its ports.
 */
import { isDeepStrictEqual } from 'node:util'
import type { CheckSpec } from '../../../protocol/records/job/check.ts'
import { durationMs } from '../../../protocol/records/job/duration.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { Field } from '../shared/field.ts'
import { pruned, toDuration, toName } from '../shared/values.ts'
import { awaitedAs, conditionOf, deadlineMaxMs } from './lifetime.ts'
import { dependenciesOf } from './project/project.ts'
import type { ReadService } from './read-service.ts'
import type { ServiceJob } from './service.ts'
import { imageLabel, imageLabelOf, jobOfService } from './stack.ts'

export interface Member {
  readonly service: ReadService
  /** The job that it would be by itself. */
  readonly made: ServiceJob
  /** By itself it would be a batch job. */
  readonly mayFinish: boolean
}

type Draft = Partial<JobSpec>

/** `members` are in the order in which they start. */
export function joinedJob(members: readonly Member[]): ServiceJob {
  const [owner, ...guests] = members as [Member, ...Member[]]
  if (guests.length === 0) return owner.made
  for (const member of members) checkMember(member, members)
  const jobs = members.map(({ made }) => made.job as Draft)
  const [first] = jobs as [Draft]
  const tasks = members.map((member) => taskOf(member, members))
  const hasChecks = tasks.some(({ checks }) => checks !== undefined)
  const job = pruned({
    ...first,
    labels: labelsOf(members),
    tasks: undefined,
    volumes: distinct(jobs.flatMap(({ volumes = [] }) => volumes)),
    services: first.services?.map((each) => (hasChecks ? { ...each, evenUnhealthy: true } : each)),
    constraints: distinct(jobs.flatMap(({ constraints = [] }) => constraints)),
    needs: distinct(jobs.flatMap(({ needs = [] }) => needs)),
    after: { jobs: distinct(jobs.flatMap(({ after }) => after?.jobs ?? [])) },
    update: { ...first.update, ...deadlinesOf(jobs) },
  })
  const whereabouts = members.flatMap(({ made }) => made.whereabouts ?? []).join(' ')
  return {
    ...owner.made,
    job: { ...job, tasks } as ServiceJob['job'],
    isAtHome: members.some(({ made }) => made.isAtHome),
    whereabouts: whereabouts || undefined,
  }
}

function distinct<T>(items: readonly T[]): T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()]
}

function labelsOf(members: readonly Member[]): { [name: string]: string | undefined } {
  const labels: { [name: string]: string | undefined } = {}
  for (const [i, { service, made }] of members.entries())
    for (const [name, value] of Object.entries((made.job as Draft).labels ?? {})) {
      if (name === imageLabel) labels[imageLabelOf(i)] = value
      else if (!Object.hasOwn(labels, name)) labels[name] = value
      else if (labels[name] !== value && !name.startsWith('compose.'))
        service.field.remark(
          `The label ${name} is left out, since the job has it from another service.`,
        )
    }
  return labels
}

/** The tasks may start one after the other, so their times add up. */
function deadlinesOf(jobs: readonly Draft[]): {
  healthyDeadline?: string
  progressDeadline?: string
} {
  const deadlines = jobs.flatMap(({ update }) => update?.healthyDeadline ?? [])
  if (deadlines.length === 0) return {}
  const ms = deadlines.reduce((sum, each) => sum + durationMs(each), 0)
  const seconds = Math.ceil(Math.min(ms, deadlineMaxMs) / 1000)
  return {
    healthyDeadline: toDuration(seconds * 1000),
    progressDeadline: toDuration(seconds * 2000),
  }
}

/** These fields of a job count for all of its tasks. */
const ofWholeJob = ['restart', 'spread', 'priority', 'preempt'] as const

function checkMember(member: Member, members: readonly Member[]): void {
  const { name, field, stack, mode, count = 1 } = member.service
  const [owner] = members as [Member]
  const [own, shared] = [member.made.job as Draft, owner.made.job as Draft]
  if (count !== 1 || (mode ?? 'replicated') !== 'replicated' || own.autoscale !== undefined)
    field.remark(
      `${name} shares a network with another service, so it must have one replica.`,
      true,
    )
  const inner = member === owner ? [] : awaitedWithin(member, members)
  for (const each of awaitedAs(member.service, 'service_completed_successfully'))
    if (!inner.includes(each))
      each.refuse(`${name} shares a network, so its job keeps running. Wait for service_started.`)
  if (member === owner) return
  const id = jobOfService(stack.project, owner.service.name)
  field
    .get('network_mode')!
    .remark(
      `${name} becomes the task ${toName(name)} of the job ${id}. They are updated and stopped together.`,
    )
  for (const each of ['hostname', 'extra_hosts'])
    field.get(each)?.warn(`The container has that of ${owner.service.name}, whose network it uses.`)
  field.get('deploy', 'update_config')?.warn(`The job is updated as ${owner.service.name} says.`)
  for (const each of ofWholeJob)
    if (own[each] !== undefined && !isDeepStrictEqual(own[each], shared[each]))
      field.remark(`The \`${each}\` of ${owner.service.name} applies instead of that of ${name}.`)
}

/** Returns the fields by which other members wait for this one. */
function awaitedWithin({ service }: Member, members: readonly Member[]): Field[] {
  return members.flatMap((other) => dependenciesOf(other.service.field).get(service.name) ?? [])
}

function taskOf(member: Member, members: readonly Member[]): Partial<TaskSpec> {
  const [task] = (member.made.job as Draft).tasks as [TaskSpec]
  const [{ docker: ofOwner }] = (members[0]!.made.job as Draft).tasks as [TaskSpec]
  const docker = {
    ...pruned({ ...task.docker, hostname: ofOwner!.hostname, hosts: ofOwner!.hosts }),
    network: 'group',
    // A container that lists no volumes would mount those of all tasks.
    volumes: task.docker!.volumes ?? [],
  }
  return { ...task, docker, ...orderOf(member, members, task.checks) } as Partial<TaskSpec>
}

/** Returns the fields by which the task starts before those that depend on it. */
function orderOf(
  member: Member,
  members: readonly Member[],
  checks: readonly CheckSpec[] = [],
): Partial<TaskSpec> {
  const { name, field, policy } = member.service
  const awaiting = awaitedWithin(member, members)
  const conditions = awaiting.map(conditionOf)
  const isLast = (each: Member): boolean =>
    each !== members[0] && !each.mayFinish && awaitedWithin(each, members).length === 0
  // A sidecar and an init task need a main task that keeps running.
  const isOrdered = members.some(isLast)
  if (!isOrdered)
    for (const each of awaiting.filter((it) => conditionOf(it) !== 'service_started'))
      each.refuse(
        'In a shared network, only a service that keeps running can wait for this. Write `restart: always`.',
      )
  if (isOrdered && conditions.includes('service_completed_successfully')) return { role: 'init' }
  if (member.mayFinish) {
    field.remark(`${name} may exit with 0. After a failure it is restarted.`)
    return { mayFinish: true }
  }
  if (member !== members[0] && policy.mayEnd)
    policy.field!.remark(`${name} is a server, so it is restarted whenever it exits.`)
  if (!isOrdered || isLast(member)) return {}
  const gates = conditions.includes('service_healthy') ? checks.map(startupCheckOf) : []
  return pruned({ role: 'sidecar', startsFirst: true, checks: [...gates, ...checks] })
}

/** It has as long as Compose waits before it calls the container unhealthy. */
function startupCheckOf(check: CheckSpec): CheckSpec {
  const tryMs = durationMs(check.interval) + durationMs(check.timeout)
  const ms = Math.min(durationMs(check.grace ?? '0s') + check.failures * tryMs, deadlineMaxMs)
  return { ...check, for: 'startup', grace: toDuration(Math.ceil(ms / 1000) * 1000) }
}
