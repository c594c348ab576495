/**
 * Events. Those of pods are computed from the records of allocations, so they go with their pods. Those that clients
 * write are stored for an hour.
 */

import { stampAt } from '../../../../protocol/base/id.ts'
import type { TaskStatus } from '../../../../protocol/records/allocation.ts'
import { uidOf } from '../../shared/uid.ts'
import { type KubeObject, referenceTo, timeOf, without } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { since } from './columns.ts'
import { waitingReason, whyItWaits } from './pod-status.ts'
import { type HeldPod, isTerminating, pods, podsAt } from './pods.ts'
import { type Held, type Resource, storedKind } from './resource.ts'

const stored = storedKind('v1', 'Event', 'events')
const { stems, objectsAt } = stored

/** As in Kubernetes. */
export const eventsKeptMs = 3_600_000
/** Every agent holds them, and their deletions for a day: 24 × 2,000 of the cluster's 300,000 records. */
export const storedEventsMax = 2000

function write(state: State, event: KubeObject, held: Held | undefined): Plan {
  if (held === undefined && state.documents.keysOf('events').length >= storedEventsMax)
    throw withCode(429, `the cluster already keeps ${storedEventsMax} events of the last hour`)
  return stored.write(state, event)
}

export const events: Resource = {
  ...without(stored, 'gone'),
  shortNames: ['ev'],
  write,
  fields: [
    ...['kind', 'name', 'namespace', 'uid', 'apiVersion', 'fieldPath'].map(
      (field) => `involvedObject.${field}`,
    ),
    ...['reason', 'type', 'reportingComponent'],
  ],
  columns: [
    ['Last Seen', (event, now) => since(lastSeen(event), now)],
    ['Type', ({ type }) => type],
    ['Reason', ({ reason }) => reason],
    ['Object', ({ involvedObject: it }) => `${it?.kind?.toLowerCase()}/${it?.name}`],
    ['Message', ({ message }) => message],
    ['Name', ({ metadata }) => metadata.name, 'wide'],
  ],
  source: 'jobs',
  stems: (state, scope) => [...stems(state, scope), ...pods.stems(state, scope)],
  objectsAt: (state, stem) => [
    ...objectsAt(state, stem),
    ...podsAt(state, stem).flatMap((pod) =>
      happeningsOf(state, pod).map((each) => eventOf(pod, each)),
    ),
  ],
}

function lastSeen({ series, lastTimestamp, eventTime, metadata }: KubeObject): string {
  return series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp
}

interface Happening {
  readonly reason: string
  readonly message: string
  readonly at: number
  readonly isWarning?: boolean
  readonly container?: string
}

function happeningsOf(state: State, { instance, object }: HeldPod): Happening[] {
  const { allocation, created, changed, namespace, name } = instance
  if (allocation === undefined)
    return [
      {
        reason: 'FailedScheduling',
        message: whyItWaits(state, instance),
        at: changed,
        isWarning: true,
      },
    ]
  const message = `Successfully assigned ${namespace}/${name} to ${object.spec.nodeName}`
  const stop = {
    reason: 'Killing',
    message: `Stopping: ${allocation.body.reason ?? 'it was deleted'}`,
    at: changed,
  }
  return [
    { reason: 'Scheduled', message, at: created },
    ...allocation.body.tasks.flatMap((task) =>
      ofTask(task, changed).map((each) => ({ ...each, container: task.name })),
    ),
    ...(allocation.body.preemptedFor ? [{ ...stop, reason: 'Preempted' }] : []),
    ...(isTerminating(instance) ? [stop] : []),
  ]
}

function ofTask(task: TaskStatus, at: number): Happening[] {
  const { name, startedAt, reason, failingCheck } = task
  const failure = waitingReason(task) === 'CrashLoopBackOff' ? 'BackOff' : 'Failed'
  return [
    ...(startedAt === null
      ? []
      : [{ reason: 'Started', message: `Started container ${name}`, at: stampAt(startedAt) }]),
    ...(reason === null
      ? []
      : [{ reason: failure, message: `${name}: ${reason}`, at, isWarning: true }]),
    ...(failingCheck
      ? [{ reason: 'Unhealthy', message: `${name}: ${failingCheck}`, at, isWarning: true }]
      : []),
  ]
}

function eventOf(
  { object: pod }: HeldPod,
  { reason, message, at, isWarning, container }: Happening,
): Held {
  const { name, namespace } = pod.metadata
  const uid = uidOf(`${pod.metadata.uid} ${reason} ${container}`)
  const time = timeOf(at)
  const object = {
    ...{ apiVersion: 'v1', kind: 'Event', reason, message, type: isWarning ? 'Warning' : 'Normal' },
    metadata: {
      name: `${name}.${uid.slice(-12)}`,
      namespace: namespace!,
      uid,
      creationTimestamp: time,
    },
    involvedObject: {
      ...referenceTo(pod),
      namespace,
      ...(container && { fieldPath: `spec.containers{${container}}` }),
    },
    ...{ firstTimestamp: time, lastTimestamp: time, count: 1 },
    ...{ source: { component: 'starling' }, reportingComponent: 'starling' },
  }
  return { object, written: at }
}
