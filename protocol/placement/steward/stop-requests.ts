/**
 * The allocations that this steward has asked their members to stop. Such a request has no answer. The allocation
 * counts as stopping until its record shows it, and after a while the request is sent again.
 *
 * An allocation that serves nobody may be stopped where a healthy one may not. Only its member knows for certain which
 * of the two it is. So a request can say that the allocation goes on if it has turned healthy meanwhile. Then the
 * steward decides anew.
 */

import { Deadlines } from '../../base/deadline.ts'
import type { AllocationId, JobId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { type AllocationBody, isLive } from '../../records/allocation.ts'
import { reasonFields } from '../../records/cause.ts'
import type { StopRequest } from '../state/message.ts'
import { forReceiver } from '../state/message.ts'
import type { AllocationToStop } from './job-plan.ts'
import type { StewardInit } from './steward-init.ts'

interface Asked {
  readonly job: JobId
  readonly unlessHealthy: boolean
}

export class StopRequests {
  readonly #init: StewardInit
  readonly #asked = new SparseMap<AllocationId, Asked>()
  readonly #deadlines = new Deadlines()

  constructor(init: StewardInit) {
    this.#init = init
  }

  has(id: AllocationId): boolean {
    return this.#asked.has(id)
  }

  send({ placed, reason, winner }: AllocationToStop, now: Millis, out: EffectSink): void {
    const { context, hooks, config, inventory } = this.#init
    const { id, job, healthy } = placed.body
    if (this.#asked.has(id)) return
    const unlessHealthy = !healthy
    this.#asked.set(id, { job, unlessHealthy })
    this.#deadlines.set(id, now + config.waitingRetryMs)
    const request: StopRequest = {
      type: 'stop-request',
      allocation: id,
      ...reasonFields(reason),
      ...(unlessHealthy && { unlessHealthy }),
      ...(winner !== undefined && { winner }),
    }
    if (placed.member === context.self) hooks.askSelf(request)
    else {
      const message = forReceiver(request, inventory.node(placed.member))
      out.push({ type: 'send', to: placed.member, message })
    }
  }

  /** The member of the allocation is about to stop it for another job, with the consent of this steward. */
  expect({ id, job }: AllocationBody, now: Millis): void {
    this.#asked.set(id, { job, unlessHealthy: false })
    this.#deadlines.set(id, now + this.#init.config.waitingRetryMs)
  }

  /** The record has changed. If it shows that the allocation stops, or that it goes on, the request is done. */
  onChanged({ id, state, healthy }: AllocationBody): void {
    const asked = this.#asked.get(id)
    if (!isLive(state) || (healthy && asked?.unlessHealthy)) this.close(id)
  }

  close(id: AllocationId): void {
    this.#asked.delete(id)
    this.#deadlines.clear(id)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  /** Returns the jobs of requests that had no effect in time. */
  takeDue(now: Millis): JobId[] {
    const jobs: JobId[] = []
    for (let id = this.#deadlines.takeDue(now); id !== undefined;) {
      jobs.push(this.#asked.get(id)?.job ?? '')
      this.#asked.delete(id)
      id = this.#deadlines.takeDue(now)
    }
    return jobs
  }
}
