/** The admission of one request: mutating webhooks one after the other, then policies and validating webhooks. */
import { Slices } from '../../../base/slices.ts'
import { isEqual, type Json } from '../../shared/json.ts'
import { pods } from '../kinds/pods.ts'
import { withDefaults } from '../objects/defaults.ts'
import { type Fields, type KubeObject, templateIn, withTemplate } from '../objects/object.ts'
import { invalid, withCode } from '../objects/refusals.ts'
import { validate } from '../objects/validation.ts'
import { patchObject } from '../patch/patch.ts'
import { checkFields } from '../schema/check.ts'
import { patchTypes } from '../schema/openapi.ts'
import { StatusError } from '../schema/status-error.ts'
import type { Store } from '../store/store.ts'
import {
  type Context,
  carriesResource,
  converted,
  type FindKind,
  isSelected,
  requestOf,
  wantedVersion,
} from './match.ts'
import { type Attempt, hasRulesFor, plurals } from './rules.ts'
import { samplePod, templateOfSample, withAccount, withoutAccount } from './sample-pod.ts'
import { type Answer, callWebhook, failureOf } from './webhook.ts'

/** All webhooks of a request together have this time. */
const deadlineMs = 60_000
const callsAtOnce = 16

/** Returns the patched object as it would be stored. Throws if it cannot be. */
export type Normalize = (patched: Json) => KubeObject

interface Called extends Answer {
  /** The object as the webhook got it. */
  readonly sent: Json
}

function isNewPod({ resource, operation, subresource }: Attempt): boolean {
  return (
    resource.apiVersion === 'v1' &&
    resource.kind === 'Pod' &&
    operation === 'CREATE' &&
    !subresource
  )
}

export class Admission {
  readonly warnings: string[] = []
  readonly #store: Store
  readonly #findKind: FindKind
  readonly #deadline = AbortSignal.timeout(deadlineMs)
  readonly #slices = new Slices()

  constructor(store: Store, findKind: FindKind) {
    this.#store = store
    this.#findKind = findKind
  }

  /** Resolves with the object. Without `normalize` the request has none that could be changed. */
  async mutate(attempt: Attempt, normalize: Normalize | undefined): Promise<KubeObject | null> {
    const webhooks = this.#webhooks(plurals.mutating)
    let { object } = attempt
    /** What each webhook that wants a second call has left. */
    const seen = new Map<Fields, KubeObject | null>()
    for (const webhook of webhooks) {
      const patched = await this.#mutateBy(webhook, { ...attempt, object }, normalize)
      if (patched !== undefined && !isEqual(patched, object)) object = patched
      if (patched !== undefined && webhook.reinvocationPolicy === 'IfNeeded')
        seen.set(webhook, object)
    }
    for (const [webhook, left] of seen)
      if (!isEqual(left, object))
        object = (await this.#mutateBy(webhook, { ...attempt, object }, normalize)) ?? object
    return object
  }

  /** Throws a StatusError if a policy or a webhook objects. */
  async validate(given: Attempt): Promise<void> {
    const attempt = isNewPod(given) ? { ...given, object: withAccount(given.object!) } : given
    if (this.#store.state().documents.keysOf(plurals.bindings).length > 0) {
      const { enforcePolicies } = await import('./policies.ts')
      this.warnings.push(...(await enforcePolicies(() => this.#context(), attempt)))
    }
    const webhooks = this.#webhooks(plurals.validating)
    for (let i = 0; i < webhooks.length; i += callsAtOnce) {
      const calls = webhooks.slice(i, i + callsAtOnce).map((each) => this.#call(each, attempt))
      for (const outcome of await Promise.allSettled(calls))
        if (outcome.status === 'rejected') throw outcome.reason
    }
  }

  /** Resolves with the template that the pods of the workload are to have. Only a new template is reviewed. */
  async reviewTemplate(
    of: Attempt,
    workload: KubeObject,
    live: KubeObject | undefined,
  ): Promise<Fields> {
    const written = templateIn(workload)
    if (!hasRulesFor(this.#store.state(), pods) || isEqual(written, live && templateIn(live)))
      return written
    const sample = samplePod(workload)
    const name = sample.metadata.name ?? ''
    const attempt: Attempt = {
      ...of,
      operation: 'CREATE',
      resource: pods,
      name,
      object: sample,
      oldObject: null,
    }
    const normalize: Normalize = (patched) =>
      withDefaults(checkFields(pods, patched, 'Ignore').object as KubeObject)
    const pod = (await this.mutate(attempt, normalize))!
    const template = pod === sample ? written : templateOfSample(workload, pod)
    const remarks = validate(withTemplate(workload, template), undefined)
    if (remarks.length > 0) throw invalid(workload, workload.metadata.name, remarks)
    await this.validate({ ...attempt, object: pod })
    return template
  }

  #context(): Context {
    return { state: this.#store.state(), findKind: this.#findKind }
  }

  /** They are in the order of the names of their configurations. */
  #webhooks(plural: string): Fields[] {
    return this.#store
      .state()
      .objects(plural)
      .flatMap(({ webhooks = [] }) => webhooks)
  }

  /** Resolves with undefined if the webhook was not called. */
  async #mutateBy(
    webhook: Fields,
    attempt: Attempt,
    normalize: Normalize | undefined,
  ): Promise<KubeObject | null | undefined> {
    const { object } = attempt
    const isPod = isNewPod(attempt)
    const called = await this.#call(
      webhook,
      isPod ? { ...attempt, object: withAccount(object!) } : attempt,
    )
    if (called === undefined) return undefined
    if (called.patch === undefined || isEqual(called.patch, [])) return object
    try {
      if (normalize === undefined)
        throw withCode(500, 'this operation has no object that can be changed')
      const patched = patchObject(
        attempt.resource,
        called.sent as KubeObject,
        called.patch,
        patchTypes.json,
      ) as KubeObject
      const isConverted =
        (called.sent as KubeObject).apiVersion !== object!.apiVersion && carriesResource(attempt)
      const result = isConverted
        ? await converted(
            this.#store.state().view,
            attempt.resource,
            patched,
            object!.apiVersion,
            object!,
          )
        : patched
      if (!isPod) return normalize(result)
      return normalize(
        withoutAccount(checkFields(pods, result, 'Ignore').object as KubeObject, object!),
      )
    } catch (error) {
      if (!(error instanceof StatusError)) throw error
      throw withCode(
        500,
        `Internal error occurred: the patch of admission webhook "${webhook.name}" is not valid: ${error.message}`,
      )
    }
  }

  /** Resolves with undefined if the webhook does not want the request, or fails and may be ignored. */
  async #call(webhook: Fields, attempt: Attempt): Promise<Called | undefined> {
    const context = this.#context()
    const apiVersion = wantedVersion(context, webhook.rules, webhook.matchPolicy, attempt)
    if (apiVersion === undefined || !isSelected(context.state, webhook, attempt)) return undefined
    const request = await requestOf(context.state.view, attempt, apiVersion)
    let answer: Answer
    try {
      if (webhook.matchConditions) {
        const { webhookWants } = await import('./conditions.ts')
        if (!(await webhookWants(webhook, request, this.#slices))) return undefined
      }
      answer = await callWebhook(context.state.view, webhook, request, this.#deadline)
    } catch (error) {
      const failure = failureOf(webhook.name, (error as Error).message)
      if (webhook.failurePolicy !== 'Ignore') throw failure
      return void this.warnings.push(
        `webhook "${webhook.name}" has failed and is ignored: ${(error as Error).message}`,
      )
    }
    this.warnings.push(...answer.warnings)
    if (answer.denial !== undefined) throw answer.denial
    return { ...answer, sent: request.object ?? null }
  }
}
