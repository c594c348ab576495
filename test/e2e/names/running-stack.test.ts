/** The CLI with a Compose stack that runs: services that share a network, and volumes with a driver. */
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../../scripts/cluster/cluster.ts'
import { said, starling } from '../../../scripts/testbed/client/command-line.ts'
import { suiteInsideEngine } from '../beds/engine.ts'

const [test, bed] = await suiteInsideEngine('e2e/names/running-stack')
let cluster: LocalCluster

const inMemory = (size: string): object => ({
  driver_opts: { type: 'tmpfs', device: 'tmpfs', o: `size=${size}` },
})
const joined = { network_mode: 'service:gate', depends_on: ['gate'] }

function fileOf(ofWeb: object = joined, cache: object = inMemory('3m'), data: object = {}): string {
  const own = {
    image: bed!.image,
    command: 'sleep 600',
    restart: 'always',
    stop_grace_period: '1s',
  }
  const services = {
    gate: { ...own, environment: { WHO: 'gate' }, volumes: ['cache:/cache', 'data:/data'] },
    web: { ...own, environment: { WHO: 'web' }, ...ofWeb },
  }
  return JSON.stringify({ name: 'shop', services, volumes: { cache, data } })
}

async function refusalOf(words: string, file?: string): Promise<string> {
  const { code, err } = await starling(cluster.agents[0]!, words, file)
  assert.is(code, 1)
  return err
}

test.before(async () => {
  const flags = ['--volume-drivers', 'local:tmpfs']
  cluster = await LocalCluster.start({ agents: 1, runtime: 'auto', flags })
  await said(cluster.agents[0]!, 'up -f -', fileOf())
})

test.after(async () => {
  await cluster?.stop()
})

test('exec and cp use the service that was named, although another one waits for it', async () => {
  const [agent] = cluster.agents
  assert.match(await said(agent!, 'exec shop/gate -- env'), 'WHO=gate')
  assert.match(await said(agent!, 'exec shop/gate --task web -- env'), 'WHO=web')
  await said(agent!, 'exec shop/gate --task gate -- touch /only-in-gate')
  assert.match(await said(agent!, 'cp shop/gate:/only-in-gate -'), 'only-in-gate')
})

test('the name of a service that has joined a network leads to its job', async () => {
  for (const words of ['logs shop/web', 'exec shop/web -- env'])
    assert.match(await refusalOf(words), 'web is a task of shop/gate')
})

test('a service does not get its own job while it still runs in the job that it leaves', async () => {
  assert.match(await refusalOf('up web --dry-run -f -', fileOf({})), '`starling up web gate`')
  assert.match(
    await said(cluster.agents[0]!, 'up --dry-run -f -', fileOf({})),
    'shop/web would be created',
  )
})

test('other options of a volume are refused before its service stops', async () => {
  for (const cache of [inMemory('4m'), {}])
    assert.match(await refusalOf('up --dry-run -f -', fileOf(joined, cache)), 'volume shop_cache')
  const renamed = fileOf(joined, { ...inMemory('4m'), name: 'shop_larger' })
  assert.match(await said(cluster.agents[0]!, 'up --dry-run -f -', renamed), 'shop_larger')
})

test('the steps that move data into a volume with a driver create that volume first', async () => {
  const file = fileOf(joined, inMemory('3m'), inMemory('3m'))
  assert.match(await refusalOf('up -f -', file), /docker volume create .*shop_data.*\n.*docker run/)
})

test.run()
