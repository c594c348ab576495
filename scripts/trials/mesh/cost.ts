/** Compares the mesh with the same WireGuard set up manually, and an idle agent with and without the mesh. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { median, round } from '../../benchmark/figure.ts'
import { until } from '../../cluster/cluster.ts'
import { said } from '../../testbed/client/command-line.ts'
import { type MeshBed, patienceMs } from '../../testbed/mesh/mesh-bed.ts'
import { step } from './step.ts'

const rounds = 7
/** An agent collects its garbage after a minute of quiet. */
const restMs = 90_000
const manual = { p1: '192.0.2.1', p2: '192.0.2.2' } as const

export async function tryCost(bed: MeshBed): Promise<void> {
  for (const host of ['p1', 'p2'] as const) await bed.add(host)
  await bed.net.whole()
  await sleep(restMs)
  const before = await memoryOf(bed)
  await said(bed.agent('p1'), 'mesh on')
  await bed.awaitPath('p1', 'p2', 'direct')
  await sleep(restMs)
  const after = await memoryOf(bed)
  for (const [name, mib] of Object.entries(after))
    await step(
      `idle ${name}`,
      async () => `${round(before[name] ?? 0)} MiB without the mesh, ${round(mib)} with it`,
    )
  await bed.serve('p2')
  const { host } = await bed.instance('p2')
  await setUpManually(bed)
  await step('throughput', () => compare(bed, host))
}

/** Returns the resident memory of the processes of p1, without the pages of files, in MiB. */
async function memoryOf(bed: MeshBed): Promise<{ [process: string]: number }> {
  const network = (await bed.on('p1', 'readlink', '/proc/self/ns/net')).trim()
  const names = {
    agent: 'node/main.',
    'service discovery': 'discovery/process.',
    'wireguard-go': 'wireguard-go',
  }
  const memory: { [process: string]: number } = {}
  for (const pid of readdirSync('/proc').filter((each) => /^\d+$/.test(each)))
    try {
      if (readlinkSync(`/proc/${pid}/ns/net`) !== network) continue
      const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
      const [name] = Object.entries(names).find(([, part]) => command.includes(part)) ?? []
      const [, kib] = /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!
      if (name !== undefined) memory[name] = Number(kib) / 1024
    } catch {
      // The process has ended meanwhile.
    }
  return memory
}

async function setUpManually(bed: MeshBed): Promise<void> {
  const keyFile = (host: string): string => join(bed.net.directory, `${host}.wg`)
  for (const host of ['p1', 'p2'] as const)
    writeFileSync(keyFile(host), await bed.on(host, 'wg', 'genkey'), { mode: 0o600 })
  for (const [host, other] of [
    ['p1', 'p2'],
    ['p2', 'p1'],
  ] as const) {
    const name = `m${process.pid}${host}`
    const script = `set -e
      ip link add ${name} type wireguard 2>/dev/null || wireguard-go ${name} >/dev/null 2>&1
      wg set ${name} listen-port 51820 private-key "$0" peer "$(wg pubkey <"$1")" \\
        allowed-ips ${manual[other]} endpoint 198.51.100.${other[1]}:51820
      ip address add ${manual[host]}/24 dev ${name}
      ip link set ${name} mtu 1280 up`
    await bed.on(host, 'sh', '-c', script, keyFile(host), keyFile(other))
  }
}

async function compare(bed: MeshBed, meshAddress: string): Promise<string> {
  const [program, ...rest] = [...bed.net.wrap('p2'), 'iperf3', '--server']
  const server = spawn(program!, rest, { stdio: 'ignore' })
  const mbits = async (address: string): Promise<number> => {
    const { end } = JSON.parse(
      await bed.on('p1', 'iperf3', '--client', address, '--time', '3', '--json'),
    )
    return end.sum_received.bits_per_second / 1e6
  }
  try {
    const listens = async (): Promise<boolean> =>
      (await bed.on('p2', 'ss', '-ltn')).includes(':5201')
    await until(listens, 'iperf3 listens', patienceMs)
    const pairs: [mesh: number, manual: number][] = []
    for (let i = 0; i < rounds; i++) pairs.push([await mbits(meshAddress), await mbits(manual.p2)])
    const [mesh, plain] = [0, 1].map((side) => median(pairs.map((pair) => pair[side]!)))
    const told = `${round(mesh!)} against ${round(plain!)} Mbit/s, which is ${round(mesh! / plain!)} times`
    assert.ok(mesh! / plain! >= 0.9, told)
    return told
  } finally {
    server.kill()
  }
}
