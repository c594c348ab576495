/** The life of an ingress beside its agent, and certificates from pebble, which is an authority of ACME for tests. */

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import type { ShownRoute } from '../../../node/features/ingress/routes.ts'
import { workersOf } from '../../../node/features/ingress/worker/find.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { freePorts, isFree } from '../../cluster/ports.ts'
import { said } from '../../testbed/client/command-line.ts'
import { isProcess } from '../../testbed/client/shapes.ts'
import { ask } from '../../testbed/ingress/clients.ts'
import { certificateFor } from '../../testbed/ingress/instances.ts'
import { beside, holds, patienceMs, step, web, write } from './bed.ts'

function childrenOf(agent: LocalAgent): string[] {
  const living = workersOf(agent.data).filter(isProcess)
  return living.map((pid) => spawnSync('pgrep', ['-P', `${pid}`], { encoding: 'utf8' }).stdout)
}

function hasNoted({ data }: LocalAgent, wanted: string): boolean {
  const file = join(data, 'ingress.log')
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []
  return lines
    .map((line) => JSON.parse(line))
    .some(({ host, status }) => host === wanted && status === 200)
}

function serves(port: number, host: string, version: string, ca?: string): Promise<number> {
  const isSo = async () => (await ask(port, host, ca === undefined ? {} : { ca })).text === version
  return until(holds(isSo), `${host} answers with ${version}`, patienceMs)
}

export async function tryLife(proxy: string): Promise<void> {
  const [http, https, port] = (await freePorts(3)) as [number, number, number]
  const flags = [
    ...['--ingress', `127.0.0.1:${http}`, '--ingress-tls', `127.0.0.1:${https}`],
    ...['--ingress-ports', `${port}-${port}`, '--ingress-proxy', proxy],
    ...['--ingress-certificate', 'usual', '--ports', '11000-11999'],
  ]
  const cluster = await LocalCluster.start({ agents: 1, flags })
  const agent = cluster.agents[0]!
  const routes = [
    { host: 'a.test' },
    { host: 'b.test', tls: { secret: 'b' } },
    { host: 'c.test', tls: {} },
    { port },
  ]
  await step(`${proxy}: a job is reached by its host and at its port`, async () => {
    await write(agent, 'POST', '/v1/jobs', web('one', routes))
    await serves(http, 'a.test', 'one')
    const socket = connect(port, '127.0.0.1')
    socket.write('GET / HTTP/1.0\r\n\r\n')
    assert.match(await text(socket), /one$/)
  })
  await step(`${proxy}: certificates come from secrets, and change with them`, async () => {
    for (const [secret, host] of [
      ['b', 'b.test'],
      ['usual', 'c.test'],
      ['b', 'b.test'],
    ] as const) {
      const ca = certificateFor(host)
      await said(agent, `secret set ${secret}`, ca)
      await serves(https, host, 'one', ca)
    }
  })
  await step(`${proxy}: requests are in the log`, () =>
    until(() => hasNoted(agent, 'b.test'), 'it is there', patienceMs),
  )
  await step(`${proxy}: processes that are killed come back`, async () => {
    const killed = workersOf(agent.data)
    for (const pid of killed) process.kill(pid, 'SIGKILL')
    await until(
      () => !workersOf(agent.data).some((pid) => killed.includes(pid)),
      'others are started',
      patienceMs,
    )
    await serves(http, 'a.test', 'one')
  })
  await step(
    `${proxy}: requests are served while the agent is dead or stopped, and the next one takes over`,
    () => outlive(agent, http, routes),
  )
  await step(`${proxy}: an agent that stops leaves nothing`, async () => {
    const pids = workersOf(agent.data)
    await agent.terminate()
    assert.equal([pids.filter(isProcess), await isFree(http), await isFree(port)], [[], true, true])
  })
  await cluster.stop()
}

async function outlive(agent: LocalAgent, http: number, routes: readonly object[]): Promise<void> {
  await agent.kill()
  await takeOver(agent, http, ['--on-stop', 'keep'])
  await agent.terminate()
  assert.is(agent.child!.exitCode, 0)
  await takeOver(agent, http, [])
  const before = childrenOf(agent)
  await write(agent, 'PUT', '/v1/jobs/web', web('two', routes))
  await serves(http, 'a.test', 'two')
  assert.equal(childrenOf(agent), before, 'a roll-out has started another HAProxy')
}

async function takeOver(agent: LocalAgent, http: number, flags: readonly string[]): Promise<void> {
  const earlier = workersOf(agent.data)
  assert.is((await ask(http, 'a.test')).text, 'one')
  agent.start(flags)
  const hasTakenOver = async () => {
    assert.is((await ask(http, 'a.test')).text, 'one')
    return !earlier.some(isProcess)
  }
  await until(hasTakenOver, 'the earlier processes have ended', patienceMs)
}

/** pebble looks for its proofs at the second agent, whichever has made the order. Its certificates last for 45 s. */
export async function tryAcme(proxy: string): Promise<void> {
  const [authority, admin, dns, dnsAdmin, ...ports] = await freePorts(8)
  const cluster = new LocalCluster({ agents: 0 })
  const [pem, config] = ['pebble.pem', 'pebble.json'].map((name) =>
    join(cluster.directory, name),
  ) as [string, string]
  writeFileSync(pem, certificateFor('localhost'))
  const pebble = {
    ...{ listenAddress: `127.0.0.1:${authority}`, managementListenAddress: `127.0.0.1:${admin}` },
    ...{ certificate: pem, privateKey: pem, httpPort: ports[2], certificateValidityPeriod: 45 },
  }
  writeFileSync(config, JSON.stringify({ pebble }))
  const resolver = [
    ...['pebble-challtestsrv', '-defaultIPv6=', '-http01=', '-https01=', '-tlsalpn01='],
    ...['-dns01', `127.0.0.1:${dns}`, '-management', `127.0.0.1:${dnsAdmin}`],
  ]
  const flagsAt = (i: number) => [
    ...['--ingress', `127.0.0.1:${ports[i]}`, '--ingress-tls', `127.0.0.1:${ports[i + 1]}`],
    ...['--ingress-processes', '1', '--ingress-proxy', proxy],
    ...['--ingress-acme', `https://localhost:${authority}/dir`],
  ]
  const work = async () => {
    for (const i of [0, 2]) await cluster.add(flagsAt(i), { NODE_EXTRA_CA_CERTS: pem })
    await cluster.whole()
    const root = (await ask(admin!, 'localhost/roots/0', { ca: readFileSync(pem, 'utf8') })).text
    const body = '{"host":"lost.test","addresses":["127.0.0.9"]}'
    await ask(dnsAdmin!, 'localhost/add-a', { method: 'POST', body })
    await orderCertificates(proxy, cluster.agents[0]!, [ports[1]!, ports[3]!], root)
  }
  await step(`${proxy}: pebble runs`, () =>
    beside(resolver, {}, () =>
      beside(
        ['pebble', '-config', config, '-dnsserver', `127.0.0.1:${dns}`],
        { PEBBLE_VA_NOSLEEP: '1' },
        work,
      ),
    ),
  )
  await cluster.stop()
}

async function orderCertificates(
  proxy: string,
  agent: LocalAgent,
  ports: readonly number[],
  root: string,
): Promise<void> {
  const routeOf = async (host: string) =>
    (await agent.get<{ items: ShownRoute[] }>('/v1/routes')).items.find(
      ({ place }) => place === host,
    )!
  await write(
    agent,
    'POST',
    '/v1/jobs',
    web(
      'one',
      ['lost.test', 'shop.test'].map((host) => ({ host, tls: { acme: true } })),
    ),
  )
  await step(`${proxy}: both ingresses show the certificate of the authority`, async () => {
    for (const port of ports) await serves(port, 'shop.test', 'one', root)
  })
  await step(`${proxy}: an order that fails says why, and is not repeated at once`, async () => {
    assert.match((await routeOf('lost.test')).problems.join(), /order failed.*port 80 of the host/)
    assert.match(
      (await agent.get<{ value: string }>('/v1/variables/acme.lost.test')).value,
      /^1 failed/,
    )
  })
  await step(`${proxy}: the certificate is renewed`, async () => {
    const first = (await routeOf('shop.test')).certifiedUntil!
    await until(() => Date.now() > first, 'the first one has expired', patienceMs, 500)
    for (const port of ports) await serves(port, 'shop.test', 'one', root)
  })
}
