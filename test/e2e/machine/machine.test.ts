/**
 * What happens to a machine reaches its tasks and its operator. In order, on one cluster: n1 has the ingress, n2
 * listens on all addresses and has a Docker engine, and n3 is behind a 1:1 NAT without hairpinning.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Node } from '../../../node/api/nodes.ts'
import type { Report } from '../../../node/features/doctor/rules/facts.ts'
import { usualRange } from '../../../protocol/discovery/address-range.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import { whyNoEngine } from '../../../scripts/testbed/docker-engine.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { skipIf } from '../../skip.ts'
import { hasNft } from '../beds/firewall.ts'
import { boundMs, container, MachineBed, service, shell } from './bed.ts'

let bed: MachineBed

const lacksProgram =
  !hasNft || ['busybox', 'iptables'].some((name) => spawnSync(name, ['--help']).error)
const reason =
  whyNoNetBed() ??
  whyNoEngine() ??
  (lacksProgram ? 'it needs nft, iptables and busybox' : undefined)
const machine = skipIf(reason, suite('e2e/machine'))

machine.after(async () => await bed?.stop())

const checks = [{ type: 'http', port: 'http', interval: '500ms', failures: 1 }]
const httpd = (text: string, at: string) =>
  shell(`echo "${text}" >index.html; exec busybox httpd -f -p ${at}`)
const inContainer = 'echo up >/index.html; exec httpd -f -p 80 -h /'
const restartsOf = async (job: string) => (await bed.instanceOf(job))?.tasks[0]?.restarts
const nodeOf = (name: string) => bed.agent(1).get<Node>(`/v1/nodes/${name}`)

machine('the agents meet', async () => {
  bed = new MachineBed()
  await bed.sh(
    3,
    `nft add table ip nat
    nft 'add chain ip nat in { type nat hook prerouting priority -100; }'
    nft add rule ip nat in ip daddr 10.66.0.103 dnat to 10.66.0.3`,
  )
  for (const host of [1, 2]) await bed.sh(host, 'ip route add 10.66.0.103 via 10.66.0.3')
  const everywhere = ['--listen', '0.0.0.0:4601']
  await bed.cluster.add(['--ingress', '0.0.0.0:8080', '--ingress-processes', '1'])
  await bed.cluster.add([...everywhere, '--runtime', 'auto'], {
    DOCKER_HOST: `unix://${bed.engine.socketPath}`,
  })
  await bed.cluster.add([...everywhere, '--advertise', '10.66.0.103'])
  await bed.cluster.whole()
})

machine('behind a NAT a task binds the local address, and is reached from all nodes', async () => {
  const task = { ...httpd('$HOST $STARLING_ADVERTISED', '$HOST:$PORT_HTTP'), checks }
  await bed.submit(service('behind', 'n3', task, { nodePort: 30_003 }))
  const expected = '10.66.0.3 10.66.0.103'
  for (const host of [1, 3]) await bed.answers(host, await bed.urlOf('behind'), expected)
  await bed.answers(1, 'http://10.66.0.103:30003', expected)
  const { address, bindAddress } = await nodeOf('n3')
  assert.equal([address, bindAddress], ['10.66.0.103', '10.66.0.3'])
})

/** Stops the names process, as a lack of CPU would, and prints how many of 900 clients get a connection meanwhile. */
const crowd = `const [pid, host] = process.argv.slice(2)
process.kill(Number(pid), 'SIGSTOP')
let connected = 0
const end = () => {
  process.kill(Number(pid), 'SIGCONT')
  process.stdout.write(String(connected), () => process.exit())
}
setTimeout(end, 30000)
for (let i = 0; i < 900; i++) require('node:net').connect(80, host, () => ++connected === 900 && end())`

machine('clients of a service address queue up while the proxy gets no CPU', async () => {
  const listed = await bed.sh(3, 'ss -Hltnp sport = :30003')
  const [, pid] = /pid=(\d+)/.exec(listed)!
  const file = join(bed.cluster.directory, 'crowd.cjs')
  writeFileSync(file, crowd)
  assert.is(await bed.sh(3, `${process.execPath} ${file} ${pid} ${usualRange.api}`), '900')
})

machine('the proxy outlives a time without file descriptors', async () => {
  const pidOf = async () => /pid=(\d+)/.exec(await bed.sh(3, 'ss -Hltnp sport = :30003'))?.[1]
  const pid = await pidOf()
  // It checks its route every 2 s, and nothing tells of a check that has failed.
  await bed.sh(
    3,
    `prlimit --pid ${pid} --nofile=3: && sleep 3; prlimit --pid ${pid} --nofile=1024:`,
  )
  await bed.answers(3, await bed.urlOf('behind'), '10.66.0.3 10.66.0.103')
  assert.is(await pidOf(), pid)
})

/** Ends at SIGTERM. It answers `/held` once the file is there, and never closes an idle connection. */
const slowServer = (file: string) => `const { existsSync } = require('node:fs')
const server = require('node:http').createServer((request, answer) => {
  const look = () => (request.url !== '/held' || existsSync('${file}') ? answer.end('done') : setTimeout(look, 50))
  process.stdout.write('asked ' + request.url + '\\n')
  look()
})
server.keepAliveTimeout = 0
server.listen(process.env.PORT_HTTP)`

for (const way of ['ingress', 'address'])
  machine(`a stop waits for a request through the ${way} on another node`, async () => {
    const file = join(bed.cluster.directory, way)
    const command = [process.execPath, '-e', slowServer(file)]
    const task = {
      process: { command },
      resources: { cpu: 20, memory: 128 },
      checks,
      stopGrace: '10m',
      stopDelay: '0s',
    }
    await bed.submit(
      service(way, 'n2', task, way === 'ingress' ? { routes: [{ host: 'localhost' }] } : {}),
    )
    const url = way === 'ingress' ? 'http://localhost:8080' : await bed.urlOf(way)
    await bed.answers(1, url, 'done')
    // This client keeps an idle connection for as long as the server lives.
    const idle =
      way === 'address' &&
      bed.sh(
        1,
        `bash -c 'exec 3<>/dev/tcp/${new URL(url).host}/80
        printf "GET /idle HTTP/1.1\\r\\nhost: a\\r\\n\\r\\n" >&3; cat <&3'`,
      )
    const answer = bed.sh(1, `curl -sS -X POST ${url}/held`)
    await says(bed.agent(2), `logs ${way}`, idle ? /idle.*held|held.*idle/s : /held/)
    const { id } = (await bed.instanceOf(way))!
    await said(bed.agent(1), `restart ${way}`)
    const stateOf = async () =>
      (await bed.agent(2).get<{ state: string }>(`/v1/allocations/${id}`)).state
    await until(async () => (await stateOf()) !== 'running', 'it stops', boundMs)
    await says(bed.agent(1), `status ${way}`, /stopping/)
    writeFileSync(file, '')
    assert.is(await answer, 'done')
    await until(async () => (await stateOf()) === 'complete', 'it has stopped', boundMs)
    await idle
    await said(bed.agent(1), `stop ${way} --yes`)
  })

async function answerAt(address: string): Promise<void> {
  await bed.answers(1, await bed.urlOf('bound'), address)
  for (const job of ['wildcard', 'bridge', 'group'])
    await bed.answers(1, await bed.urlOf(job), 'up')
  const port = (await bed.instanceOf('wildcard'))!.ports.http
  const at = address.includes(':') ? `[${address}]` : address
  await bed.answers(1, `http://${at}:${port}/peers`, `${at}:${port}`)
  await bed.answers(1, `http://${at}:30002`, 'up')
}

/** A broadcast during the change of the address may be lost, so the first agent can hear of a restart late. */
async function onlyBoundHasRestarted(times: number): Promise<void> {
  const hasHeard = async () => ((await restartsOf('bound')) ?? 0) >= times
  await until(hasHeard, 'the first agent knows of the restart', boundMs)
  assert.equal([await restartsOf('bound'), await restartsOf('wildcard')], [times, 0])
}

async function certifiedAt(address: string): Promise<string | undefined> {
  const port = Number(new URL(bed.agent(2).api).port)
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const certificate = socket.getPeerX509Certificate()
  socket.destroy()
  return certificate?.checkIP(address)
}

machine('tasks follow a new address of their node, at no restart attempt', async () => {
  const wildcard = { ...httpd('up', '$PORT_HTTP'), checks }
  const files = [{ path: 'peers', text: '{starling.peers.http}', onChange: 'nothing' }]
  await bed.submit(
    service('bound', 'n2', httpd('$HOST', '[$HOST]:$PORT_HTTP')),
    service('wildcard', 'n2', { ...wildcard, files }, { nodePort: 30_002 }),
    service('bridge', 'n2', { ...container(inContainer), checks }),
    service('group', 'n2', container(inContainer, 'group')),
  )
  await answerAt('10.66.0.2')
  assert.is(await certifiedAt('10.66.0.2'), '10.66.0.2')
  const ids = () =>
    Promise.all(['bound', 'bridge'].map(async (job) => (await bed.instanceOf(job))?.id))
  const before = await ids()
  await bed.sh(2, 'sysctl -qw net.ipv4.conf.eth0.promote_secondaries=1')
  await bed.sh(2, 'ip addr add 10.66.0.22/24 dev eth0; ip addr del 10.66.0.2/24 dev eth0')
  await answerAt('10.66.0.22')
  assert.equal(await ids(), before)
  await onlyBoundHasRestarted(1)
  assert.is(await certifiedAt('10.66.0.22'), '10.66.0.22')
})

machine('also if it has changed while the agent was down', async () => {
  await bed.agent(2).kill()
  await bed.sh(2, 'ip addr add 10.66.0.23/24 dev eth0; ip addr del 10.66.0.22/24 dev eth0')
  bed.agent(2).start()
  await answerAt('10.66.0.23')
  await onlyBoundHasRestarted(2)
})

async function isDiagnosed(...causes: string[]): Promise<boolean> {
  const { findings } = await bed.agent(1).get<Report>('/v1/doctor')
  return causes.every((cause) => findings.some((each) => each.cause === cause))
}

const metrics = async () => await (await bed.agent(2).request('GET', '/metrics')).text()

machine('what is done to a running task is reported by codes', async () => {
  const hog = 'sh -c "tail /dev/zero"; exec sleep 1000'
  await bed.submit(
    service('hog', 'n2', container(hog)),
    service('leak', 'n2', shell('sleep 1000 & exec 3</dev/null 4</dev/null; ulimit -n 5; wait')),
  )
  const { containerId } = (await bed.instanceOf('group'))!.tasks[0]!
  await bed.askEngine('POST', `/containers/${containerId}/pause`)
  const codesOf = async (job: string) =>
    (await bed.instanceOf(job))?.tasks[0]?.conditions?.map(({ code }) => code).join()
  for (const [job, code] of Object.entries({
    hog: 'oom-kill',
    leak: 'file-limit',
    group: 'paused',
  })) {
    await until(async () => (await codesOf(job)) === code, `${job} has ${code}`, boundMs)
    assert.match(
      await metrics(),
      new RegExp(`starling_task_condition{job_name="${job}".*code="${code}"} 1`),
    )
  }
  assert.not((await bed.instanceOf('group'))!.healthy)
  assert.ok(await isDiagnosed('task-oom-kill', 'task-file-limit', 'task-paused'))
  assert.match(await said(bed.agent(1), 'status hog'), '(oom-kill)')
  await bed.askEngine('POST', `/containers/${containerId}/unpause`)
  await until(async () => (await bed.instanceOf('group'))!.healthy, 'it is healthy again', boundMs)
})

machine('so is an engine that has lost its firewall rules', async () => {
  const readiness = () => bed.agent(2).get<{ conditions?: { code: string }[] }>('/readyz')
  assert.is((await readiness()).conditions, undefined)
  await bed.sh(2, 'iptables -t nat -F; iptables -t nat -X')
  await bed.agent(1).request('POST', '/v1/jobs', service('fresh', 'n2', container(inContainer)))
  await until(
    async () => (await readiness()).conditions?.[0]?.code === 'engine-rules-missing',
    'it says so',
    boundMs,
  )
  assert.match(await metrics(), 'starling_node_condition{node="n2",code="engine-rules-missing"} 1')
  assert.ok(await isDiagnosed('engine-rules-missing'))
  for (const job of ['fresh', 'hog', 'leak', 'behind'])
    await said(bed.agent(1), `stop ${job} --yes`)
})

machine('machines that have only IPv6 form a cluster, and reach its services', async () => {
  await Promise.all([1, 2, 3].map((host) => bed.agent(host).kill()))
  bed.engine.kill()
  bed.engine.up()
  for (const host of [1, 2]) {
    await bed.sh(host, `ip -4 addr flush dev eth0; ip addr add fd66::${host}/64 dev eth0 nodad`)
    bed.agent(host).start(['--listen', '[::]:4601', '--join', '[fd66::1]:4601'])
  }
  await until(async () => (await bed.agent(1).aliveCount()) === 2, 'they meet', boundMs)
  await answerAt('fd66::2')
  const line = await said(bed.agent(1), 'join-command')
  assert.match(line, "--listen '[::]:4601' --join '[fd66::1]:4601", line)
})

machine.run()
