/** These routes give an access token to whoever logs in at the provider of OpenID Connect. They need no token. */

import type { FastifyRequest } from 'fastify'
import {
  boolean,
  type Infer,
  literal,
  nullable,
  object,
  optional,
  text,
} from '../../../protocol/base/schema.ts'
import { type AccessRole, accessRoles } from '../../../protocol/records/access-token.ts'
import { allAccessTokens } from '../../api/auth/access-tokens.ts'
import type { AuditLog } from '../../api/auth/audit-log.ts'
import { headOf } from '../../api/auth/gate.ts'
import type { Provider } from '../../api/auth/login/provider.ts'
import { type Claims, grantFor, type LoginSettings } from '../../api/auth/login/rules.ts'
import { Buckets } from '../../api/auth/rates.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, whole } from '../../api/shapes.ts'
import { accessLimits } from '../../base/limits.ts'
import { printable } from '../../base/printable.ts'
import { isExposed } from '../../http/auth.ts'
import { checkBody } from '../../http/body.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { issueToken, type NewToken, newTokenShape } from './tokens.ts'

const given = text({ min: 1, max: 8192 })
const checks = { state: given, nonce: given, verifier: given }
const role = optional(literal(...accessRoles))

const offerSchema = object({
  issuer: nullable(anyText),
  /** A token with a role would be refused on this connection, because it lacks TLS. */
  needsTls: optional(boolean()),
})
const pageSchema = object({ page: given })
const departureSchema = object({ url: anyText, ...checks })
const returnSchema = object({ url: given, ...checks, role })
const deviceSchema = object({
  url: anyText,
  userCode: anyText,
  deviceCode: anyText,
  everyMs: whole,
})
const pollSchema = object({ deviceCode: given, role, hostAccess: optional(boolean()) })
const waitingSchema = object({ waiting: literal('authorization_pending', 'slow_down') })

export type LoginOffer = Infer<typeof offerSchema>
export type Departure = Infer<typeof departureSchema>
export type DeviceLogin = Infer<typeof deviceSchema>
export type Waiting = Infer<typeof waitingSchema>

type Source = Pick<Backend, 'view' | 'request'>

class Logins {
  readonly #backend: Source
  readonly #audit: AuditLog
  readonly #settings: LoginSettings | undefined
  readonly #refusals = new Buckets(accessLimits.auditedGuesses)
  /** It has the person whom the provider has named for a request. */
  readonly #persons = new WeakMap<FastifyRequest, string>()
  #provider: Promise<Provider> | undefined

  constructor(backend: Source, audit: AuditLog, settings: LoginSettings | undefined) {
    this.#backend = backend
    this.#audit = audit
    this.#settings = settings
  }

  /** The library is loaded with the first login. */
  provider(): Promise<Provider> {
    const settings = this.#settings
    if (settings === undefined)
      throw new RequestProblem(
        'not-found',
        'this agent has no login: its operator can add one with --oidc',
      )
    this.#provider ??= import('../../api/auth/login/provider.ts').then(
      ({ Provider }) => new Provider(settings),
    )
    return this.#provider
  }

  /** A refusal goes into the audit log, too. Strangers can cause one, so only some of theirs are noted. */
  async noting<T>(request: FastifyRequest, finish: () => Promise<T>): Promise<T> {
    try {
      return await finish()
    } catch (error) {
      const who = this.#persons.get(request)
      if (
        error instanceof RequestProblem &&
        (who !== undefined || this.#refusals.take('', performance.now()))
      )
        this.#audit.add({
          ...headOf(request),
          who: who ?? 'failed login',
          names: [],
          status: error.status,
        })
      throw error
    }
  }

  async admit(
    request: FastifyRequest,
    claims: Claims,
    wanted?: AccessRole,
    needsHosts?: boolean,
  ): Promise<NewToken> {
    const user = claims[this.#settings!.userClaim]
    this.#persons.set(
      request,
      typeof user === 'string' ? printable(user).slice(0, 128) : 'nameless',
    )
    const grant = grantFor(this.#settings!, claims, wanted, needsHosts)
    const own = allAccessTokens(this.#backend.view()).filter(({ name }) => name === grant.name)
    if (own.filter(({ state }) => state === 'valid').length >= accessLimits.loginsPerPerson)
      throw new RequestProblem(
        'forbidden',
        `${grant.name} has ${accessLimits.loginsPerPerson} tokens: use one of them, or have an admin revoke some`,
      )
    // Ended tokens take room for a day, and a person can end his own as fast as he logs in.
    const day = this.#backend.view().time() - 86_400_000
    if (own.filter(({ expiresAt }) => expiresAt > day).length >= 4 * accessLimits.loginsPerPerson)
      throw new RequestProblem(
        'forbidden',
        `${grant.name} has logged in too often today: keep a token until it expires`,
      )
    const terms = { ttl: this.#settings!.ttl, parent: null, copies: null }
    const made = await issueToken(this.#backend, grant, terms)
    this.#audit.add({ ...headOf(request), who: made.name, id: made.id, names: [], status: 200 })
    return made
  }
}

const problems = problemAnswers(403, 404, 422, 429, 502)
const common = { method: 'POST', open: true, isLogin: true } as const

function offerRoute(requiresTls: boolean, settings: LoginSettings | undefined): Route {
  return route({
    method: 'GET',
    path: '/v1/login',
    summary: 'Get the OpenID Connect provider, or null, and whether a login needs TLS',
    open: true,
    answers: { 200: { shape: { name: 'LoginOffer', schema: offerSchema } } },
    handle: ({ request }): LoginOffer => ({
      issuer: settings?.issuer ?? null,
      ...(requiresTls && isExposed(request.raw.socket) && { needsTls: true }),
    }),
  })
}

export function loginRoutes(
  backend: Source,
  audit: AuditLog,
  requiresTls: boolean,
  settings?: LoginSettings,
): Route[] {
  const logins = new Logins(backend, audit, settings)
  return [
    offerRoute(requiresTls, settings),
    route({
      ...common,
      path: '/v1/login/browser',
      summary: 'Start a browser login. Returns the authorization URL and the state to keep',
      body: { name: 'LoginPage', schema: pageSchema },
      answers: { 200: { shape: { name: 'LoginDeparture', schema: departureSchema } }, ...problems },
      async handle({ body }): Promise<Departure> {
        return (await logins.provider()).beginInBrowser(checkBody('login', pageSchema, body).page)
      },
    }),
    route({
      ...common,
      path: '/v1/login/browser/token',
      summary: 'Finish a browser login with its redirect URL',
      body: { name: 'LoginReturn', schema: returnSchema },
      answers: { 200: { shape: newTokenShape }, ...problems },
      async handle({ body, request }) {
        const { url, role, ...kept } = checkBody('login', returnSchema, body)
        const provider = await logins.provider()
        return logins.noting(request, async () =>
          logins.admit(request, await provider.finishInBrowser(url, kept), role),
        )
      },
    }),
    route({
      ...common,
      path: '/v1/login/device',
      summary: 'Start a device login. Returns the verification URL and the user code',
      answers: { 200: { shape: { name: 'DeviceLogin', schema: deviceSchema } }, ...problems },
      handle: async (): Promise<DeviceLogin> => (await logins.provider()).beginAsDevice(),
    }),
    route({
      ...common,
      path: '/v1/login/device/token',
      summary: 'Finish a device login. Returns 202 until the user has confirmed it',
      body: { name: 'DevicePoll', schema: pollSchema },
      answers: {
        200: { shape: newTokenShape },
        202: { shape: { name: 'LoginWaiting', schema: waitingSchema } },
        ...problems,
      },
      async handle({ body, request, reply }): Promise<NewToken | Waiting> {
        const { deviceCode, role, hostAccess } = checkBody('login', pollSchema, body)
        const provider = await logins.provider()
        return logins.noting(request, async () => {
          const said = await provider.finishAsDevice(deviceCode)
          if (typeof said !== 'string') return logins.admit(request, said, role, hostAccess)
          reply.code(202)
          return { waiting: said }
        })
      },
    }),
  ]
}
