/** An agent with an ingress. `scripts/trial.ts ingress` has roll-outs under load, HAProxy and ACME. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { workersOf } from '../../../node/features/ingress/worker/find.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { freePorts, isFree } from '../../../scripts/cluster/ports.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import { ask } from '../../../scripts/testbed/ingress/clients.ts'
import { certificateFor } from '../../../scripts/testbed/ingress/instances.ts'
import { holds, patienceMs, web, write } from '../../../scripts/trials/ingress/bed.ts'
import { needsLinux, skipIf } from '../../skip.ts'

const ingress = skipIf(needsLinux, suite('e2e/ingress'))
const [http, https] = (await freePorts(2)) as [number, number]
let cluster: LocalCluster
const agent = () => cluster.agents[0]!

ingress.before(async () => {
  const flags = [
    '--ingress',
    `127.0.0.1:${http}`,
    '--ingress-tls',
    `127.0.0.1:${https}`,
    '--ingress-processes',
    '1',
  ]
  cluster = await LocalCluster.start({ agents: 1, flags })
})

ingress.after(() => cluster?.stop())

function serves(port: number, host: string, how = {}): Promise<number> {
  return until(
    holds(async () => (await ask(port, host, how)).text === 'one'),
    `${host} answers`,
    patienceMs,
  )
}

function ingressFor(host: string, annotations = {}) {
  const paths = [
    {
      path: '/',
      pathType: 'Prefix',
      backend: { service: { name: 'web', port: { name: 'http' } } },
    },
  ]
  const spec = { rules: [{ host, http: { paths } }], tls: [{ hosts: [host], secretName: 'key' }] }
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', annotations },
    spec,
  }
}

const ingressesOf = (namespace: string) =>
  `/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses`

ingress('the route of a job is served by a process that is not root', async () => {
  await write(agent(), 'POST', '/v1/jobs', web('one', [{ host: 'shop.test' }], { id: 'shop/web' }))
  await serves(http, 'shop.test')
  const [pid] = workersOf(agent().data)
  assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /^Uid:\s+[1-9]/m)
})

ingress('an Ingress says while its Secret is missing', async () => {
  await write(agent(), 'POST', ingressesOf('shop'), ingressFor('safe.test'))
  const routes = await said(agent(), 'routes')
  assert.match(routes, /shop.test +\/ +shop\/web +1 +100% +- +job shop\/web/)
  assert.match(routes, /ingress shop\/web, spec.rules.*: the secret shop\/key.secret is not set/)
})

const ca = certificateFor('safe.test')

skipIf(ca === '' && 'there is no openssl', ingress)(
  'an Ingress is served with the certificate of its Secret',
  async () => {
    const [key, certificate] = ca.split(/(?=-----BEGIN CERT)/)
    const stringData = { 'tls.crt': certificate, 'tls.key': key }
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'key' },
      type: 'kubernetes.io/tls',
    }
    await write(agent(), 'POST', '/api/v1/namespaces/shop/secrets', { ...secret, stringData })
    await serves(https, 'safe.test', { ca })
    const renew = (fields: object) =>
      write(agent(), 'PUT', '/api/v1/namespaces/shop/secrets/key', {
        ...secret,
        stringData: { ...stringData, ...fields },
      })
    const [otherKey, other] = certificateFor('other.test').split(/(?=-----BEGIN CERT)/)
    await renew({ 'tls.crt': other })
    await says(agent(), 'routes', /must have the key of one of its certificates/)
    await serves(https, 'safe.test', { ca })
    await renew({ 'tls.crt': `${certificate}${other}`, 'tls.key': otherKey })
    await says(agent(), 'routes', /the certificate does not match the host/)
    await says(agent(), 'doctor', /safe.test: the certificate does not match the host/)
    await renew({})
    // This object comes first among those of the host.
    const second = ingressFor('safe.test')
    second.metadata.name = 'api'
    second.spec.tls[0]!.secretName = 'second'
    second.spec.rules[0]!.http.paths[0]!.path = '/api'
    second.spec.rules.push(...ingressFor('second.test').spec.rules)
    await write(agent(), 'POST', ingressesOf('shop'), second)
    await serves(http, 'second.test')
    await serves(https, 'safe.test', { ca })
    await says(agent(), 'routes', /the secret shop\/second.secret is not set/)
  },
)

ingress(
  'an Ingress is refused for the host of another folder, and for a restriction that would not hold',
  async () => {
    const guarded = ingressFor('own.test', { 'nginx.ingress.kubernetes.io/auth-type': 'basic' })
    const cases = [
      [ingressFor('shop.test'), /another folder/],
      [ingressFor('safe.test'), /another folder/],
      [guarded, /restrict access/],
    ] as const
    for (const [object, why] of cases) {
      const answer = await agent().request('POST', ingressesOf('default'), object)
      assert.match(await answer.text(), why)
      assert.is(answer.status, 422)
    }
  },
)

ingress('the routes are there for another proxy, too', async () => {
  assert.match(
    await (await agent().request('GET', '/v1/routes/config?proxy=nginx')).text(),
    /server_name shop.test;/,
  )
})

ingress('a job that sleeps is woken by a request, which waits for it', async () => {
  const autoscale = { min: 0, max: 1, cooldown: '1s' }
  const services = [{ name: 'sleepy', port: 'http', routes: [{ host: 'sleepy.test' }] }]
  await write(
    agent(),
    'POST',
    '/v1/jobs',
    web('one', [], { id: 'sleepy', count: 0, autoscale, services }),
  )
  let status = 404
  const isRouted = async () => {
    status = (await ask(http, 'sleepy.test')).status
    return status !== 404
  }
  await until(isRouted, 'it has a route', patienceMs)
  assert.is(status, 200)
  await says(agent(), 'autoscale sleepy', /current count: 0.*the job is idle/s)
  await said(agent(), 'autoscale sleepy --min 1 --max 2 --requests 100')
  await says(agent(), 'status sleepy', /scales from 1 to 2; current count: 1/)
})

ingress('a process that hangs is replaced', async () => {
  const [frozen] = workersOf(agent().data)
  process.kill(frozen!, 'SIGSTOP')
  await until(() => /it hung/.test(agent().log()), 'it is killed', patienceMs)
  await serves(http, 'shop.test')
  assert.not(workersOf(agent().data).includes(frozen!))
})

ingress('an agent that stops has noted the requests, and frees its ports', async () => {
  await agent().terminate()
  assert.match(
    readFileSync(join(agent().data, 'ingress.log'), 'utf8'),
    /"host":"shop.test","path":"\/","status":200/,
  )
  assert.ok(await isFree(http))
})

ingress.run()
