/** What the view and the events say about writes that lost to concurrent ones. */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import type { Revival } from '../records/conflict.ts'
import type { DocumentBody } from '../records/document.ts'
import type { Step } from './request.ts'

export const conflictKinds = [
  'job',
  'count',
  'variable',
  'secret',
  'quota',
  'document',
  'pause',
  'drain',
  'labels',
  'token',
] as const

export function isAboutNode({ kind }: Pick<ConflictSubject, 'kind'>): boolean {
  return kind === 'drain' || kind === 'labels'
}

export interface ConflictSubject {
  /** `count` is the count of a job, and `document` an object of a compatibility API. */
  readonly kind: (typeof conflictKinds)[number]
  /** The name of the job, variable, secret or document, the folder of the quota, or the ID of the member or token. */
  readonly name: string
  /** The job that the write was about, if any. */
  readonly job?: JobId
  readonly revival?: Revival
}

export interface ConflictSide {
  readonly member: MemberId
  readonly at: Millis
  readonly change: 'set' | 'deleted'
}

export interface ConflictView extends ConflictSubject {
  readonly id: string
  readonly loser: ConflictSide
  readonly winner: ConflictSide
  /** The value that lost. It is never set for a secret or a document. */
  readonly value?: unknown
  /** The document that lost, if it is kept. Only its API can restore it. */
  readonly document?: DocumentBody | undefined
  /** The command that removes the conflict. */
  readonly dismissal: Step
  /**
   * The command that makes the lost change again. Undefined if the change is not kept, or its job is deleted. A secret
   * is sealed with the key of that time.
   */
  readonly restoration: Step | undefined
}

export interface ConflictViews {
  /** The conflicts of the last day that nobody has dismissed, the newest first. */
  conflicts(): ConflictView[]
}

export interface WriteLost extends ConflictSubject {
  readonly type: 'write-lost'
  readonly conflict: string
  /** The member that acknowledged the lost write. */
  readonly member: MemberId
  readonly change: ConflictSide['change']
  readonly winner: MemberId
}
