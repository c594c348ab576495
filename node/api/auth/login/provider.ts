/**
 * Talks with the provider of OpenID Connect. A browser logs in with a code and PKCE, and a command line as a device
 * (RFC 8628). The agent keeps nothing between the two steps of a login, so any agent can take the second.
 */
import * as oidc from 'openid-client'
import { RequestProblem } from '../../../http/problem.ts'
import { inStandardWords, whyOf } from './answers.ts'
import type { Claims, LoginSettings } from './rules.ts'

/** The page keeps these while its user is at the provider. */
export interface Checks {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
}

type Client = Pick<LoginSettings, 'clientId' | 'clientSecret'>

const timeoutSeconds = 10
const deviceGrant = 'urn:ietf:params:oauth:grant-type:device_code'

/** Each method rejects with a RequestProblem. */
export class Provider {
  readonly #settings: LoginSettings
  readonly #scope: string
  readonly #device: Client
  readonly #found = new Map<Client, Promise<oidc.Configuration>>()

  constructor(settings: LoginSettings) {
    this.#settings = settings
    this.#device = settings.device ?? settings
    this.#scope = [...new Set(['openid', ...settings.scopes])].join(' ')
  }

  /** `page` is where the provider sends the browser back to. It takes only addresses that are registered with it. */
  beginInBrowser(page: string): Promise<Checks & { url: string }> {
    return this.#ask(this.#settings, async (found) => {
      const [state, nonce] = [oidc.randomState(), oidc.randomNonce()]
      const verifier = oidc.randomPKCECodeVerifier()
      const { href: url } = oidc.buildAuthorizationUrl(found, {
        ...{ redirect_uri: page, scope: this.#scope, state, nonce, code_challenge_method: 'S256' },
        code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
      })
      return { url, state, nonce, verifier }
    })
  }

  /** `url` is that with which the browser has come back. */
  finishInBrowser(url: string, { state, nonce, verifier }: Checks): Promise<Claims> {
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier }
    return this.#ask(this.#settings, async (found) =>
      claimsIn(await oidc.authorizationCodeGrant(found, new URL(url), checks)),
    )
  }

  beginAsDevice(): Promise<{ url: string; userCode: string; deviceCode: string; everyMs: number }> {
    return this.#ask(this.#device, async (found) => {
      if (found.serverMetadata().device_authorization_endpoint === undefined)
        throw new RequestProblem(
          'not-found',
          'the provider does not support login from the command line: use the console',
        )
      const begun = await authorizeDevice(found, this.#scope)
      const { user_code: userCode, device_code: deviceCode, interval = 5 } = begun
      const url = begun.verification_uri_complete ?? begun.verification_uri
      return { url, userCode, deviceCode, everyMs: Math.ceil(1000 * interval) }
    })
  }

  /** Resolves with a word of RFC 8628 while the person has not answered. */
  finishAsDevice(deviceCode: string): Promise<Claims | 'authorization_pending' | 'slow_down'> {
    return this.#ask(this.#device, async (found) => {
      try {
        const [, verifier, code = deviceCode] = /^pkce ([\w-]+) (.*)$/s.exec(deviceCode) ?? []
        const asked = { device_code: code, ...(verifier && { code_verifier: verifier }) }
        return claimsIn(await oidc.genericGrantRequest(found, deviceGrant, asked))
      } catch (error) {
        const word = error instanceof oidc.ResponseBodyError ? error.error : undefined
        if (word === 'authorization_pending' || word === 'slow_down') return word
        // The person may be confirming the code just now, so a provider that is busy is asked again.
        const { cause } = error as Error
        if (cause instanceof Response && cause.status === 503) return 'slow_down'
        throw error
      }
    })
  }

  async #ask<T>(client: Client, question: (found: oidc.Configuration) => Promise<T>): Promise<T> {
    if (!this.#found.has(client)) this.#found.set(client, this.#discover(client))
    const found = await this.#found.get(client)!.catch((error: Error) => {
      this.#found.delete(client)
      const detail = `the provider ${this.#settings.issuer} cannot be used: ${whyOf(error)}`
      throw new RequestProblem('unreachable', detail)
    })
    return await question(found).catch((error: Error) => {
      if (error instanceof RequestProblem) throw error
      // The library fetches the provider's keys at most once a minute.
      const when = /no applicable keys/.test(whyOf(error)) ? ' in a minute' : ''
      throw new RequestProblem(
        'forbidden',
        `the login failed: ${whyOf(error)}. Start it again${when}`,
      )
    })
  }

  #discover({ clientId, clientSecret }: Client): Promise<oidc.Configuration> {
    const url = new URL(this.#settings.issuer)
    const proof = clientSecret === undefined ? oidc.None() : authenticateWith(clientSecret)
    // The settings allow plain HTTP only on loopback.
    const plain = url.protocol === 'http:' ? [oidc.allowInsecureRequests] : []
    const execute = [oidc.enableNonRepudiationChecks, ...plain]
    return oidc.discovery(url, clientId, undefined, proof, {
      execute,
      timeout: timeoutSeconds,
      [oidc.customFetch]: fetchTolerantly,
    })
  }
}

/**
 * Basic authentication comes first, because it is the default for a registered client. The library's version of it
 * also escapes `-`, `.` and `_`, which Google does not decode.
 */
function authenticateWith(secret: string): oidc.ClientAuth {
  return (server, client, body, headers) => {
    const methods = server.token_endpoint_auth_methods_supported ?? []
    if (methods.includes('client_secret_post') && !methods.includes('client_secret_basic'))
      return oidc.ClientSecretPost(secret)(server, client, body, headers)
    const pair = [client.client_id, secret].map(encodeURIComponent).join(':')
    headers.set('authorization', `Basic ${btoa(pair)}`)
  }
}

/**
 * PKCE is not part of RFC 8628, so only a provider that refuses the plain request gets it, as Keycloak can. The
 * verifier then travels in the device code, which clients pass back unchanged.
 */
async function authorizeDevice(
  found: oidc.Configuration,
  scope: string,
): Promise<oidc.DeviceAuthorizationResponse> {
  try {
    return await oidc.initiateDeviceAuthorization(found, { scope })
  } catch (error) {
    if (!(error instanceof oidc.ResponseBodyError) || error.error !== 'invalid_request') throw error
  }
  const verifier = oidc.randomPKCECodeVerifier()
  const begun = await oidc.initiateDeviceAuthorization(found, {
    scope,
    code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
  })
  return { ...begun, device_code: `pkce ${verifier} ${begun.device_code}` }
}

const fetchTolerantly: oidc.CustomFetch = async (url, options) => {
  const answer = await fetch(url, options as RequestInit)
  if (!answer.ok) return answer
  const standard = await answer
    .clone()
    .json()
    .then(inStandardWords, () => undefined)
  return standard === undefined ? answer : Response.json(standard)
}

function claimsIn(answer: oidc.TokenEndpointResponseHelpers): Claims {
  const claims = answer.claims()
  if (claims === undefined) throw new Error('the provider returned no ID token')
  return claims
}
