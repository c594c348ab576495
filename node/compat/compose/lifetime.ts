/** When a service begins, when it counts as healthy, and what happens when it ends. */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import type { Field } from '../shared/field.ts'
import { durationOf, millisOf, toDuration } from '../shared/values.ts'
import { dependenciesOf } from './project/project.ts'
import { jobOfService, ownerOf, type Service, type Stack } from './stack.ts'

type Condition = 'service_started' | 'service_healthy' | 'service_completed_successfully'

export function conditionOf(dependency: Field): Condition {
  const condition = dependency.isMap ? dependency.get('condition') : undefined
  const known = ['service_started', 'service_healthy', 'service_completed_successfully'] as const
  return condition?.oneOf(...known) ?? 'service_started'
}

/** Returns the fields by which other services wait for this one in that way. */
export function awaitedAs({ name, stack }: Service, condition: Condition): Field[] {
  return [...stack.services.values()]
    .flatMap((other) => dependenciesOf(other).get(name) ?? [])
    .filter((dependency) => conditionOf(dependency) === condition)
}

export interface RestartPolicy {
  /** It is undefined if the file does not say. */
  readonly field: Field | undefined
  /** It is not to be started again when it has ended well. */
  readonly mayEnd: boolean
  /** Fields of the job's `restart`. */
  readonly restart: {
    attempts?: number | undefined
    delay?: string | undefined
    window?: string | undefined
  }
}

/** The most that a job may have. Compose tries without an end. */
const attemptsMax = 1000

export function restartPolicyOf({ field: service }: Service): RestartPolicy {
  const [plain, policy] = [service.get('restart'), service.get('deploy', 'restart_policy')]
  const form = /^(no|false|always|unless-stopped|on-failure)(?::(\d+))?$/
  const [, word, times] =
    plain?.as('no, always, unless-stopped or on-failure', (text) => form.exec(text) ?? undefined) ??
    []
  const condition =
    policy?.get('condition')?.oneOf('none', 'on-failure', 'any', 'always', 'unless-stopped') ?? word
  const isOnce = ['no', 'false', 'none'].includes(condition ?? '')
  const most =
    policy?.get('max_attempts')?.number() ?? (times === undefined ? undefined : Number(times))
  const attempts = isOnce ? 0 : condition === 'on-failure' ? (most ?? attemptsMax) : most
  return {
    field: policy ?? plain,
    mayEnd: isOnce || condition === 'on-failure',
    restart: {
      attempts,
      delay: durationOf(policy?.get('delay')),
      window: durationOf(policy?.get('window')),
    },
  }
}

/** A new instance has five minutes unless its job says otherwise, and its image may still have to be pulled. */
const pullMs = 4 * 60_000
const readyMinMs = 10_000
/** People write a huge `retries` for a wait without an end, and a duration has only nine digits. */
export const deadlineMaxMs = 365 * 24 * 3_600_000

/**
 * Returns the checks of the task, and the deadlines that a slow start needs. Compose never restarts a container that is
 * unhealthy, so the check is one for readiness.
 */
export function healthOf(service: Service) {
  const given = service.field.get('healthcheck')
  const isDisabled = given?.get('disable')?.flag()
  const command = isDisabled ? null : testOf(given?.get('test'))
  const awaiting = awaitedAs(service, 'service_healthy')
  const lacksOwn = service.stack.images?.get(service.name)?.hasHealthcheck === false
  if (
    command === null ||
    (command === undefined && (lacksOwn || (!given && awaiting.length === 0)))
  ) {
    given?.accept()
    for (const each of awaiting)
      each.refuse(`${service.name} has no healthcheck. Give it one, or wait for service_started.`)
    return { checks: [] }
  }
  given?.get('start_interval')?.accept()
  const [interval, timeout] = ['interval', 'timeout'].map(
    (name) => millisOf(given?.get(name)) || 30_000,
  )
  const [startMs = 0, failures = 3] = [
    millisOf(given?.get('start_period')),
    given?.get('retries')?.number() || undefined,
  ]
  const check = {
    ...(command ? { type: 'command', command } : { type: 'image' }),
    for: 'readiness',
    interval: toDuration(Math.max(interval!, 100)),
    timeout: toDuration(timeout!),
    failures: Math.min(failures, 100),
    ...(startMs > 0 && { grace: toDuration(startMs) }),
  }
  const deadlineMs = Math.min(startMs + failures * interval! + pullMs, deadlineMaxMs)
  // Our checks run at other moments than Docker's, so they get one more interval.
  const readyMs = Math.min(Math.max(startMs + (failures + 1) * interval!, readyMinMs), deadlineMs)
  // The image's own check may have settings that the file does not show.
  const readyDeadline = command && toDuration(readyMs)
  if (deadlineMs <= 6 * 60_000) return { checks: [check], readyDeadline }
  const deadlines = {
    healthyDeadline: toDuration(deadlineMs),
    progressDeadline: toDuration(2 * deadlineMs),
  }
  return { checks: [check], readyDeadline, deadlines }
}

/** Returns null for `NONE`, and undefined if the command is that of the image. */
function testOf(test: Field | undefined): string[] | null | undefined {
  if (test === undefined) return undefined
  const [form, ...words] = [
    ...(test.isList ? [] : ['CMD-SHELL']),
    ...test.texts().map(withoutPlaceholders),
  ]
  if (form === 'CMD') return words
  if (form === 'CMD-SHELL') return ['/bin/sh', '-c', ...words]
  return form === 'NONE' ? null : test.refuse('The list must begin with CMD, CMD-SHELL or NONE.')
}

/** What became of the services of a stack. `idle` is one without instances. */
export type Kinds = ReadonlyMap<string, 'service' | 'batch' | 'system' | 'idle'>

/** Returns `needs` and `after` of the job. */
export function dependenciesFor({ name, field, stack }: Service, kinds: Kinds) {
  const [needs, jobs]: [string[], string[]] = [[], []]
  for (const [other, dependency] of dependenciesOf(field)) {
    const [condition, kind] = [conditionOf(dependency), kinds.get(other)]
    const isRequired = (dependency.isMap ? dependency.get('required')?.flag() : undefined) ?? true
    const restart = dependency.isMap ? dependency.get('restart') : undefined
    const isRestarted = restart?.flag()
    const owner = ownerOf(stack, other)
    // The order within a job is made in shared-network.ts.
    if (other !== name && owner === ownerOf(stack, name)) continue
    if (isRestarted) restart!.warn(`${name} keeps running when ${other} gets a new version.`)
    if (kind === undefined) refuseMissing(stack, other, dependency, isRequired)
    else if (kinds.get(name) === 'system')
      dependency.warn('A global service does not wait for other services.')
    else if (kind === 'idle')
      dependency.warn(`${other} has no replicas, so ${name} does not wait for it.`)
    else if (condition === 'service_completed_successfully')
      jobs.push(jobOfService(stack.project, owner))
    // A batch may have ended before anybody sees that it runs. It is submitted first, which is all that Compose does.
    else if (kind !== 'batch') needs.push(jobOfService(stack.project, owner))
  }
  return { needs: [...new Set(needs)], after: { jobs } }
}

function refuseMissing({ project }: Stack, name: string, dependency: Field, isRequired: boolean) {
  const isThere = project.document.get('services')!.entries().has(name)
  if (!isThere) dependency.refuse(`The file has no service ${name}.`)
  else if (isRequired)
    dependency.refuse(`No profile of ${name} is enabled. Enable one with --profile.`)
}
