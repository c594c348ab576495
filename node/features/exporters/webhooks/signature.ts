/** Signs a webhook by the symmetric scheme of Standard Webhooks 1.0 (standardwebhooks.com). */
import { createHmac } from 'node:crypto'

/** Returns undefined if the text is no secret of that standard. */
export function keyOf(secret: string): Buffer | undefined {
  const [, base64] = /^whsec_([A-Za-z0-9+/]+={0,2})$/.exec(secret) ?? []
  const key = Buffer.from(base64 ?? '', 'base64')
  return key.length >= 24 && key.length <= 64 ? key : undefined
}

/** There is a signature for each secret, so a secret can be replaced while events go on. `now` is in milliseconds. */
export function signedHeaders(secrets: readonly string[], id: string, body: string, now: number) {
  const timestamp = String(Math.floor(now / 1000))
  const sign = (secret: string) =>
    createHmac('sha256', keyOf(secret)!).update(`${id}.${timestamp}.${body}`).digest('base64')
  return {
    'content-type': 'application/json',
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': secrets.map((secret) => `v1,${sign(secret)}`).join(' '),
  }
}
