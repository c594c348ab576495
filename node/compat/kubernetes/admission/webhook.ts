/** Calls one admission webhook, and reads its answer. */
import { randomUUID } from 'node:crypto'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { isObject, type Json, type JsonObject } from '../../shared/json.ts'
import type { Fields } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import { jsonIn, postJson } from '../outbound/request.ts'
import { StatusError } from '../schema/status-error.ts'

export interface Answer {
  /** Set if the webhook denies the request. */
  readonly denial?: StatusError
  readonly patch?: Json
  readonly warnings: readonly string[]
}

const warningsMax = 32
const messageLength = 8192

/** Rejects if the webhook cannot be reached in time, or answers with something else than a review of this request. */
export async function callWebhook(
  view: ClusterView,
  webhook: Fields,
  request: JsonObject,
  deadline: AbortSignal,
): Promise<Answer> {
  const { timeoutSeconds, clientConfig, admissionReviewVersions } = webhook
  const version = admissionReviewVersions.find((each: string) => /^v1(beta1)?$/.test(each))
  const uid = randomUUID()
  const review = {
    kind: 'AdmissionReview',
    apiVersion: `admission.k8s.io/${version}`,
    request: { uid, ...request },
  }
  const answer = await postJson(view, clientConfig, review, timeoutSeconds, deadline)
  return readAnswer(webhook.name, answer, version === 'v1' ? uid : undefined)
}

/** Version `v1beta1` need not repeat the uid. */
export function readAnswer(name: string, review: Json, uid: string | undefined): Answer {
  const response = isObject(review) ? review.response : undefined
  if (!isObject(response)) throw new Error('webhook response was absent')
  if (uid !== undefined && response.uid !== uid) throw new Error(`expected response.uid="${uid}"`)
  const given = Array.isArray(response.warnings) ? response.warnings : []
  const warnings = given.filter((each) => typeof each === 'string').slice(0, warningsMax)
  const { allowed, status, patch } = response
  if (allowed !== true) return { warnings, denial: denialOf(name, isObject(status) ? status : {}) }
  if (patch === undefined || patch === null || patch === '') return { warnings }
  if (typeof patch !== 'string') throw new Error('response.patch is not in base64')
  return { warnings, patch: jsonIn(Buffer.from(patch, 'base64'), 'response.patch') ?? [] }
}

function denialOf(name: string, { code, message, reason, details }: JsonObject): StatusError {
  const text = [message, reason].find((each) => typeof each === 'string' && each !== '')
  const why =
    text === undefined ? ' without explanation' : `: ${String(text).slice(0, messageLength)}`
  const status =
    Number.isInteger(code) && Number(code) >= 400 && Number(code) < 600 ? Number(code) : 400
  return new StatusError(
    status,
    typeof reason === 'string' ? reason.slice(0, messageLength) : '',
    `admission webhook "${name}" denied the request${why}`,
    isObject(details) ? details : undefined,
  )
}

export function failureOf(name: string, why: string): StatusError {
  return withCode(500, `Internal error occurred: failed calling webhook "${name}": ${why}`)
}
