/** A job file that somebody writes: its text, what is wrong with it, and the plan of what submitting it would do. */

import { signal } from '@preact/signals'
import type { Change } from '../../api/past-jobs.ts'
import type { Plan } from '../../api/plan.ts'
import { ApiError } from '../../client/api-error.ts'
import { pathOf } from '../../client/requests.ts'
import type { PlacedIssue } from '../../http/problem.ts'
import { ask } from '../data/client.ts'
import { forgetDraft, type KeptDraft, keepDraft, keptDraft } from '../data/drafts.ts'
import type { Mistake } from './editor/mistakes.ts'
import { type OthersChange, othersChange } from './others-change.ts'

/** So long after the last key the agent is asked. */
const pauseMs = 250
/** A plan holds until something else changes in the cluster, so a new one is made now and then. */
const renewMs = 15_000
/** So much later a mistake is told, since most are words that are not finished. */
const patienceMs = 600

export interface Review {
  /** The last plan that could be made. It stays while the text is broken. */
  readonly plan?: Plan
  /** Somebody else has changed the job since the text was begun. */
  readonly isOvertaken?: boolean
  /** What they have changed, once it was asked for, and as long as nothing was changed after it. */
  readonly theirs?: OthersChange | undefined
  /** The plan is that of the text as it is now. */
  readonly isCurrent: boolean
  readonly mistakes: readonly Mistake[]
  /** What is wrong with no line in particular, or why the agent does not answer. */
  readonly refusal: string
}

export class Draft {
  readonly review = signal<Review>({ isCurrent: false, mistakes: [], refusal: '' })
  readonly #name: string
  #text: string
  #begun: KeptDraft['begun']
  #timer: ReturnType<typeof setTimeout> | undefined
  #asked = new AbortController()

  /** `name` is the job that is changed, or tells one new job from others. */
  constructor(name: string, text: string) {
    this.#name = name
    this.#text = text
    const kept = keptDraft(name)
    if (kept?.text === text) this.#begun = kept.begun
    void this.#check()
  }

  change(text: string): void {
    this.#text = text
    keepDraft(this.#name, { text, begun: this.#begun })
    this.stop()
    this.review.value = { ...this.review.value, isCurrent: false }
    this.#checkIn(pauseMs)
  }

  #checkIn(delayMs: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#check(), delayMs)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#asked.abort()
  }

  /** Returns the id of the job. If somebody else has changed the job since the plan was made, it is refused. */
  async submit(): Promise<string> {
    const { revision } = this.review.value.plan!
    const isThere = revision !== null
    const headers = isThere ? { 'if-match': `"${revision}"` } : {}
    const path = `/v1/jobs${isThere ? '?upsert=true' : ''}`
    try {
      const job = await ask<{ id: string }>(path, { method: 'POST', body: this.#text, headers })
      forgetDraft(this.#name)
      return job.id
    } catch (error) {
      void this.#check()
      if (!(error instanceof ApiError) || error.code !== 'version-mismatch') throw error
      throw new Error('The job was changed concurrently. Review the new plan.')
    }
  }

  /** Reads what others have changed. From then on the text may replace it. */
  async look(): Promise<void> {
    const { job, revision } = this.review.value.plan!
    const { items } = await ask<{ items: Change[] }>(pathOf('jobs', job, 'history'))
    const theirs = othersChange(this.#begun?.revision ?? null, revision!, items)
    this.review.value = { ...this.review.value, theirs }
  }

  #begin({ job, revision }: Plan): void {
    this.#begun = { job, revision }
    if (keptDraft(this.#name) !== undefined)
      keepDraft(this.#name, { text: this.#text, begun: this.#begun })
  }

  async #check(): Promise<void> {
    this.#asked = new AbortController()
    const { signal } = this.#asked
    try {
      const plan = await ask<Plan>('/v1/plan', { method: 'POST', body: this.#text, signal })
      if (this.#begun?.job !== plan.job) this.#begin(plan)
      const isOvertaken = this.#begun?.revision !== plan.revision
      const seen = this.review.value.theirs
      const theirs = seen?.revision === plan.revision ? seen : undefined
      const found = { plan, isOvertaken, theirs }
      this.review.value = { ...found, isCurrent: true, mistakes: [], refusal: '' }
      this.#checkIn(renewMs)
    } catch (error) {
      if (signal.aborted) return
      if (!(error instanceof ApiError)) this.#checkIn(renewMs / 5)
      const issues = error instanceof ApiError ? error.issues : []
      const mistakes = issues.flatMap(toMistake)
      if (this.review.value.mistakes.length === 0)
        await new Promise((resolve) => setTimeout(resolve, patienceMs))
      if (signal.aborted) return
      const { plan, theirs } = this.review.value
      const kept = plan === undefined ? {} : { plan, theirs }
      const refusal = mistakes.length > 0 ? '' : wordsOn(error)
      // If the text as a whole is refused, the last plan has nothing to do with it.
      const isOther = refusal !== '' && error instanceof ApiError
      this.review.value = { ...(isOther ? {} : kept), isCurrent: false, mistakes, refusal }
    }
  }
}

function wordsOn(error: unknown): string {
  return error instanceof ApiError ? error.message : 'The agent is not responding.'
}

/** `tasks[0].resources.memory` is named by its last part, since it is shown at its line. */
function toMistake({ path, message, suggestion, line, column }: PlacedIssue): Mistake[] {
  if (line === undefined || column === undefined) return []
  const name = path.split('.').at(-1)!
  return [{ line, column, message: name === '' ? message : `${name} ${message}`, suggestion }]
}
