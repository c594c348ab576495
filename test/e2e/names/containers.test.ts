/** Containers and processes reach each other by the names of their services. In order, on one agent. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { logsOf, submit } from '../../../scripts/testbed/client/allocations.ts'
import * as commands from '../../../scripts/testbed/client/command-line.ts'
import { type AllocationShape, isRunning } from '../../../scripts/testbed/client/shapes.ts'
import { suiteInsideEngine } from '../beds/engine.ts'
import { hasNft, strictFirewall } from '../beds/firewall.ts'

const [names, bed] = await suiteInsideEngine('e2e/names/containers')
const boundMs = 60_000
let cluster: LocalCluster

names.before(async () => {
  // As an engine does for its machine. That of the tests leaves its network as it is.
  writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
  const [program, ...rest] = strictFirewall
  if (hasNft) spawnSync(program!, rest)
  const flags = ['--names', 'auto', '--host-network', 'allow']
  cluster = await LocalCluster.start({ agents: 1, runtime: 'auto', flags })
})

names.after(async () => {
  await cluster?.stop()
})

const image = (): string => bed!.image

/** Looks the name up and asks that address. The `wget` of the image cannot be used (scripts/testbed/image.sh). */
const ask = (
  name: string,
) => `address=$(nslookup ${name} | awk '/^Address/ { last = $2 } END { print last }')
printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc "$address" 80 | tail -n 1`

/** After a pipe, `nc` would close its side at once. The API takes that for a client that has left. */
const askApi = `nc "\${STARLING_API#http://}" 80 -e sh -c '
printf "GET /v1/jobs HTTP/1.0\\r\\nAuthorization: Bearer $STARLING_TOKEN\\r\\n\\r\\n"; head -n 1 >&3' 3>&1`

function said(id: string, network: string, name: string): Promise<string> {
  return outputOf(id, network, ask(name))
}

async function outputOf(id: string, network: string, script: string): Promise<string> {
  const [agent] = cluster.agents
  const docker = { image: image(), args: ['sh', '-c', script], network }
  await submit(agent!, { id, type: 'batch', tasks: [{ name: 'main', docker }] })
  const path = `/v1/jobs/${encodeURIComponent(id)}`
  const isComplete = async () => (await agent!.get<{ state: string }>(path)).state === 'complete'
  await until(isComplete, `${id} is complete`, boundMs)
  const { items } = await agent!.get<{ items: AllocationShape[] }>(`${path}/allocations`)
  return (await logsOf(agent!, items[0]!)).trim()
}

names('a container finds a container by its short name, on each kind of network', async () => {
  const [agent] = cluster.agents
  const docker = { image: image(), args: ['httpd', '-f', '-p', '80', '-h', '/www'] }
  const ports = [{ name: 'http', container: 80 }]
  const checks = [{ type: 'http', port: 'http', interval: '200ms' }]
  const tasks = [{ name: 'main', docker, ports, checks }]
  await submit(agent!, { id: 'shop/web', tasks, services: [{ name: 'web', port: 'http' }] })
  await until(() => isRunning(agent!, 'shop/web', 1), 'web runs', boundMs)
  const isHealthy = async () =>
    (await agent!.get<{ healthy: number }>('/v1/jobs/shop%2Fweb')).healthy === 1
  await until(isHealthy, 'web is healthy', boundMs)
  assert.is(await said('shop/bridged', 'bridge', 'web'), 'hello from a container')
  assert.is(await said('shop/on-host', 'host', 'web'), 'hello from a container')
  assert.is(
    await said('elsewhere', 'bridge', 'web.shop.service.starling'),
    'hello from a container',
  )
})

names('so does a container that somebody runs by hand, on a network of its own', async () => {
  await bed!.docker.createNetwork({ Name: 'own' })
  const script = ask('web.shop.service.starling')
  const output = new PassThrough()
  const settings = { NetworkMode: 'own', Dns: ['10.96.0.10'], AutoRemove: true }
  const options = { Tty: true, HostConfig: settings }
  const ended = bed!.docker.run(image(), ['sh', '-c', script], output, options)
  const [written] = await Promise.all([text(output), ended])
  assert.is(written.trim(), 'hello from a container')
})

names('a container may read from the API of its node', async () => {
  assert.is(await outputOf('asking', 'bridge', askApi), 'HTTP/1.1 200 OK')
})

names(
  'the services of a Compose file find each other, at a port that none of them declares',
  async () => {
    const [agent] = cluster.agents
    const script = ask('my_web').replaceAll('$', () => '$$')
    const services = {
      my_web: {
        image: image(),
        command: 'httpd -f -p 80 -h /www',
        volumes: ['pages:/www'],
        restart: 'always',
      },
      client: {
        image: image(),
        command: ['sh', '-c', script],
        restart: 'no',
        depends_on: ['my_web'],
      },
    }
    const file = JSON.stringify({ name: 'stack', services, volumes: { pages: {} } })
    await commands.said(agent!, 'up -f -', file)
    // The page is in the volume, which has begun with the files of the image.
    await commands.says(agent!, 'logs stack/client', /hello from a container/)
    assert.match(await commands.said(agent!, 'plan -', file), /my-web unchanged/)
    assert.match(await commands.said(agent!, 'down -p stack --volumes'), /volume pages .* deleted/)
  },
)

names(
  'a Compose service that joins the network of another one is reached by the name of that',
  async () => {
    const [agent] = cluster.agents
    const own = { image: image(), restart: 'always', stop_grace_period: '1s' }
    const gate = {
      ...own,
      command: 'httpd -f -p 81 -h /www',
      healthcheck: {
        test: 'nc 127.0.0.1 81 </dev/null',
        interval: '200ms',
        retries: 100,
      },
    }
    const apart = { ...own, command: 'httpd -f -p 80 -h /www', volumes: ['pages:/www'] }
    const fileOf = (services: object): string =>
      JSON.stringify({ name: 'joined', services, volumes: { pages: {} } })
    await commands.said(agent!, 'up -d -f -', fileOf({ gate, web: apart }))
    await commands.said(agent!, 'exec joined/web -- cp /etc/group /www/index.html')
    const web = {
      ...apart,
      // It serves only if the other one listens at its localhost.
      command: ['sh', '-c', `nc 127.0.0.1 81 </dev/null && exec ${apart.command}`],
      network_mode: 'service:gate',
      depends_on: { gate: { condition: 'service_healthy' } },
    }
    const file = fileOf({ gate: { ...gate, expose: [80] }, web })
    assert.match(
      await commands.said(agent!, 'up --timeout 60s --remove-orphans -f -', file),
      /joined\/web stopped/,
    )
    // The page is the one that was written into the volume before the service joined.
    assert.match(await said('joined/client', 'bridge', 'gate'), /^nogroup:/)
    assert.match(await commands.said(agent!, 'plan -', file), /gate unchanged/)
    await commands.said(agent!, 'down -p joined --volumes')
  },
)

names.run()
