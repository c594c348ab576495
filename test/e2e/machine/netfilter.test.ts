/** Firewall rules and connection tracking in the real kernel. Everything happens in new network namespaces. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { run } from '../../../node/base/run.ts'
import { EngineNetwork } from '../../../node/features/conditions/engine-network.ts'
import {
  connectionsIn,
  trackedConnections,
} from '../../../node/features/discovery/kernel-connections.ts'
import { usualRange } from '../../../protocol/discovery/address-range.ts'
import { requiredInCi } from '../../../scripts/testbed/required-in-ci.ts'
import { whyNoNamespace } from '../../../scripts/testbed/shell-scripts.ts'
import { skipIf } from '../../skip.ts'

const missing = ['nft', 'iptables', 'conntrack', 'busybox', 'curl'].find(
  (name) => spawnSync(name, ['--help']).error,
)
const obstacle = requiredInCi(whyNoNamespace() ?? (missing && `${missing} is not installed`))
// Other test files share the caller's namespace, and these rules would disturb them.
if (obstacle === undefined && !process.argv.includes('--inside')) {
  const command = [process.execPath, ...process.execArgv, import.meta.filename, '--inside']
  process.exit(spawnSync('scripts/testbed/sealed.sh', command, { stdio: 'inherit' }).status ?? 1)
}

const tests = suite('netfilter')
const test = skipIf(obstacle, tests)
const sh = (script: string): Promise<string> => run(['sh', '-ec', script])

const hosts: ChildProcess[] = []
tests.after(() => {
  for (const host of hosts) host.stdin!.end()
})

/** Adds a host with the address NETWORK.2 behind a link, and returns a shell on it. It ends with this process. */
async function addHost(
  link: string,
  network: string,
): Promise<(script: string) => Promise<string>> {
  const serve = 'busybox httpd -f -h scripts/examples & echo; read _; kill $!'
  const host = spawn('unshare', ['--net', 'sh', '-c', serve])
  hosts.push(host)
  await once(host.stdout, 'data')
  const inside = (script: string) =>
    run(['nsenter', '-t', `${host.pid}`, '-n', 'sh', '-ec', script])
  await sh(
    `ip link add ${link} up type veth peer eth0 netns ${host.pid}; ip addr add ${network}.1/24 dev ${link}`,
  )
  await inside(
    `ip link set eth0 up; ip addr add ${network}.2/24 dev eth0; ip route add 10.66.0.0/16 via ${network}.1`,
  )
  return inside
}

test('connections are found on a kernel without /proc/net/nf_conntrack', async () => {
  await sh(
    'ip addr add 10.96.1.2/32 dev lo; iptables -t nat -A OUTPUT -d 10.96.1.2 -j DNAT --to 127.0.0.7',
  )
  const server = createServer().listen(80, '127.0.0.7')
  await once(server, 'listening')
  const client = connect(80, '10.96.1.2')
  try {
    await once(client, 'connect')
    assert.equal(connectionsIn(await trackedConnections('/proc/net/absent'), usualRange), [
      {
        host: '127.0.0.7',
        port: 80,
        name: `( dst 10.96.1.2:80 and sport = :${client.localPort} )`,
      },
    ])
  } finally {
    client.destroy()
    server.close()
  }
})

test("the manual's rule closes a port that nftables publishes, and a dropping firewall is reported", async () => {
  await addHost('docker0', '10.66.2')
  const node = await addHost('nodes', '10.66.0')
  const outsider = await addHost('outside', '10.66.1')
  await sh(`echo 1 >/proc/sys/net/ipv4/ip_forward
    nft add table ip docker-bridges
    nft add chain ip docker-bridges published '{ type nat hook prerouting priority dstnat; }'
    nft add rule ip docker-bridges published tcp dport 20000 dnat to 10.66.2.2:80`)
  const get = "curl -sf --noproxy '*' http://10.66.0.1:20000/hello.yaml"
  assert.match(await outsider(`${get} --retry 20 --retry-delay 1 --retry-connrefused`), 'tasks:')
  const [rules] = /^\*\w+\n.*?^COMMIT\n/ms.exec(
    readFileSync('docs/operations/firewalls.md', 'utf8'),
  )!
  await run(['iptables-restore', '--noflush'], rules)
  assert.match(await node(get), 'tasks:')
  assert.is(await outsider(`${get} --connect-timeout 1 || echo $?`), '28\n')

  const codes = async () =>
    (await new EngineNetwork().conditions({ name: 'docker0', hasRules: true })).map(
      ({ code }) => code,
    )
  assert.equal(await codes(), [])
  await sh('iptables -P FORWARD DROP')
  assert.equal(await codes(), ['forwarding-blocked'])
  await sh('iptables -A FORWARD -i docker0 -j ACCEPT')
  assert.equal(await codes(), [])
})

tests.run()
