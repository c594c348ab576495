/** A node that has joined and not caught up finds services through the DHT. In order, on one cluster. */

import { Resolver } from 'node:dns/promises'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Service } from '../../../node/api/services.ts'
import { root } from '../../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster } from '../../../scripts/cluster/cluster.ts'
import { untilSucceeds } from '../../../scripts/cluster/wait.ts'
import { says } from '../../../scripts/testbed/client/command-line.ts'
import { runningOf } from '../../../scripts/testbed/client/shapes.ts'
import { enterSealedNetwork, isSealed } from '../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../skip.ts'
import { web } from './web.ts'

enterSealedNetwork()
const missing = isSealed() ? undefined : 'this machine cannot make network namespaces'
const test = skipIf(missing, suite('e2e/names/joining'))
const ingress = '127.0.0.1:8080'
let cluster: LocalCluster
let holder: LocalAgent
let joiner: LocalAgent
let address: string

const file = (name: string): string => join(cluster.directory, name)
const service = (at: LocalAgent): Promise<Service> => at.get('/v1/services/web')
const ingressStatus = async (): Promise<number> => (await fetch(`http://${ingress}`)).status

/** The agent may refuse requests while it starts. */
function until(holds: () => Promise<boolean> | boolean, what: string): Promise<void> {
  return untilSucceeds(async () => assert.ok(await holds()), what, 120_000)
}

/** Resolves with the address, or with the code of the error. */
async function dns(name: string): Promise<string> {
  const resolver = new Resolver({ timeout: 5000, tries: 1 })
  resolver.setServers(['10.96.0.10'])
  return await resolver.resolve4(name).then(String, (error) => error.code)
}

function resolves(name: string, wanted: string): Promise<unknown> {
  return until(async () => (await dns(name)) === wanted, `${name} gives ${wanted}`)
}

test.after(() => cluster?.stop())

test('without the DHT the service is unknown, and nobody is told that it does not exist', async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  holder = cluster.agents[0]!
  await holder.request('POST', '/v1/jobs', web(1, 'n1'))
  await until(
    async () => (await runningOf(holder, 'web')).some(({ healthy }) => healthy),
    'it runs',
  )
  address = (await service(holder)).address!
  const faults = new URL('./held-back.ts', import.meta.url).pathname
  const script = `#!/bin/sh\nexec '${process.execPath}' --no-warnings --import '${faults}' '${root}/node/main.ts' "$@"`
  writeFileSync(file('starling'), script, { mode: 0o755 })
  for (const fault of ['no-sync', 'no-dht']) writeFileSync(file(fault), '')
  const flags = ['--service-discovery', 'auto', '--ingress', ingress]
  joiner = await cluster.add(flags, { FAULTS: cluster.directory }, file('starling'))
  await cluster.whole()
  await resolves('web.service.starling', 'ESERVFAIL')
  await until(async () => (await ingressStatus()) === 503, 'the ingress says so')
  for (const path of ['/v1/services', '/v1/services/web'])
    assert.is((await joiner.request('GET', path)).status, 503)
})

test('with the DHT its name and its virtual IP work, though the node has no job', async () => {
  rmSync(file('no-dht'))
  for (const name of ['web.service.starling', 'web', 'web.default.svc'])
    await resolves(name, address)
  await until(
    async () => (await (await fetch(`http://${address}`)).text()) === 'n1\n',
    'it answers',
  )
  await until(async () => (await service(joiner)).source === 'dht', 'the API has it')
  await says(joiner, 'services web.service.starling', /from a holder that it found in the DHT/)
  assert.is((await joiner.get<{ jobs: number }>('/v1/cluster')).jobs, 0)
  await until(() => existsSync(join(joiner.data, 'service-answers.json')), 'it is stored')
})

test('a network policy takes it out of the proxy, whose firewall would lack the rules', async () => {
  const answer = await holder.request('POST', '/v1/jobs?w=1&upsert=true', {
    ...web(0, 'n1', 'closed'),
    network: { ingress: [] },
  })
  assert.ok(answer.ok, await answer.text())
  await resolves('web.service.starling', 'ESERVFAIL')
  await until(
    () =>
      fetch(`http://${address}`, { headers: { connection: 'close' } }).then(
        () => false,
        () => true,
      ),
    'it is closed',
  )
})

test('once it has caught up, the replica answers', async () => {
  rmSync(file('no-sync'))
  await resolves('none.service.starling', 'ENOTFOUND')
  await resolves('web.service.starling', address)
  const { source, completeness } = await service(joiner)
  assert.equal([source, completeness], ['replica', 'complete'])
  await until(async () => (await ingressStatus()) === 404, 'the ingress has all routes')
  await until(() => !existsSync(join(joiner.data, 'service-answers.json')), 'nothing is stored')
})

test.run()
