/** Calls one admission webhook, and reads its answer. */
import { randomUUID } from 'node:crypto'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { isObject, type Json, type JsonObject } from '../../shared/json.ts'
import type { Fields } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import { bodyOf, send } from '../outbound/request.ts'
import { decodeBody } from '../schema/body.ts'
import { StatusError } from '../schema/status-error.ts'

export interface Answer {
  /** Set if the webhook denies the request. */
  readonly denial?: StatusError
  readonly patch?: Json
  readonly warnings: readonly string[]
}

/** A patch may replace a whole object, and is in base64. */
const answerBytesMax = 3 * 1024 * 1024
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
  const timeout = AbortSignal.timeout(1000 * timeoutSeconds)
  try {
    const response = await send(view, clientConfig, {
      method: 'POST',
      query: `?timeout=${timeoutSeconds}s`,
      headers: { 'content-type': 'application/json', accept: 'application/json' },
      body: Buffer.from(JSON.stringify(review)),
      signal: AbortSignal.any([timeout, deadline]),
    })
    const body = await bodyOf(response, answerBytesMax)
    // The body is not shown, because the URL may be that of a server which the client has no access to.
    if (response.statusCode! >= 300)
      throw new Error(`it answered with status ${response.statusCode}`)
    return readAnswer(webhook.name, body, version === 'v1' ? uid : undefined)
  } catch (error) {
    if (timeout.aborted || deadline.aborted) throw new Error('context deadline exceeded')
    throw error
  }
}

function jsonIn(bytes: Buffer, what: string): Json {
  try {
    return decodeBody(bytes, 'application/json')
  } catch {
    throw new Error(`${what} is not JSON, or is too large`)
  }
}

/** Version `v1beta1` need not repeat the uid. */
export function readAnswer(name: string, body: Buffer, uid: string | undefined): Answer {
  const review = jsonIn(body, 'its response')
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
