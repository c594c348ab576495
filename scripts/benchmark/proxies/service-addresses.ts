/**
 * Connections through the addresses of services, beside HAProxy and direct ones. Clients, proxies and servers share the
 * cores of this machine. So only ratios say something, and each round measures everything in turn. All programs run
 * with real-time priority, and leave the machine to others for a second between the measurements.
 */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { version } from '../../../node/base/version.ts'
import { readMessages, type ToAgent, toLine } from '../../../node/features/discovery/messages.ts'
import type { NameTable } from '../../../node/features/discovery/table.ts'
import { until, untilSucceeds } from '../../cluster/wait.ts'
import { atLeast, type Figure, median } from '../figure.ts'
import { cpuSeconds, hasPrograms, nginxSettings, requestsIn, written } from './programs.ts'

const bed = 'bench'
const netbed = new URL('../../testbed/netbed.sh', import.meta.url).pathname
const names = new URL('../../../node/features/discovery/process.ts', import.meta.url).pathname
const programs = ['chrt', 'nginx', 'haproxy', 'wrk', 'iperf3', 'nft']
const front = '10.66.0.1'
const back = '10.66.0.2'
const [http, iperf, haproxy] = [8000, 5201, 8001]
/** Clients stick to the first service, so it is always the proxy that serves it. The kernel serves the other one. */
const [proxied, byKernel] = ['10.96.1.2', '10.96.1.3']
const warmUpSeconds = 2

export async function benchServiceAddresses(rounds: number): Promise<Figure[]> {
  if (!hasPrograms('services', programs)) return []
  const directory = mkdtempSync(join(tmpdir(), 'starling-bench-'))
  const children: ChildProcess[] = []
  const start = (host: number, command: string[]): number => {
    const [first, ...rest] = onHost(host, command)
    const child = spawn(first!, rest, { stdio: 'ignore' })
    children.push(child)
    return child.pid!
  }
  spawnSync(netbed, ['up', '2', bed], { stdio: 'inherit' })
  try {
    start(2, ['nginx', '-c', written(directory, 'nginx.conf', nginxSettings(directory, `${http}`))])
    start(2, ['iperf3', '-s'])
    const other = start(1, ['haproxy', '-f', written(directory, 'haproxy.cfg', haproxySettings)])
    const own = start(1, [process.execPath, '--no-warnings', '--max-semi-space-size=2', names])
    const agent = await feed()
    const figures = compare(rounds, own, other)
    agent.destroy()
    return figures
  } finally {
    for (const child of children) child.kill()
    spawnSync(netbed, ['down', bed], { stdio: 'inherit' })
    rmSync(directory, { recursive: true })
  }
}

function compare(rounds: number, own: number, other: number): Figure[] {
  requests(proxied, 80, warmUpSeconds)
  const measured = Array.from({ length: rounds }, () => {
    const [ownBefore, otherBefore] = [cpuSeconds(own), cpuSeconds(other)]
    const [proxy, beside, kernel] = [
      requests(proxied, 80),
      requests(front, haproxy),
      requests(byKernel, 80),
    ]
    return {
      proxy: proxy / beside,
      kernel: kernel / beside,
      bytes: gigabits(byKernel) / gigabits(back),
      cost: ((cpuSeconds(own) - ownBefore) / proxy) * 1e6,
      otherCost: ((cpuSeconds(other) - otherBefore) / beside) * 1e6,
    }
  })
  const middle = (of: keyof (typeof measured)[0]) => median(measured.map((each) => each[of]))
  const note = `${middle('cost').toFixed(0)} µs of CPU for each, HAProxy ${middle('otherCost').toFixed(0)}`
  const beside = 'requests to a service, beside HAProxy'
  return [
    atLeast(0.8, { name: `${beside}: by the proxy`, value: middle('proxy'), unit: '×', note }),
    atLeast(0.8, { name: `${beside}: by the kernel`, value: middle('kernel'), unit: '×' }),
    atLeast(0.85, {
      name: 'bytes to a service by the kernel, beside a direct connection',
      value: middle('bytes'),
      unit: '×',
    }),
  ]
}

function onHost(host: number, command: readonly string[]): string[] {
  return ['chrt', '--fifo', '1', 'nsenter', `--net=/run/netns/starling-${bed}-${host}`, ...command]
}

const haproxySettings = `global
  nbthread 1
defaults
  mode tcp
  timeout connect 1s
  timeout client 1m
  timeout server 1m
listen http
  bind ${front}:${haproxy}
  server web ${back}:${http}
`

/** Tells the names process of the two services, as an agent does. */
async function feed(): Promise<Socket> {
  const { ino } = statSync(`/run/netns/starling-${bed}-1`)
  const agent = await reach(`/run/starling/names-${ino}.sock`)
  const ports = { 80: [{ node: 'b', host: back, port: http }] }
  const morePorts = { ...ports, [iperf]: [{ node: 'b', host: back, port: iperf }] }
  const table: NameTable = {
    self: 'a',
    services: [
      { name: 'web', address: proxied, ports, isSticky: true },
      { name: 'files', address: byKernel, ports: morePorts },
    ],
    slots: [],
    resolvers: {},
    nodes: { a: { name: 'a', host: front }, b: { name: 'b', host: back } },
    jobs: {},
  }
  agent.write(toLine({ type: 'hello', cluster: 'bench', version }))
  agent.write(toLine({ type: 'table', table }))
  const isReady = new Promise<void>((resolve) =>
    readMessages<ToAgent>(agent, ({ usesKernel }) => usesKernel && resolve()),
  )
  await isReady
  const hasRules = () => onFirst(['nft', 'list', 'ruleset']).includes(byKernel)
  await until(hasRules, 'the kernel has the rules', 60_000, 100)
  return agent
}

async function reach(path: string): Promise<Socket> {
  const open = async (): Promise<Socket> => {
    const socket = connect(path)
    await once(socket, 'connect')
    return socket.on('error', () => undefined)
  }
  return await untilSucceeds(open, `${path} accepts connections`, 60_000)
}

/** A second. The machine has as long for its other work before. */
function requests(host: string, port: number, seconds = 1): number {
  spawnSync('sleep', ['1'])
  const said = onFirst(['wrk', '-t1', '-c32', `-d${seconds}s`, `http://${host}:${port}/`])
  return requestsIn(said).perSecond
}

function gigabits(host: string): number {
  spawnSync('sleep', ['1'])
  const said = onFirst(['iperf3', '-c', host, '-p', `${iperf}`, '-t', '1', '-J'])
  return JSON.parse(said).end.sum_received.bits_per_second / 1e9
}

function onFirst(command: string[]): string {
  const [first, ...rest] = onHost(1, command)
  const { stdout, stderr, status } = spawnSync(first!, rest, { encoding: 'utf8' })
  if (status !== 0) throw new Error(`${command.join(' ')}: ${stderr || stdout}`)
  return stdout
}
