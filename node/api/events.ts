/** What happens in the cluster, as server-sent events. */

import { optional } from '../../protocol/base/schema.ts'
import type { Notification } from '../../protocol/contract/effect.ts'
import { shownEvent } from '../../protocol/contract/shown.ts'
import { jobOfRun } from '../../protocol/records/job/job-id.ts'
import { having } from '../base/json/shapes.ts'
import { httpLimits } from '../base/limits.ts'
import { beginEvents } from '../http/event-stream.ts'
import { flag, name, oneOf, wholeNumber } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import { callerOf } from './auth/caller.ts'
import { seesEvent } from './auth/visible.ts'
import type { AgentEvent, Backend } from './backend.ts'
import { EventFeed, type PublicEvent } from './cluster/event-feed.ts'
import { findNode, isPartOf, nodeName } from './find.ts'
import { holdDuring } from './read-scopes.ts'
import { anyText, whole } from './shapes.ts'

const eventTypes: { readonly [type in Notification['type']]: true } = {
  'member-changed': true,
  'job-changed': true,
  'job-conflict': true,
  'write-lost': true,
  'deployment-changed': true,
  'allocation-changed': true,
  'slot-waiting': true,
  'volume-replaced': true,
  'volume-left-behind': true,
  'rebalance-changed': true,
  'secret-changed': true,
  'address-changed': true,
  'variable-changed': true,
  'clock-changed': true,
  'task-condition': true,
  'node-condition': true,
  'node-address-changed': true,
  'mesh-changed': true,
  'storage-failed': true,
  'storage-recovered': true,
  'message-rejected': true,
}

/** Each type has further fields. */
const eventShape: Shape = {
  name: 'Event',
  schema: having({
    id: optional(anyText),
    at: optional(whole),
    type: anyText,
    job: optional(anyText),
    node: optional(anyText),
    nodeId: optional(anyText),
  }),
}

export const eventFilters = {
  job: name('Only events of this job and its runs, or of the jobs in a folder such as `shop/`.'),
  node: name('Only events of this node.'),
  type: oneOf([...Object.keys(eventTypes), 'task-failed'], 'Only events of this type.'),
}

export function isOfJob({ job }: PublicEvent, wanted: string): boolean {
  if (typeof job !== 'string') return false
  return wanted.endsWith('/') ? job.startsWith(wanted) : job === wanted || jobOfRun(job) === wanted
}

/** Ids begin alike, so a short text is only taken as a name. */
export function isOfNode({ node, nodeId }: PublicEvent, wanted: string): boolean {
  return (
    node === wanted ||
    (wanted.length >= 4 && typeof nodeId === 'string' && isPartOf(wanted, nodeId))
  )
}

export function createFeed(backend: Backend, keepAliveMs: number, life?: string): EventFeed {
  const nameOf = (member: string) => nodeName(backend.view(), member)
  return new EventFeed(
    (event: AgentEvent) => shownEvent(event.notification, nameOf),
    keepAliveMs,
    life,
  )
}

export function eventRoutes(backend: Backend, feed: EventFeed): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/events',
      need: { role: 'read', subject: 'own' },
      summary: 'Stream events as server-sent events. Last-Event-ID resumes a stream',
      query: {
        ...eventFilters,
        type: oneOf(Object.keys(eventTypes), 'Only events of this type.'),
        tail: wholeNumber(0, httpLimits.eventsKept, 'Start with this many recent events.'),
        follow: flag('Keep streaming until the client disconnects. Default: true.'),
      },
      answers: {
        200: { mediaType: 'text/event-stream', data: eventShape },
        ...problemAnswers(503),
      },
      endless: true,
      handle({ query, request, reply }) {
        const { job, node, type, tail = 0, follow = true } = query
        const nodeId = node === undefined ? undefined : findNode(backend.view(), node).id
        if (follow && feed.isFull)
          throw new RequestProblem('overloaded', 'too many clients are already streaming events')
        const caller = callerOf(request)
        const wants = (event: PublicEvent) =>
          seesEvent(caller, event) &&
          (job === undefined || isOfJob(event, job)) &&
          (nodeId === undefined || event.nodeId === nodeId) &&
          (type === undefined || event.type === type)
        if (follow && (type === undefined || type === 'allocation-changed'))
          holdDuring(
            reply,
            backend,
            job === undefined || job.endsWith('/') ? { prefix: job ?? '' } : { job },
          )
        beginEvents(reply)
        const follower = { response: reply.raw, wants }
        reply.raw.write('retry: 2000\n\n')
        feed.replay(follower, lastIdOf(request.headers['last-event-id']), tail)
        if (follow) feed.follow(follower)
        else reply.raw.end()
        return reply
      },
    }),
  ]
}

function lastIdOf(header: string | string[] | undefined): string | undefined {
  const id = Array.isArray(header) ? header[0] : header
  return id === undefined || id === '' ? undefined : id.slice(0, 64)
}
