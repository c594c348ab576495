/** Decides how a lost change is made again, or what prevents that. The list and the restore both ask here. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { check } from '../../../protocol/base/schema.ts'
import type { ConflictView } from '../../../protocol/contract/conflict.ts'
import type { Step } from '../../../protocol/contract/request.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { isOfObject, readBundle } from '../../../protocol/records/bundle.ts'
import { needsAdmission } from '../../api/auth/gate.ts'
import type { Backend } from '../../api/backend.ts'

export const obstacleCodes = [
  'not-kept',
  'key-missing',
  'parts-missing',
  'other-conflict',
  'refused',
] as const

/** Why a lost change cannot be restored now. */
export interface Obstacle {
  readonly code: (typeof obstacleCodes)[number]
  readonly message: string
}

/** A lost change of an object of a compatibility API. That API writes all records of the object together. */
export interface LostObject {
  /** The conflicts of those records. They end together. */
  readonly conflicts: readonly ConflictView[]
  obstacle(): Obstacle | undefined
  /** The whole value of its variable, which a large object stores in parts. A Secret has none. */
  variable?(): string | undefined
  /** Rejects with a RequestProblem. */
  restore(request: FastifyRequest, reply: FastifyReply): Promise<void>
}

/** Finds the objects among all conflicts of the cluster, by the ids of their conflicts. */
export type FindLostObjects = (
  conflicts: readonly ConflictView[],
) => Promise<ReadonlyMap<string, LostObject>>

export const notKept: Obstacle = {
  code: 'not-kept',
  message: 'the change is not kept, or its job is deleted: make it again',
}

export const partsMissing: Obstacle = {
  code: 'parts-missing',
  message: 'this node lacks some parts of the value: make the change again',
}

export function keyMissing(key: string): Obstacle {
  const advice = 'ask a node that has it, or make the change again'
  return { code: 'key-missing', message: `this node lacks the key ${key} of the value: ${advice}` }
}

type Source = Pick<Backend, 'view' | 'sealer'>

/** Returns the step that restores a change of one record. */
export function restorationOf({ restoration }: ConflictView, source: Source): Step | Obstacle {
  const step = restoration === undefined ? notKept : prepared(restoration, source)
  if ('code' in step) return step
  const problem = source.view().foresee(step)
  return problem === undefined ? step : { code: 'refused', message: problem.detail }
}

function prepared(step: Step, source: Source): Step | Obstacle {
  const [view, sealer] = [source.view(), source.sealer]
  if (step.type === 'submit-job') {
    const checked = check(submittedJobSchema, step.spec)
    const message =
      'the job has a nodePort or a service account, as Kubernetes pods do by default: apply its file again'
    return checked.ok && needsAdmission(checked.value) ? { code: 'refused', message } : step
  }
  if (step.type === 'set-variables') {
    const read = (name: string): string | undefined => view.variable(name)?.value
    const changes = Object.entries(step.changes as { [name: string]: string | null })
    return changes.some(([name, value]) => lacksParts(name, value, read)) ? partsMissing : step
  }
  if (step.type !== 'set-secret') return step
  const value = sealer.open(step.name, step.sealed)
  if (value === undefined) return keyMissing(step.sealed.key)
  const read = (name: string): string | undefined => {
    const held = view.secret(name)
    return held && sealer.open(name, held.sealed)
  }
  // The key of the lost value may have been replaced since.
  const sealed = sealer.seal(step.name, value)
  return lacksParts(step.name, value, read) ? partsMissing : { ...step, sealed }
}

/** Whether the value begins a bundle whose parts are gone, or belong to another version. */
function lacksParts(
  name: string,
  value: string | null,
  read: (name: string) => string | undefined,
): boolean {
  const withValue = (each: string) => (each === name ? (value ?? undefined) : read(each))
  return isOfObject(name) && readBundle(name, withValue) === 'incomplete'
}
