/**
 * A task asks the API with this token. It names the task, and ends with it. The task's node has signed it, so every
 * member can check it, none has to remember it, and it outlasts a rotation of the cluster's key.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Seal } from '../../../protocol/base/seal.ts'
import { derive } from '../../cluster/identity/cluster-key.ts'
import type { TaskRef } from '../../tasks/runtime/runtime.ts'

const form = /^task:([^:]+):([^:]+):([A-Za-z0-9_-]{86}|[A-Za-z0-9_-]{32})$/

export function taskToken(seal: Seal, ref: TaskRef): string {
  return tokenWith(Buffer.from(seal.sign(Buffer.from(labelOf(ref)))), ref)
}

export function isSignedTaskToken(seal: Seal, token: string, node: MemberId): boolean {
  const ref = taskNamedBy(token)
  if (ref === undefined) return false
  const signature = Buffer.from(token.slice(token.lastIndexOf(':') + 1), 'base64url')
  return seal.verify(node, Buffer.from(labelOf(ref)), signature)
}

/** Agents of earlier releases derive the token from the cluster's key, and their tasks outlast an upgrade. */
export function derivedTaskToken(key: Uint8Array, ref: TaskRef): string {
  return tokenWith(derive(key, labelOf(ref), 24), ref)
}

/** Returns the task that the token names, without checking the token. */
export function taskNamedBy(token: string): TaskRef | undefined {
  const [, allocation, task] = form.exec(token) ?? []
  return allocation === undefined || task === undefined ? undefined : { allocation, task }
}

function labelOf({ allocation, task }: TaskRef): string {
  return `starling/1/task-token/${allocation}/${task}`
}

function tokenWith(proof: Buffer, { allocation, task }: TaskRef): string {
  return `task:${allocation}:${task}:${proof.toString('base64url')}`
}
