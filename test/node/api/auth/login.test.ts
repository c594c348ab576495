/** Who gets which role by a login, and which answers of a provider are believed. */

import { generateKeyPairSync, hash, type KeyObject, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Provider } from '../../../../node/api/auth/login/provider.ts'
import { type Claims, grantFor, loginSchema } from '../../../../node/api/auth/login/rules.ts'
import { check } from '../../../../protocol/base/schema.ts'
import type { AccessRole } from '../../../../protocol/records/access-token.ts'

const logins = suite('logins')
const rules = [
  { group: 'staff', role: 'read' },
  { group: 'checkout', role: 'operate', folders: ['shop'] },
  { group: 'tellers', role: 'submit', folders: ['bank'], hostAccess: true },
  { user: 'root@example.com', role: 'admin' },
]

function settingsAt(issuer: string, more: object = {}) {
  const checked = check(loginSchema, { issuer, clientId: 'starling', rules, ...more })
  if (!checked.ok) throw new Error(checked.issues[0]!.message)
  return checked.value
}

logins('a person gets no role in a folder where no rule gives him that much', () => {
  const email = 'a@example.com'
  const cases: [Claims, AccessRole | undefined, RegExp][] = [
    [{ email, groups: 'staff' }, undefined, /^read everywhere false$/],
    [{ email, groups: ['staff', 'checkout', 'tellers'] }, undefined, /^operate shop false$/],
    [{ email, groups: ['staff', 'checkout', 'tellers'] }, 'submit', /^submit shop,bank false$/],
    [{ email, groups: ['tellers'] }, undefined, /^submit bank true$/],
    [{ email, groups: ['staff', 'checkout'] }, 'read', /^read everywhere false$/],
    [{ email, groups: ['checkout'] }, 'admin', /no rule gives a@example.com the role admin/],
    [{ email, groups: ['root@example.com'] }, undefined, /no rule gives/],
    [{ email }, undefined, /no rule gives/],
    [{ email: 'root@example.com' }, undefined, /^admin everywhere/],
    [{ email: 'root@example.com', email_verified: 'false' }, undefined, /has not verified/],
    [{ groups: ['staff'] }, undefined, /has no email/],
  ]
  const outcome = (claims: Claims, wanted: AccessRole | undefined) => {
    try {
      const { role, folders, hostAccess } = grantFor(
        settingsAt('https://a.example'),
        claims,
        wanted,
      )
      return `${role} ${folders ?? 'everywhere'} ${hostAccess}`
    } catch (error) {
      return (error as Error).message
    }
  }
  for (const [claims, wanted, expected] of cases) assert.match(outcome(claims, wanted), expected)
  const both = { email, groups: ['checkout', 'tellers'] }
  const { folders, hostAccess } = grantFor(settingsAt('https://a.example'), both, undefined, true)
  assert.equal([folders, hostAccess], [['bank'], true])
  assert.throws(() => settingsAt('http://a.example'), /https/)
})

const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })

function idToken(claims: object, key: KeyObject): string {
  const encoded = (part: object) => Buffer.from(JSON.stringify(part)).toString('base64url')
  const signed = `${encoded({ alg: 'ES256' })}.${encoded(claims)}`
  const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' })
  return `${signed}.${signature.toString('base64url')}`
}

logins(
  'only an ID token of the provider, for this client and this login, is believed',
  async () => {
    const { publicKey, privateKey } = newKeys()
    const answers: { [path: string]: object } = {
      '/keys': { keys: [publicKey.export({ format: 'jwk' })] },
    }
    const server = createServer(({ url }, response) => {
      response.writeHead('error' in answers[url!]! ? 400 : 200, {
        'content-type': 'application/json',
      })
      response.end(JSON.stringify(answers[url!]))
    })
    await once(server.listen(0, '127.0.0.1').unref(), 'listening')
    const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    answers['/.well-known/openid-configuration'] = {
      ...{ issuer, jwks_uri: `${issuer}/keys`, id_token_signing_alg_values_supported: ['ES256'] },
      ...{ authorization_endpoint: `${issuer}/login`, token_endpoint: `${issuer}/token` },
    }
    const provider = new Provider(settingsAt(issuer))
    const begun = await provider.beginInBrowser('https://console.example/')
    const now = Math.floor(Date.now() / 1000)
    const claims = {
      iss: issuer,
      aud: 'starling',
      sub: 'a',
      iat: now,
      exp: now + 3600,
      nonce: begun.nonce,
    }
    const finish = (changes: object, key = privateKey, state = begun.state) => {
      const id = idToken({ ...claims, ...changes }, key)
      answers['/token'] = { access_token: 'a', token_type: 'bearer', id_token: id }
      const url = `https://console.example/?code=c&state=${state}`
      return provider.finishInBrowser(url, begun).then(
        ({ sub }) => sub,
        ({ status }) => status,
      )
    }
    assert.is(await finish({}), 'a')
    for (const changes of [{ aud: 'b' }, { iss: 'https://b' }, { nonce: 'b' }, { exp: now - 3600 }])
      assert.is(await finish(changes), 403, JSON.stringify(changes))
    assert.is(await finish({}, privateKey, 'of another login'), 403)
    assert.is(await finish({}, newKeys().privateKey), 403)
    assert.is(await provider.finishAsDevice('d').catch(({ status }) => status), 403)
    answers['/token'] = { error: 'authorization_pending' }
    assert.is(await provider.finishAsDevice('d'), 'authorization_pending')
    server.close().closeAllConnections()
  },
)

logins('an address from Entra ID gives rights only if it is verified', () => {
  const settings = settingsAt('https://login.microsoftonline.com/tenant/v2.0')
  const email = 'root@example.com'
  assert.throws(() => grantFor(settings, { email }), /xms_edov/)
  const { role, user } = grantFor(settings, { email, xms_edov: false, groups: ['staff'] })
  assert.equal([role, user], ['read', undefined])
  assert.is(grantFor(settings, { email, xms_edov: true }).role, 'admin')
})

/** Begins a device login at one agent, and polls at another. Resolves with the fields that the provider got last. */
async function deviceRequests(client: object, methods: string[], needsPkce = false) {
  const asked: { [path: string]: { [field: string]: string } } = {}
  const server = createServer(async (request, response) => {
    const fields = Object.fromEntries(new URLSearchParams(await text(request)))
    asked[request.url!] = { ...fields, basic: atob(request.headers.authorization?.slice(6) ?? '') }
    const send = (status: number, body: object) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    // Google answers with this status, and calls the address `verification_url`.
    if (request.url === '/token') return send(428, { error: 'authorization_pending' })
    if (request.url !== '/device')
      return send(200, {
        issuer,
        token_endpoint: `${issuer}/token`,
        device_authorization_endpoint: `${issuer}/device`,
        token_endpoint_auth_methods_supported: methods,
      })
    if (needsPkce && fields.code_challenge_method !== 'S256')
      return send(400, { error: 'invalid_request' })
    return send(200, { device_code: 'd', user_code: 'u', verification_url: issuer, expires_in: 60 })
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const issuer: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const settings = settingsAt(issuer, client)
  const { deviceCode, url } = await new Provider(settings).beginAsDevice()
  assert.is(url, issuer)
  assert.is(await new Provider(settings).finishAsDevice(deviceCode), 'authorization_pending')
  server.close().closeAllConnections()
  return { begin: asked['/device']!, poll: asked['/token']! }
}

const confidential = { clientId: '12-ab.apps.example', clientSecret: 'G-a_b' }

logins('the client secret is sent in a form that the provider reads', async () => {
  const both = await deviceRequests(confidential, ['client_secret_post', 'client_secret_basic'])
  assert.is(both.poll.basic, '12-ab.apps.example:G-a_b')
  const { poll } = await deviceRequests(confidential, ['client_secret_post'])
  assert.equal([poll.basic, poll.client_secret], ['', 'G-a_b'])
})

logins('the CLI can have a public client of its own', async () => {
  const { poll } = await deviceRequests({ ...confidential, device: { clientId: 'cli' } }, [])
  assert.equal([poll.client_id, poll.basic, poll.client_secret], ['cli', '', undefined])
})

logins('a device login uses PKCE only if the provider requires it', async () => {
  const { begin, poll } = await deviceRequests({}, [], true)
  assert.is(hash('sha256', poll.code_verifier!, 'base64url'), begin.code_challenge)
  assert.is(poll.device_code, 'd')
  assert.is((await deviceRequests({}, [])).poll.code_verifier, undefined)
})

logins.run()
