/** The refusals of the Kubernetes API, in the words that scripts look for. */
import type { Problem } from '../../../../protocol/contract/request.ts'
import { problems } from '../../../http/problem.ts'
import { StatusError } from '../schema/status-error.ts'
import type { Remark } from '../translate/fields.ts'

export interface Naming {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
}

/** `apps` for `apps/v1`, and an empty text for `v1`. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

export function partsOf(apiVersion: string): { group: string; version: string } {
  return { group: groupOf(apiVersion), version: apiVersion.slice(apiVersion.indexOf('/') + 1) }
}

function inGroup(word: string, apiVersion: string): string {
  return [word, groupOf(apiVersion)].filter(Boolean).join('.')
}

/** The core group is left out. */
export function detailsOf(
  name: string,
  apiVersion: string,
  kind: string,
): { [field: string]: string } {
  const group = groupOf(apiVersion)
  return { name, ...(group && { group }), kind }
}

function about(
  of: Naming,
  name: string,
  code: number,
  reason: string,
  say: (it: string) => string,
) {
  const details = detailsOf(name, of.apiVersion, of.plural)
  const it = `${inGroup(of.plural, of.apiVersion)} "${name}"`
  return new StatusError(code, reason, say(it), details)
}

export function notFound(of: Naming, name: string): StatusError {
  return about(of, name, 404, 'NotFound', (it) => `${it} not found`)
}

export function alreadyExists(of: Naming, name: string): StatusError {
  return about(of, name, 409, 'AlreadyExists', (it) => `${it} already exists`)
}

export function forbidden(of: Naming, name: string, why: string): StatusError {
  return about(of, name, 403, 'Forbidden', (it) => `${it} is forbidden: ${why}`)
}

/** Controllers stop retrying when they see this cause. */
export function inTerminatingNamespace(namespace: string): StatusError {
  const message = `unable to create new content in namespace ${namespace} because it is being terminated`
  const causes = [{ reason: 'NamespaceTerminating', message, field: 'metadata.namespace' }]
  return new StatusError(403, 'Forbidden', message, { causes })
}

const modified =
  'the object has been modified; please apply your changes to the latest version and try again'

export function conflict(of: Naming, name: string, why = modified): StatusError {
  return about(of, name, 409, 'Conflict', (it) => `Operation cannot be fulfilled on ${it}: ${why}`)
}

/** Kubernetes begins the message of each kind of cause with the same words. */
const causeReasons = new Map([
  ['Required value', 'FieldValueRequired'],
  ['Unsupported value', 'FieldValueNotSupported'],
  ['Duplicate value', 'FieldValueDuplicate'],
  ['Forbidden', 'FieldValueForbidden'],
  ['Too long', 'FieldValueTooLong'],
  ['Too many', 'FieldValueTooMany'],
])

export function invalid(
  { apiVersion, kind }: Omit<Naming, 'plural'>,
  name: string,
  remarks: readonly Remark[],
): StatusError {
  const causes = remarks.map(({ path: field, message }) => ({
    ...{ field, message },
    reason: causeReasons.get(/^[A-Za-z ]+/.exec(message)?.[0] ?? '') ?? 'FieldValueInvalid',
  }))
  const told = causes.map(({ field, message }) => `${field}: ${message}`)
  const all = told.length === 1 ? told[0] : `[${told.join(', ')}]`
  const message = `${inGroup(kind, apiVersion)} "${name}" is invalid: ${all}`
  return new StatusError(422, 'Invalid', message, {
    ...detailsOf(name, apiVersion, kind),
    causes,
  })
}

export function notAllowed(message: string): StatusError {
  return new StatusError(405, 'MethodNotAllowed', message)
}

export function noSuchPath(): StatusError {
  return new StatusError(404, 'NotFound', 'the server could not find the requested resource', {})
}

export function expired(message: string): StatusError {
  return new StatusError(410, 'Expired', message)
}

const reasons: { readonly [code: number]: string } = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
  429: 'TooManyRequests',
  503: 'ServiceUnavailable',
  504: 'Timeout',
}

export function withCode(code: number, message: string): StatusError {
  return new StatusError(code, reasons[code] ?? 'InternalError', message)
}

/** What the core has refused. Its paths are those of the job that the object has become. */
export function refusedByCore(of: Naming, name: string, problem: Problem): StatusError {
  const { code, detail, issues = [] } = problem
  if (code === 'version-mismatch') return conflict(of, name)
  if (code !== 'invalid') return withCode(problems[code].status, detail)
  const messages = issues.map(({ path, message }) => `${detail}: ${path} ${message}`)
  const remarks = issues.length === 0 ? [detail] : messages
  return invalid(
    of,
    name,
    remarks.map((message) => ({ path: 'spec', message })),
  )
}
