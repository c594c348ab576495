/** The mesh on machines that lack something, or on which something is in the way. In order, on one cluster. */

import { mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { exec } from '../../../scripts/testbed/exec.ts'
import { MeshBed, patienceMs, whyNoMeshBed } from '../../../scripts/testbed/mesh/mesh-bed.ts'
import type { NatHost } from '../../../scripts/testbed/natbed.ts'
import { skipIf } from '../../skip.ts'

const machines = skipIf(whyNoMeshBed(), suite('e2e/mesh/machines'))
let bed: MeshBed

machines.before(async () => {
  bed = new MeshBed()
  await bed.add('p1', ['--mesh'])
  await bed.net.whole()
  await bed.serve('p1')
})

machines.after(() => bed?.down())

const awaitReadiness = (host: NatHost, meets: (text: string) => boolean, what: string) =>
  until(
    async () => meets(await (await bed.agent(host).request('GET', '/readyz')).text()),
    what,
    patienceMs,
  )

/** Returns a directory for the PATH. */
function programsWithoutWg(name: string) {
  const programs = join(bed.net.directory, name)
  mkdirSync(programs)
  const found = ['/usr/sbin', '/usr/bin'].flatMap((each) =>
    readdirSync(each).map((file) => [file, join(each, file)] as const),
  )
  for (const [file, path] of new Map(found))
    if (file !== 'wg') symlinkSync(path, join(programs, file))
  return programs
}

async function reachesP1(from: NatHost) {
  const { host, ports } = await bed.instance('p1', (each) => each.host.startsWith('10.'))
  const reaches = async () => (await bed.ask(from, `http://${host}:${ports.http}`))[0] !== 'failed'
  await until(reaches, `${from} reaches p1`, patienceMs)
}

machines('an agent without the service discovery process relays by itself', async () => {
  bed.net.udp('ra', 'off')
  await bed.add('a1', [], { STARLING_NAMES: 'off' })
  await bed.net.whole()
  await reachesP1('a1')
  await bed.awaitPath('a1', 'p1', 'relayed')
})

machines('the relay comes back after its process was killed', async () => {
  const [, pid] = /pid=(\d+)/.exec(await bed.on('p1', 'ss', '-ltnp', 'sport = 4602'))!
  process.kill(Number(pid), 'SIGKILL')
  await reachesP1('a1')
})

machines('an agent that stops with its tasks leaves nothing', async () => {
  const agent = bed.agent('a1')
  await agent.kill()
  agent.start(['--on-stop', 'stop'])
  await bed.net.whole()
  await bed.awaitPath('a1', 'p1', 'relayed')
  await agent.terminate()
  assert.not.match(
    await bed.on('a1', 'sh', '-c', 'ip address; ip route; nft list tables'),
    /starling|10\.1/,
  )
})

machines('a node says what it lacks, and what is in its way, until that is fixed', async () => {
  const programs = programsWithoutWg('programs')
  await bed.on('p2', 'ip', 'route', 'add', '10.113.0.0/16', 'dev', 'eth0')
  await bed.add('p2', [], { PATH: programs })
  await bed.net.whole()
  await awaitReadiness('p2', (text) => text.includes('wireguard-tools'), 'p2 lacks wg')
  symlinkSync((await bed.on('p1', 'which', 'wg')).trim(), join(programs, 'wg'))
  await awaitReadiness('p2', (text) => text.includes('10.113.0.0/16'), 'p2 names the route')
  await bed.on('p2', 'ip', 'route', 'delete', '10.113.0.0/16')
  await reachesP1('p2')
  await awaitReadiness('p2', (text) => !text.includes('mesh'), 'p2 is well')
})

machines('a first agent that lacks something refuses --mesh', async () => {
  const data = join(bed.net.directory, 'first')
  const path = `PATH=${programsWithoutWg('first-programs')}`
  const words = ['env', path, program, 'agent', '--mesh', '--data', data, '--runtime', 'process']
  const failure = await exec([...bed.net.wrap('p3'), ...words], { timeout: 300_000 })
  assert.is(failure.code, 2)
  assert.match(failure.out + failure.err, '--mesh needs the wg program')
})

machines('the doctor finds a firewall that passes only replies inside the tunnel', async () => {
  const blocked = async () =>
    (await bed.agent('p2').get('/v1/doctor')).findings.filter(
      ({ cause }) => cause === 'path-blocked',
    )
  await bed.on('p1', 'sh', '-c', 'iptables -A INPUT -i starling+ -p tcp --syn -j DROP')
  const [finding] = await blocked()
  assert.match(finding.say, /from p2 to a host port of p1.*On p1 .* iptables/)
  await bed.on('p1', 'sh', '-c', finding.todo.split('`')[1])
  assert.equal(await blocked(), [])
})

machines('a path that drops large packets is found', async () => {
  await bed.awaitPath('p2', 'p1', 'direct')
  assert.is((await bed.path('p2', 'p1', '?probe=true'))?.isMtuFaulty, undefined)
  const rule = 'type filter hook input priority 0; iifname eth0 udp length > 1200 drop;'
  await bed.on('p1', 'nft', `table inet small { chain input { ${rule} }; }`)
  const isFound = async () => (await bed.path('p2', 'p1', '?probe=true'))?.isMtuFaulty === true
  await until(isFound, 'the MTU fault is found', patienceMs)
})

machines.run()
