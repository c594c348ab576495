/**
 * An operation that its framework has given an id. The holder of the stream writes its document, notes its outcome
 * there, and sends that until it is acknowledged. So a holder that follows sends the same.
 */
import { fingerprint } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { isPresent } from '../base/member-state.ts'
import type { Change } from './changes.ts'
import { frameworkTimes } from './limits.ts'
import { type Documents, put, stored, storedUnder } from './records.ts'
import { type Reservation, type ReservationView, reservationName, wasHeld } from './reservations.ts'
import { uuidOf } from './status.ts'

/** A framework that acknowledges nothing gets errors beyond this: 1,000 × 2 KiB. */
export const operationsPerFramework = 1000

export interface Outcome {
  readonly state: 'OPERATION_FINISHED' | 'OPERATION_FAILED' | 'OPERATION_GONE_BY_OPERATOR'
  readonly message?: string | undefined
}

export interface Operation {
  /** The key of its framework. */
  readonly framework: string
  readonly id: string
  readonly member: MemberId
  readonly at: Millis
  /** The keys of the reservations and volumes that the member has to admit. */
  readonly awaits: readonly string[]
  /** The Offer.Operation, and the resources that it makes. Only the door reads them. */
  readonly info: object
  readonly converted: readonly object[]
  readonly outcome?: Outcome | undefined
}

export function operationName({ framework, id }: Pick<Operation, 'framework' | 'id'>): string {
  return `mesos:operation:${framework}:${fingerprint(id)}`
}

/** Returns the operations of the framework with this key, or those of all. */
export function operationsIn(view: Documents, framework?: string): Operation[] {
  return storedUnder(view, `mesos:operation:${framework ? `${framework}:` : ''}`)
}

export function uuidOfOperation(operation: Operation): string {
  return uuidOf(`${operationName(operation)} ${operation.at}`)
}

export function stateOf(view: ReservationView, { outcome, member }: Operation) {
  const isThere = isPresent(view.node(member)?.state ?? 'left')
  return outcome?.state ?? (isThere ? 'OPERATION_PENDING' : 'OPERATION_UNREACHABLE')
}

export interface OperationUpdate {
  readonly type: 'operation'
  readonly operation: Operation
}

export class OperationUpdates {
  /** These are the outcomes that the last look has found, and that have to be written. */
  changes: Change[] = []
  /** The map tells for the uuid of each update when it is sent again, and how long the last pause was. */
  #sent = new Map<string, { readonly dueAt: Millis; readonly pauseMs: Millis }>()

  /** Returns the written outcomes that have to be sent now. */
  look(view: ReservationView, operations: readonly Operation[]): OperationUpdate[] {
    const [now, before] = [view.time(), this.#sent]
    const due: OperationUpdate[] = []
    this.changes = []
    this.#sent = new Map()
    for (const operation of operations) {
      if (operation.outcome === undefined) {
        const outcome = outcomeOf(view, operation)
        const documents = [put(operationName(operation), { ...operation, outcome })]
        if (outcome !== undefined) this.changes.push({ documents, steps: [] })
        continue
      }
      const uuid = uuidOfOperation(operation)
      const last = before.get(uuid)
      const { resendMs, resendMaxMs } = frameworkTimes
      const pauseMs = last ? Math.min(2 * last.pauseMs, resendMaxMs) : resendMs
      const isDue = last === undefined || now >= last.dueAt
      this.#sent.set(uuid, isDue ? { dueAt: now + pauseMs, pauseMs } : last)
      if (isDue) due.push({ type: 'operation', operation })
    }
    return due
  }
}

function outcomeOf(view: ReservationView, { awaits, member, at }: Operation): Outcome | undefined {
  const made = awaits.map((key) => stored<Reservation>(view, reservationName(key)))
  if (made.every((each) => each && wasHeld(view, each.job))) return { state: 'OPERATION_FINISHED' }
  // A holder that has just taken over may not have all documents yet.
  if (view.time() < at + frameworkTimes.admissionMs) return undefined
  if (made.includes(undefined))
    return {
      state: 'OPERATION_FAILED',
      message: 'The agent has not admitted the resources in time',
    }
  const hasLeft = (view.node(member)?.state ?? 'left') === 'left'
  return hasLeft
    ? { state: 'OPERATION_GONE_BY_OPERATOR', message: 'The agent has left' }
    : undefined
}
