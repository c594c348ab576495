/** The conflicts that users can see, each with the commands that dismiss and restore it. */
import { compareText, type MemberId, type Millis, millisOf } from '../base/id.ts'
import type { Value } from '../base/value.ts'
import type { ConflictSide, ConflictSubject, ConflictView } from '../contract/conflict.ts'
import type { Step } from '../contract/request.ts'
import type { ConflictBody, ConflictWrite } from '../records/conflict.ts'
import { kinds } from '../records/kinds.ts'
import type { DrainBody } from '../records/node.ts'
import { valueIdOf } from '../records/secret.ts'
import {
  changeOf,
  conflictId,
  parentOf,
  subjectOfConflict,
} from '../replication/conflicts/subject.ts'
import type { Replica } from '../replication/replica.ts'

const write = { copies: null } as const
const guarded = { copies: null, ifMatch: null } as const

export function viewConflicts(replica: Replica, now: Millis): ConflictView[] {
  const views = replica.conflicts.list(now).flatMap(({ keys, body }): ConflictView[] => {
    const subject = subjectOfConflict(body)
    if (subject === undefined) return []
    const id = conflictId(body)
    const view: ConflictView = {
      id,
      ...subject,
      loser: sideOf(body.loser),
      winner: sideOf(body.winner),
      value: shownValue(subject, lostBody(body)),
      document: subject.kind === 'document' ? kinds.document.read(lostBody(body)) : undefined,
      dismissal: { type: 'dismiss-conflict', keys, id, ...write },
      restoration: body.loser.isDeletion ? deletion(subject) : setting(subject, body, replica),
    }
    return [view]
  })
  return views.sort((a, b) => b.loser.at - a.loser.at || compareText(a.id, b.id))
}

function sideOf(write: ConflictWrite): ConflictSide {
  return { member: write.author, at: millisOf(write.stamp), change: changeOf(write) }
}

function lostBody({ body }: ConflictBody): Value {
  return (body ?? null) as Value
}

function shownValue({ kind }: ConflictSubject, body: Value): unknown {
  if (kind === 'job') return kinds.spec.read(body)?.spec
  if (kind === 'count') return kinds.count.read(body)?.count
  if (kind === 'variable') return kinds.variable.read(body)?.value
  if (kind === 'pause') return kinds.pause.read(body)?.paused
  if (kind === 'drain') return kinds.drain.read(body)
  if (kind === 'labels') return kinds.labels.read(body)?.labels
  return kind === 'quota' ? kinds.quota.read(body) : undefined
}

function deletion({ kind, name }: ConflictSubject): Step | undefined {
  if (kind === 'job') return { type: 'delete-job', job: name, ...guarded }
  if (kind === 'variable') return { type: 'set-variables', changes: { [name]: null }, ...write }
  if (kind === 'secret') return { type: 'delete-secret', name, ...guarded }
  if (kind === 'token') return { type: 'revoke-access-token', id: name, ...write }
  if (kind === 'drain') return { type: 'drain-node', member: name, draining: false, ...write }
  return kind === 'quota' ? { type: 'set-quota', folder: name, quota: null, ...write } : undefined
}

function setting(subject: ConflictSubject, body: ConflictBody, replica: Replica): Step | undefined {
  const { kind, name } = subject
  if (kind === 'secret') return settingSecret(name, body)
  const value = shownValue(subject, lostBody(body))
  if (value === undefined) return undefined
  const parent = parentOf(body.key)
  if (parent !== undefined && replica.value(parent) === undefined) return undefined
  if (kind === 'drain') return settingDrain(name, value as DrainBody)
  if (kind === 'labels') return { type: 'label-node', member: name, labels: value, ...write }
  if (kind === 'pause') return { type: 'pause-job', job: name, paused: value === true, ...guarded }
  if (kind === 'count') return { type: 'scale-job', job: name, count: value, ...guarded }
  if (kind === 'variable') return { type: 'set-variables', changes: { [name]: value }, ...write }
  if (kind === 'quota') return { type: 'set-quota', folder: name, quota: value, ...write }
  // The count is a change of its own, so a job that exists keeps it.
  const { count: _, ...withoutCount } = value as { readonly count: number }
  const spec = replica.value(body.key) === undefined ? value : withoutCount
  return { type: 'submit-job', spec, mode: 'upsert', ...guarded }
}

function settingDrain(member: MemberId, drain: DrainBody): Step {
  const { draining, cordoned = false, deadlineMs = null, withVolumes = false } = drain
  if (!draining) return { type: 'cordon-node', member, cordoned, ...write }
  return { type: 'drain-node', member, draining, deadlineMs, withVolumes, ...write }
}

function settingSecret(name: string, body: ConflictBody): Step | undefined {
  const secret = kinds.secret.read(lostBody(body))
  if (secret === undefined) return undefined
  const valueId = valueIdOf(secret)
  return { type: 'set-secret', name, sealed: secret.sealed, valueId, mode: 'upsert', ...guarded }
}
