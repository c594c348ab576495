/** What somebody orders: a package with its options. The agent makes the jobs of it, and the plan of each. */

import { signal } from '@preact/signals'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Plan } from '../../api/plan.ts'
import { ApiError } from '../../client/api-error.ts'
import { pathOf } from '../../client/requests.ts'
import { asIfSet, randomSecret } from '../../features/packages/new-secrets.ts'
import type { PackagePlan } from '../../features/packages/routes.ts'
import { filesNeededBy } from '../../http/job-file/needed-files.ts'
import { ask } from '../data/client.ts'

/** So long after the last key the agent is asked. */
const pauseMs = 250

export interface Options {
  readonly [option: string]: string | number | boolean
}

export interface Review {
  readonly planned?: PackagePlan
  /** One for each job. */
  readonly plans: readonly Plan[]
  readonly refusal: string
  /** Whether it is about what is ordered now. */
  readonly isCurrent: boolean
}

export class Order {
  readonly review = signal<Review>({ plans: [], refusal: '', isCurrent: false })
  readonly #package: string
  readonly #isUpgrade: boolean
  #asked = new AbortController()

  constructor(name: string, isUpgrade: boolean) {
    this.#package = name
    this.#isUpgrade = isUpgrade
  }

  change(name: string, options: Options): void {
    this.stop()
    this.#asked = new AbortController()
    this.review.value = { ...this.review.peek(), isCurrent: false }
    const { signal } = this.#asked
    setTimeout(() => void this.#look({ name, options, upgrade: this.#isUpgrade }, signal), pauseMs)
  }

  stop(): void {
    this.#asked.abort()
  }

  async #look(body: object, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    try {
      const path = pathOf('packages', this.#package, 'plan')
      const planned = await ask<PackagePlan>(path, { method: 'POST', body, signal })
      const plans = await Promise.all(planned.jobs.map((job) => planOf(job, planned.secrets)))
      if (!signal.aborted) this.review.value = { planned, plans, refusal: '', isCurrent: true }
    } catch (error) {
      if (signal.aborted) return
      const refusal = error instanceof ApiError ? error.message : 'The agent is not responding.'
      this.review.value = { plans: [], refusal, isCurrent: true }
    }
  }

  /** Whoever has changed one of the jobs meanwhile keeps that change, and this is refused. */
  async submit(): Promise<void> {
    const { planned, plans } = this.review.peek()
    // What has to wait for a node gets its files when it has one.
    const fits = plans.every(({ slots }) => slots.every(({ fitsNowhere }) => !fitsNowhere))
    if (fits) for (const job of planned!.jobs) await fetchFiles(job as JobSpec)
    for (const name of planned!.secrets) await setSecret(name)
    for (const [i, job] of planned!.jobs.entries()) {
      const { effect, revision } = plans[i]!
      const headers = effect === 'change' ? { 'if-match': `"${revision}"` } : {}
      const path = `/v1/jobs?upsert=${effect === 'change'}`
      await ask(path, { method: 'POST', body: job, headers })
    }
    for (const id of planned!.dropped) await ask(pathOf('jobs', id), { method: 'DELETE' })
  }
}

function planOf(job: { readonly id: string }, secrets: readonly string[]): Promise<Plan> {
  const body = asIfSet(job, secrets)
  return ask<Plan>(pathOf('jobs', job.id, 'plan'), { method: 'POST', body })
}

/** If a file cannot be had, that is known before anything has changed. */
async function fetchFiles(job: JobSpec): Promise<void> {
  await ask('/v1/needed-files', { method: 'POST', body: { artifacts: filesNeededBy(job) } })
}

async function setSecret(name: string): Promise<void> {
  const value = randomSecret()
  const headers = { 'if-none-match': '*' }
  await ask(pathOf('secrets', name), { method: 'PUT', body: { value }, headers }).catch((error) => {
    if (!(error instanceof ApiError && error.status === 409)) throw error
  })
}
