/**
 * What the mesh has to withstand, on p1 and p2 with public addresses and on a1 and b1 behind two NATs. Each function
 * throws if a connection ends, and returns what it has measured. The first one must run first.
 */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../cluster/cluster.ts'
import { said } from '../client/command-line.ts'
import type { NatHost, PublicHost } from '../natbed.ts'
import { type MeshBed, patienceMs } from './mesh-bed.ts'

const sites = ['p1', 'p2', 'a1', 'b1'] as const
const outageMs = 10_000

/** The ingress of p1 and a1 leads to the service of b1. */
export async function startWithoutMesh(bed: MeshBed): Promise<void> {
  for (const host of sites)
    await bed.add(host, host === 'p1' || host === 'a1' ? ['--ingress', '0.0.0.0:80'] : [])
  await bed.net.whole()
  for (const host of sites)
    await bed.serve(host, host === 'b1' ? { service: { routes: [{ path: '/' }] } } : {})
  for (const host of sites) await bed.instance(host)
}

export async function switchOn(bed: MeshBed): Promise<void> {
  await said(bed.agent('a1'), 'mesh on')
  for (const host of bed.hosts) await bed.instance(host, isOnMesh)
  await bed.allReach()
  for (const host of bed.hosts) {
    // The names process probes the same port through the tunnel, to detect dead machines.
    const sockets = await bed.on(host, 'ss', '-Htnp', 'dport = 4601 or sport = 4601')
    const own = sockets.split('\n').filter((line) => line.includes(`pid=${bed.agent(host).pid},`))
    assert.notEqual(own.length, 0, 'an agent has no connection')
    assert.doesNotMatch(own.join('\n'), / 10\./, 'an agent uses the tunnel')
  }
}

export async function ingressServes(bed: MeshBed): Promise<void> {
  const serves = async (from: NatHost, ingress: string): Promise<boolean> =>
    (await bed.ask(from, `http://${ingress}`))[0]!.startsWith('b1 ')
  await until(() => serves('p3', '198.51.100.1'), 'the public ingress serves', patienceMs, 250)
  await until(() => serves('a2', '192.168.1.2'), 'the ingress behind NAT serves', patienceMs, 250)
}

/** Kills each agent, and starts it again. Returns the longest gap of a connection between the NATs. */
export async function survivesRestarts(bed: MeshBed, hosts: readonly NatHost[]): Promise<number> {
  const held = await bed.hold('a1', 'b1')
  const { id } = await bed.instance('b1')
  let gapMs = 0
  for (const host of hosts) {
    await bed.agent(host).kill()
    gapMs = Math.max(gapMs, await held.flows())
    bed.agent(host).start()
    await bed.net.whole()
    gapMs = Math.max(gapMs, await held.flows())
  }
  assert.equal((await bed.instance('b1')).id, id)
  held.close()
  return gapMs
}

/** Returns the time from the end of the outage until both connections flow. */
export async function survivesOutage(bed: MeshBed): Promise<number> {
  const held = [await bed.hold('a1', 'b1'), await bed.hold('p1', 'b1')]
  bed.net.lose('rb', 100)
  await sleep(outageMs)
  bed.net.lose('rb', 0)
  const gaps = await Promise.all(held.map((each) => each.flows()))
  for (const each of held) each.close()
  return Math.max(...gaps) - outageMs
}

/** Returns the longest gap. */
export async function survivesNewAddress(bed: MeshBed, to: number): Promise<number> {
  const held = [await bed.hold('a1', 'b1'), await bed.hold('p1', 'a1')]
  bed.net.move('ra', to)
  const gaps = await Promise.all(held.map((each) => each.flows()))
  for (const each of held) each.close()
  return Math.max(...gaps)
}

/** The path must be relayed. Returns the gap after its relay is cut off. */
export async function survivesRelayLoss(bed: MeshBed): Promise<number> {
  const held = await bed.hold('a1', 'b1')
  const relay = (await bed.path('a1', 'b1'))!.via as PublicHost
  bed.net.lose(relay, 100)
  const gapMs = await held.flows()
  assert.notEqual((await bed.path('a1', 'b1'))!.via, relay)
  bed.net.lose(relay, 0)
  held.close()
  return gapMs
}

/** Other programs remove the rules and the interface of b1. Returns the gap. */
export async function repairsItself(bed: MeshBed): Promise<number> {
  const held = await bed.hold('p1', 'b1')
  const [name] = /starling-\w+/.exec(await bed.on('b1', 'ip', 'link'))!
  await bed.on('b1', 'sh', '-c', 'nft flush ruleset; ip link delete "$0"', name)
  const gapMs = await held.flows()
  const hasRules = async (): Promise<boolean> =>
    (await bed.on('b1', 'nft', 'list', 'tables')).includes('starling_mesh_')
  await until(hasRules, 'the rules are back', patienceMs)
  held.close()
  return gapMs
}

/** The agent of the node is dead, so the node keeps its tunnel and its keys. */
export async function revokes(bed: MeshBed, host: NatHost): Promise<void> {
  const { host: address, ports } = await bed.instance('p1')
  const reaches = async (): Promise<boolean> =>
    (await bed.ask(host, `http://${address}:${ports.http}`))[0] !== 'failed'
  await until(reaches, `${host} reaches p1`, patienceMs)
  await bed.agent(host).kill()
  await said(bed.agent('p1'), `nodes revoke ${host} --yes`)
  await until(async () => !(await reaches()), `${host} is shut out`, patienceMs)
  assert.equal(await bed.path('p1', host), undefined)
  bed.hosts.splice(bed.hosts.indexOf(host), 1)
}

export async function switchOff(bed: MeshBed): Promise<void> {
  await said(bed.agent('p1'), 'mesh off --force')
  for (const host of bed.hosts) await bed.instance(host, (instance) => !isOnMesh(instance))
  const show = 'ip address; ip route show table all; nft list tables'
  for (const host of bed.hosts) {
    const isClean = async (): Promise<boolean> =>
      !/10\.1(1[2-9]|2[0-7])\.|starling-|starling_(mesh|tasks)|stv/.test(
        await bed.on(host, 'sh', '-c', show),
      )
    await until(isClean, `${host} has nothing of the mesh`, patienceMs, 250)
  }
  await bed.allReach(['p1', 'p2'])
}

function isOnMesh({ host }: { readonly host: string }): boolean {
  return host.startsWith('10.')
}
