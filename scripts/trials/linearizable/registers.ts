/** Keeps a register in a variable or in a job's label, and tells what the answer of an agent means for a history. */

/** A value with its version. An absent register has the value '' and no version. */
export interface Versioned {
  readonly value: string
  readonly version?: string
}

export interface Answer {
  /** `failed`: nothing was or will be changed. `unexpected`: the API does not promise this answer. */
  readonly result: 'ok' | 'mismatch' | 'failed' | 'unknown' | 'unexpected'
  /** The status with the code of the error, or why there was no answer. */
  readonly reason: string
  readonly body?: Body
}

interface Body {
  readonly code?: string
  readonly version?: string | number
  readonly value?: string
  readonly spec?: { readonly labels: { readonly value: string } }
}

export interface Storage {
  /** Whether a version is never used again after a deletion. */
  readonly allowsDeletion: boolean
  path(key: string): string
  encode(key: string, value: string): object
  decode(body: Body): string
}

export const quorumVariables: Storage = {
  allowsDeletion: true,
  path: (key) => `/v1/variables/${key}?quorum=true`,
  encode: (_key, value) => ({ value }),
  decode: (body) => body.value!,
}

/** For a release that has neither quorum requests nor conditions on variables. */
export const jobLabels: Storage = {
  allowsDeletion: false,
  path: (key) => `/v1/jobs/${key}`,
  encode: (id, value) => ({
    id,
    count: 0,
    labels: { value },
    tasks: [{ name: 'main', process: { command: ['true'] } }],
  }),
  decode: (body) => body.spec!.labels.value,
}

const timeoutMs = 5000
const refusals = ['no-quorum', 'overloaded', 'not-ready', 'leaving']
const openOutcomes = ['outcome-unknown', 'too-few-copies']

function resultOf(status: number, code: string): Answer['result'] {
  if (status >= 200 && status < 300) return 'ok'
  if (status === 404) return 'mismatch'
  if (status === 409 && ['version-mismatch', 'exists'].includes(code)) return 'mismatch'
  if (status === 507 || (status === 503 && refusals.includes(code))) return 'failed'
  return status === 503 && openOutcomes.includes(code) ? 'unknown' : 'unexpected'
}

async function send(url: string, init: RequestInit): Promise<Answer> {
  let status: number
  let text: string
  try {
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(timeoutMs) })
    status = response.status
    text = await response.text()
  } catch (error) {
    const isTimeout = (error as Error).name === 'TimeoutError'
    return { result: 'unknown', reason: isTimeout ? 'timeout' : 'broken connection' }
  }
  const body: Body = text.startsWith('{') ? JSON.parse(text) : {}
  const result = resultOf(status, body.code ?? '')
  const detail = result === 'unexpected' ? text.slice(0, 300) : (body.code ?? '')
  return { result, reason: `${status} ${detail}`.trim(), body }
}

/** An absent register is a successful read of ''. */
export async function read(
  storage: Storage,
  api: string,
  key: string,
): Promise<Answer & Versioned> {
  const answer = await send(api + storage.path(key), {})
  if (answer.reason.startsWith('404')) return { ...answer, result: 'ok', value: '' }
  if (answer.result === 'mismatch') return { ...answer, result: 'unexpected', value: '' }
  if (answer.result !== 'ok') return { ...answer, value: '' }
  return { ...answer, value: storage.decode(answer.body!), version: String(answer.body!.version) }
}

function conditionOf({ version }: Versioned): Record<string, string> {
  return version === undefined ? { 'if-none-match': '*' } : { 'if-match': `"${version}"` }
}

/** With `expected` it is a compare-and-set. The value '' deletes the register. */
export async function write(
  storage: Storage,
  api: string,
  key: string,
  value: string,
  expected?: Versioned,
): Promise<Answer & Versioned> {
  const url = api + storage.path(key)
  const condition = expected === undefined ? {} : conditionOf(expected)
  if (value === '') return { ...(await send(url, { method: 'DELETE', headers: condition })), value }
  const answer = await send(url, {
    method: 'PUT',
    headers: { 'content-type': 'application/json', ...condition },
    body: JSON.stringify(storage.encode(key, value)),
  })
  if (answer.result === 'mismatch' && expected === undefined)
    return { ...answer, result: 'unexpected', value }
  return { ...answer, value, version: String(answer.body?.version) }
}
