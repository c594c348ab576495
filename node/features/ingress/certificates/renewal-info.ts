/** Asks an ACME CA when to renew certificates (ARI, RFC 9773). That is how it announces a revocation. */
import type { X509Certificate } from 'node:crypto'
import { having, readJson, unlimitedText } from '../../../base/json/shapes.ts'
import { retryAfterMsOf } from '../../../base/retry-after.ts'
import { unlessRefused } from './refusal.ts'

const hourMs = 3_600_000
const askEveryMs = { min: 60_000, usual: 6 * hourMs, max: 24 * hourMs }
const answerMs = 10_000
/** A CA that wants every new certificate renewed must not cause a loop. CAs backdate by up to an hour. */
const ageMinMs = 2 * hourMs

const directorySchema = having({ renewalInfo: unlimitedText })
const infoSchema = having({ suggestedWindow: having({ start: unlimitedText, end: unlimitedText }) })

export class RenewalInfo {
  readonly #authority: string
  readonly #known = new WeakMap<X509Certificate, { renewAt: number; askAt: number }>()

  constructor(authority: string) {
    this.#authority = authority
  }

  isDue(leaf: X509Certificate, now: number): boolean {
    const renewAt = this.#known.get(leaf)?.renewAt ?? Infinity
    return now >= Math.max(renewAt, leaf.validFromDate.getTime() + ageMinMs)
  }

  /** Asks about the first certificate whose answer is missing or old. Never rejects. */
  async refresh(leaves: readonly X509Certificate[], now: number): Promise<void> {
    const leaf = leaves.find((each) => now >= (this.#known.get(each)?.askAt ?? 0))
    if (leaf === undefined) return
    const answer = await this.#ask(leaf).catch(() => undefined)
    this.#known.set(leaf, {
      renewAt: answer?.renewAt ?? this.#known.get(leaf)?.renewAt ?? Infinity,
      askAt: now + Math.max(answer?.afterMs || askEveryMs.usual, askEveryMs.min),
    })
  }

  async #ask(
    leaf: X509Certificate,
  ): Promise<{ renewAt: number | undefined; afterMs: number } | undefined> {
    const signal = AbortSignal.timeout(answerMs)
    const get = (url: string): Promise<Response> => fetch(url, { signal }).then(unlessRefused)
    const base = readJson(await (await get(this.#authority)).text(), directorySchema)?.renewalInfo
    const id = certificateId(leaf)
    if (base === undefined || id === undefined) return undefined
    const response = await get(`${base.replace(/\/$/, '')}/${id}`)
    // The moment is random for the CA, and the same for all agents.
    const share = Number.parseInt(leaf.fingerprint256.slice(0, 2), 16) / 256
    return {
      renewAt: momentIn(await response.text(), share),
      afterMs: retryAfterMsOf(response.headers.get('retry-after'), askEveryMs.max),
    }
  }
}

/** Returns the time at which that share of the suggested window has passed. */
export function momentIn(body: string, share: number): number | undefined {
  const window = readJson(body, infoSchema)?.suggestedWindow
  if (window === undefined) return undefined
  const [start, end] = [Date.parse(window.start), Date.parse(window.end)]
  return start < end ? start + share * (end - start) : undefined
}

/** The OID of the Authority Key Identifier in DER, and the tag of its value. Node.js does not read that extension. */
const keyIdExtension = Buffer.from('0603551d2304', 'hex')

function certificateId({ raw, serialNumber }: X509Certificate): string | undefined {
  const found = raw.indexOf(keyIdExtension)
  if (found < 0) return undefined
  const afterLength = (at: number): number => at + 1 + Math.max(0, raw.readUInt8(at) - 0x80)
  const sequence = afterLength(found + keyIdExtension.length)
  const field = afterLength(sequence + 1)
  if (raw[field] !== 0x80) return undefined
  const keyId = raw.subarray(field + 2, field + 2 + raw.readUInt8(field + 1))
  // DER puts a zero before an integer whose first bit is set.
  const serial = Buffer.from(serialNumber.replace(/^(?=[89A-F])/, '00'), 'hex')
  return `${keyId.toString('base64url')}.${serial.toString('base64url')}`
}
