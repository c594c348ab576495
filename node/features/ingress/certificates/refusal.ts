/** The error responses of an ACME CA (RFC 8555, 6.7). */
import { having, maybe, readJson, unlimitedText } from '../../../base/json/shapes.ts'
import { retryAfterMsOf } from '../../../base/retry-after.ts'

const problemSchema = having({ type: maybe(unlimitedText), detail: maybe(unlimitedText) })
/** The longest rate limits of Let's Encrypt are by the week. */
const retryAfterMaxMs = 7 * 86_400_000

export class AcmeRefusal extends Error {
  readonly type: string | undefined
  readonly retryAfterMs: number

  constructor({ status, headers }: Response, body: string) {
    const { type, detail = type } = readJson(body, problemSchema) ?? {}
    super(`the ACME CA answers with status ${status}${detail ? `: ${detail}` : ''}`)
    this.type = type
    this.retryAfterMs = retryAfterMsOf(headers.get('retry-after'), retryAfterMaxMs)
  }
}

export async function unlessRefused(response: Response): Promise<Response> {
  if (response.ok) return response
  throw new AcmeRefusal(response, await response.text())
}
