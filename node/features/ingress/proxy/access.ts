/** Checks a request against the guards of its rule. What cannot be checked is refused. */
import type { Guard } from '../table/table.ts'
import { isAmong } from './client-addresses.ts'
import type { Exchange, Headers } from './exchange.ts'
import { askAuthenticator, signInUrl, type Verdict } from './forward-auth.ts'
import { Passwords } from './passwords.ts'
import type { Refusal } from './refusals.ts'

/** The lines of htpasswd files, by the names of their secrets. */
export type Users = ReadonlyMap<string, readonly string[]>

export type Denial = Verdict | { readonly refusal: Refusal; readonly headers?: Headers }

const checkingMax = 1024

export class Access {
  users: Users = new Map()
  readonly #passwords = new Passwords()
  /** By host, so that a slow authenticator holds up no other site. */
  readonly #checking = new Map<string, number>()

  /** Resolves with undefined if the request may pass. */
  async check(
    exchange: Exchange,
    host: string,
    guards: readonly Guard[],
  ): Promise<Denial | undefined> {
    if (guards.some(({ allow }) => allow && !isAmong(exchange.client, allow)))
      return { refusal: 'forbidden' }
    if ((this.#checking.get(host) ?? 0) >= checkingMax) return { refusal: 'busy' }
    this.#count(host, 1)
    try {
      for (const guard of guards) {
        const denial = (await this.#basic(exchange, guard)) ?? (await forward(exchange, guard))
        if (denial !== undefined) return denial
      }
      return undefined
    } finally {
      this.#count(host, -1)
    }
  }

  #count(host: string, step: number): void {
    const count = (this.#checking.get(host) ?? 0) + step
    if (count === 0) this.#checking.delete(host)
    else this.#checking.set(host, count)
  }

  async #basic(exchange: Exchange, { basicAuth }: Guard): Promise<Denial | undefined> {
    if (basicAuth === undefined) return undefined
    const { secret = '', users = [], realm = 'Restricted', keepHeader } = basicAuth
    const lines = [...users, ...(this.users.get(secret) ?? [])]
    const result = await this.#passwords.check(exchange.headers.authorization, lines)
    if (result === 'busy') return { refusal: 'busy' }
    if (!result)
      return { refusal: 'unauthorized', headers: { 'www-authenticate': `Basic realm="${realm}"` } }
    if (!keepHeader) exchange.replaced = { authorization: undefined, ...exchange.replaced }
    return undefined
  }
}

async function forward(
  exchange: Exchange,
  { forwardAuth, authenticator }: Guard,
): Promise<Denial | undefined> {
  if (forwardAuth === undefined) return undefined
  const { responseHeaders = [], signIn } = forwardAuth
  const verdict = authenticator && (await askAuthenticator(exchange, authenticator))
  if (verdict === undefined) return { refusal: 'no-authenticator' }
  if (verdict.status === 401 && signIn !== undefined)
    return {
      status: 302,
      headers: { location: signInUrl(signIn, exchange) },
      body: Buffer.alloc(0),
    }
  if (verdict.status < 200 || verdict.status > 299) return verdict
  const given = new Map(Object.entries(verdict.headers))
  // Another length would corrupt the request.
  const names = responseHeaders
    .map((it) => it.toLowerCase())
    .filter((it) => it !== 'content-length')
  exchange.replaced = {
    ...exchange.replaced,
    ...Object.fromEntries(names.map((it) => [it, given.get(it)])),
  }
  return undefined
}
