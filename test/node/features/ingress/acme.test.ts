/** What the ingress makes of an ACME CA's refusals and renewal information. */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fetchCertificate } from '../../../../node/features/ingress/certificates/authority.ts'
import { failureOf, noteOutcome } from '../../../../node/features/ingress/certificates/failures.ts'
import { RenewalInfo } from '../../../../node/features/ingress/certificates/renewal-info.ts'
import { CoreBehind } from '../../core-behind.ts'

const test = suite('ACME')
const hourMs = 3_600_000
let refused = ''
const server = createServer(({ url = '' }, response) => {
  const body = url === refused ? undefined : answers[url]
  response.writeHead(body ? 200 : 503, {
    'replay-nonce': 'n',
    'retry-after': '7200',
    location: base + url,
  })
  response.end(JSON.stringify(body ?? { detail: `no ${url} today` }))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
test.after(() => server.close().closeAllConnections())
const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const identifier = { type: 'dns', value: 'a.test' }
const challenges = [{ type: 'http-01', url: `${base}/challenge`, token: 't' }]
const answers: { [path: string]: object } = {
  '/': {
    newNonce: base,
    newAccount: `${base}/account`,
    newOrder: `${base}/order`,
    renewalInfo: `${base}/ari`,
  },
  '/account': {},
  '/order': {
    status: 'ready',
    identifiers: [identifier],
    authorizations: [`${base}/proof`],
    finalize: `${base}/csr`,
  },
}

test('a refusal at any step keeps its reason and its Retry-After', async () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const account = {
    key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
    async keep() {},
  }
  const agent = new CoreBehind()
  for (refused of ['/', '/account', '/order', '/challenge', '/csr']) {
    answers['/proof'] = { status: refused === '/csr' ? 'valid' : 'pending', identifier, challenges }
    const now = Math.floor(agent.view().time())
    const error = await fetchCertificate(base, 'a.test', account).catch((error) => error)
    await agent.request(noteOutcome(agent.view(), 'a.test', error))
    const { reason, dueAt } = failureOf(agent.view(), 'a.test')!
    assert.match(reason, `status 503: no ${refused} today`)
    assert.is(dueAt, now + 2 * hourMs)
  }
})

test('the retry state follows what an older agent or an admin does to the summary', async () => {
  const agent = new CoreBehind()
  const fail = () => agent.request(noteOutcome(agent.view(), 'a.test', new Error('refused')))
  const set = (value: string | null) =>
    agent.request({ type: 'set-variables', changes: { 'acme.a.test': value }, copies: 1 })
  await fail()
  await set('2 failed: busy (retry-after=2100-01-01T00:00:00.000Z)')
  assert.is(failureOf(agent.view(), 'a.test')!.dueAt, Date.UTC(2100, 0))
  await fail()
  assert.is(agent.view().variable('acme.a.test')!.value, '3 failed: refused')
  await set(null)
  assert.is(failureOf(agent.view(), 'a.test'), undefined)
  assert.ok((await agent.request(noteOutcome(agent.view(), 'a.test', undefined))).ok)
  assert.equal(agent.view().variables(), [])
})

test('a certificate is due when the CA moves its window into the past', async () => {
  const request =
    'req -x509 -newkey ed25519 -nodes -keyout /dev/null -subj /CN=a -set_serial 0x87654321'
  const keyId = ['-addext', 'authorityKeyIdentifier=DER:30058003010203']
  const leaf = new X509Certificate(
    execFileSync('openssl', [...request.split(' '), ...keyId], { stdio: 'pipe' }),
  )
  const at = (hours: number): number => leaf.validFromDate.getTime() + hours * hourMs
  const info = new RenewalInfo(base)
  const isDueAt = async (hours: number, start: number, end: number): Promise<boolean> => {
    answers['/ari/AQID.AIdlQyE'] = {
      suggestedWindow: { start: new Date(at(start)), end: new Date(at(end)) },
    }
    await info.refresh([leaf], at(hours))
    return info.isDue(leaf, at(hours))
  }
  assert.not.ok(await isDueAt(0, -2, -1), 'a new certificate is kept')
  assert.not.ok(await isDueAt(3, 400, 450))
  assert.not.ok(await isDueAt(4, 1, 2), 'the CA is not asked before its Retry-After')
  assert.not.ok(await isDueAt(5, 2, 1), 'the window is invalid')
  assert.ok(await isDueAt(7, 1, 2))
})

test.run()
