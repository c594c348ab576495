/**
 * Turns what an agent notices into the event of a webhook. Most things are noticed by every agent, so their ids follow
 * from the replicated state, and come out the same everywhere.
 */
import { hash, randomUUID } from 'node:crypto'
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { Infer } from '../../../../protocol/base/schema.ts'
import type { Notification } from '../../../../protocol/contract/effect.ts'
import { shownEvent } from '../../../../protocol/contract/shown.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { meshKey, meshReadyKey } from '../../../../protocol/placement/state/mesh.ts'
import { isLive } from '../../../../protocol/records/allocation.ts'
import { shortened } from '../../../../protocol/records/cause.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { dotName } from '../../../../protocol/replication/store/record.ts'
import { outletLimits } from '../send/limits.ts'
import type { hookEventSchema } from './offer.ts'

/** This is what agents store, and offer to each other. */
export type HookEvent = Readonly<Infer<typeof hookEventSchema>>

export interface Identity {
  /** This tells the event from all others of its type. */
  readonly key: readonly unknown[]
  /** It has happened on this member. */
  readonly origin?: MemberId
  /** So many agents keep it beside its origin. It is 0 if others may not notice it, so whoever does must keep it. */
  readonly keepers: number
}

export type Sources = Pick<ClusterView, 'self' | 'record' | 'allocation'>
type Of<T> = Extract<Notification, { readonly type: T }>
type Type = Exclude<Notification['type'], 'message-rejected'>

export const keepers = 2
/** Nodes often die together, and it takes one keeper that lives to tell of them. */
export const keepersOfDeaths = 16

const unique = (): Identity => ({ key: [randomUUID()], keepers: 0 })

/** Each returns undefined for what no webhook is told. Rejected messages are missing, since anybody can cause them. */
const identities: { readonly [T in Type]: (of: Of<T>, view: Sources) => Identity | undefined } = {
  'member-changed': ofMember,
  'allocation-changed': ofAllocation,
  'job-changed': ({ job, member, change, reason }, view) => {
    const ofCount = reason === undefined ? kinds.count : kinds.scale
    return ofWrite((change === 'scaled' ? ofCount : kinds.spec).key(job), member, view)
  },
  'secret-changed': ({ secret, member }, view) => ofWrite(kinds.secret.key(secret), member, view),
  'variable-changed': ({ variable, member }, view) =>
    ofWrite(kinds.variable.key(variable), member, view),
  'volume-replaced': ({ volume, member }) => ({ key: [volume], origin: member, keepers }),
  'volume-left-behind': ({ volume, member }) => ({ key: [volume], origin: member, keepers }),
  'rebalance-changed': ({ rebalance, state }) => ({ key: [rebalance, state], keepers }),
  'address-changed': ({ job, address, previous }) => ({ key: [job, address, previous], keepers }),
  'job-conflict': ({ job, winner, loser }) => ({ key: [job, winner, loser], keepers: 0 }),
  'write-lost': ({ conflict, member }) => ({ key: [conflict], origin: member, keepers }),
  'deployment-changed': unique,
  'slot-waiting': unique,
  'clock-changed': ofOwnNode,
  'task-condition': ofOwnNode,
  'node-condition': ofOwnNode,
  'node-address-changed': ofOwnNode,
  'mesh-changed': ({ state, member }, view) =>
    ofWrite(state === 'ready' ? meshReadyKey : meshKey, member, view),
  'storage-failed': unique,
  'storage-recovered': unique,
}

export const eventTypes = Object.keys(identities) as Type[]

export function identify(notification: Notification, view: Sources): Identity | undefined {
  if (notification.type === 'message-rejected') return undefined
  return identities[notification.type](notification as never, view)
}

function ofOwnNode({ member }: { member: MemberId }, { self }: Sources): Identity | undefined {
  return member === self ? unique() : undefined
}

function ofWrite(key: string, origin: MemberId, view: Sources): Identity {
  const record = view.record(key)
  return record === undefined ? unique() : { key: [key, dotName(record)], origin, keepers }
}

/**
 * A suspicion is the opinion of one agent. An agent that has started hears of all members for the first time, so each
 * member tells of its own arrival.
 */
function ofMember({ update, previous }: Of<'member-changed'>, { self }: Sources) {
  const { member, incarnation, state } = update
  const key = [member, incarnation, state]
  if (state === 'suspect' || state === previous) return undefined
  if (state !== 'alive') return previous === null ? undefined : { key, keepers: keepersOfDeaths }
  const isNews = previous === null ? member === self : previous !== 'suspect'
  return isNews ? { key, origin: member, keepers } : undefined
}

/**
 * Other agents may see only a later write of the record that says the same. So the write is part of the key only where
 * the instance may have been in this state before.
 */
function ofAllocation(changed: Of<'allocation-changed'>, view: Sources): Identity | undefined {
  const { allocation, member: origin, state, healthy } = changed
  const body = view.allocation(allocation)?.body
  const record = view.record(kinds.allocation.key(origin, allocation))
  const hasPast =
    body?.wasHealthy ||
    body?.tasks.some(({ restarts }) => restarts > 0) ||
    (state === 'running' && body?.isStandby !== undefined)
  const write = hasPast && isLive(state as never) && record ? dotName(record) : ''
  const key = [allocation, state, healthy, write]
  if (record?.shard === undefined) return { key, origin, keepers }
  // The usual keepers do not see a sharded record.
  return origin === view.self ? { key, keepers: 0 } : undefined
}

export interface Teller {
  readonly cluster: string
  readonly self: MemberId
  nameOf(member: MemberId): string
}

export function idOf(cluster: string, type: string, { key }: Identity): string {
  const digest = hash('sha256', JSON.stringify([cluster, type, key]))
  return `msg_${digest.slice(0, 32)}`
}

/** The body has the shape that Standard Webhooks advises, and `data` the fields of `GET /v1/events`. */
export function payloadOf(notification: Notification, at: number, teller: Teller) {
  const { cluster, self, nameOf } = teller
  const { type, ...data } = shownEvent(notification, nameOf)
  if (typeof data.reason === 'string') data.reason = data.reason.slice(0, outletLimits.reasonLength)
  if ('cause' in notification) data.cause = shortened(notification.cause, outletLimits.reasonLength)
  return { type, timestamp: new Date(at).toISOString(), cluster, seenBy: nameOf(self), data }
}
