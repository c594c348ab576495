/** What each kind of workload says besides its pods: how many there are, when they run, and when they are repeated. */
import { forEver, type JobDraft, seconds } from './draft.ts'
import type { Fields, Labels } from './fields.ts'

export interface Shape {
  /** It has the `metadata` and the `spec` of the pods. */
  readonly template: Fields
  /** The spec of the object that owns the pods. */
  readonly owner: Fields
  readonly job: JobDraft & {
    readonly type: 'service' | 'batch' | 'system'
    readonly count?: number
  }
  readonly isPaused?: boolean | undefined
  /** The labels that Kubernetes adds to the pods. */
  readonly labels?: Labels
}

const attemptsMax = 1000
/** Kubernetes restarts a container in its pod without an end, and waits up to five minutes between two starts. */
const again = { attempts: attemptsMax, window: '30m', delay: '2s', delayMax: '5m' }

/** Kubernetes waits as long for a silent node. A batch goes on there, and would run twice if replaced sooner. */
const lostAfter = '5m'

/** `object` is the whole workload. */
export function shapeOf(kind: string, object: Fields, name: string): Shape {
  const spec = object.child('spec')
  if (kind === 'Pod') return barePod(object)
  if (kind === 'Job') return batch(spec, name)
  if (kind === 'CronJob') return scheduled(spec, name)
  const template = spec.child('template')
  // The server compares the selector with the template, and keeps the history.
  spec.accept('selector', 'revisionHistoryLimit')
  template.child('spec').oneOf('restartPolicy', 'Always')
  if (kind === 'DaemonSet')
    return { template, owner: spec, job: { type: 'system', restart: again } }
  const job = { type: 'service', count: spec.integer('replicas') ?? 1, restart: again } as const
  if (kind === 'StatefulSet') return stateful({ template, owner: spec, job }, name)
  return { template, owner: spec, job, isPaused: spec.flag('paused') }
}

function stateful(shape: Shape, name: string): Shape {
  const { owner } = shape
  const isOrdered =
    owner.oneOf('podManagementPolicy', 'OrderedReady', 'Parallel') === 'OrderedReady'
  owner.child('ordinals').forbid('start', 'pods are counted from 0; remove it', 0)
  for (const when of ['whenDeleted', 'whenScaled'])
    owner
      .child('persistentVolumeClaimRetentionPolicy')
      .ignore(when, 'a volume stays until its claim is deleted', 'Retain')
  const labels = {
    'statefulset.kubernetes.io/pod-name': `${name}-{starling.slot}`,
    'apps.kubernetes.io/pod-index': '{starling.slot}',
  }
  return {
    ...shape,
    labels,
    job: { ...shape.job, firstStart: isOrdered ? 'slot-0-first' : undefined },
  }
}

function barePod(object: Fields): Shape {
  const owner = object.child('spec')
  const policy = owner.oneOf('restartPolicy', 'Always', 'OnFailure', 'Never')
  if (policy === 'Always')
    return { template: object, owner, job: { type: 'service', count: 1, restart: again } }
  const restart = { ...again, attempts: policy === 'Never' ? 0 : attemptsMax }
  const batch = { deadline: seconds(owner.integer('activeDeadlineSeconds')), keep: forEver }
  return { template: object, owner, job: { type: 'batch', count: 1, restart, batch, lostAfter } }
}

/** Whoever waits for the end of a job has to see it. */
const keepMinSeconds = 60

function batch(spec: Fields, name: string): Shape {
  const template = spec.child('template')
  template.child('spec').oneOf('restartPolicy', 'Never', 'OnFailure')
  spec.accept('selector', 'manualSelector')
  spec.ignore(
    'podReplacementPolicy',
    'Starling decides when a pod is replaced',
    'TerminatingOrFailed',
  )
  for (const name of ['podFailurePolicy', 'successPolicy', 'maxFailedIndexes'])
    spec.ignore(name, 'each completion is retried until it succeeds or its backoffLimit is reached')
  const parallelism = spec.integer('parallelism') ?? 1
  const completions = spec.integer('completions') ?? parallelism
  const limits = [spec.integer('backoffLimitPerIndex'), spec.integer('backoffLimit'), 6]
  const ttl = spec.integer('ttlSecondsAfterFinished')
  if (ttl !== undefined && ttl < keepMinSeconds)
    spec.warn(
      'ttlSecondsAfterFinished',
      `counts as ${keepMinSeconds}, so that whoever waits for the job sees its end`,
    )
  const isIndexed = spec.oneOf('completionMode', 'NonIndexed', 'Indexed') === 'Indexed'
  const index = isIndexed && { 'batch.kubernetes.io/job-completion-index': '{starling.slot}' }
  const job = {
    type: 'batch',
    count: spec.flag('suspend') || parallelism === 0 ? 0 : completions,
    lostAfter,
    restart: {
      ...again,
      attempts: Math.min(limits.find((each) => each !== undefined)!, attemptsMax),
    },
    batch: {
      parallelism: parallelism || undefined,
      deadline: seconds(spec.integer('activeDeadlineSeconds')),
      keep: ttl === undefined ? forEver : seconds(Math.max(ttl, keepMinSeconds)),
    },
  } as const
  return {
    template,
    owner: spec,
    job,
    labels: { 'job-name': name, 'batch.kubernetes.io/job-name': name, ...index },
  }
}

const concurrencies = { Allow: undefined, Forbid: 'forbid', Replace: 'replace' } as const

function scheduled(spec: Fields, name: string): Shape {
  const template = spec.child('jobTemplate')
  template.accept('metadata')
  const run = batch(template.child('spec'), name)
  // The server shows no more runs than these say.
  spec.accept('successfulJobsHistoryLimit', 'failedJobsHistoryLimit')
  const [, zone, times = ''] = /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)/s.exec(
    spec.required('schedule').trim(),
  )!
  const [, every] = /^@every\s+(\S+)$/.exec(times) ?? []
  const schedule = {
    // To Kubernetes a question mark is the same as a star.
    ...(every ? { every } : { cron: times.replaceAll('?', '*').replace('@midnight', '@daily') }),
    timezone: spec.text('timeZone') ?? zone,
    concurrency: concurrencies[spec.oneOf('concurrencyPolicy', 'Allow', 'Forbid', 'Replace')],
    startDeadline: seconds(spec.integer('startingDeadlineSeconds')),
  }
  return { ...run, job: { ...run.job, schedule }, isPaused: spec.flag('suspend') }
}
