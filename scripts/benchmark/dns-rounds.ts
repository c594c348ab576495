/** Runs in an empty network: starts both servers with 1,000 names, asks them in turn, and prints the rounds. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { version } from '../../node/base/version.ts'
import { footprintOf } from '../../node/features/discovery/footprint.ts'
import { toLine } from '../../node/features/discovery/messages.ts'
import { usualRange } from '../../protocol/discovery/address-range.ts'
import { until, untilSucceeds } from '../cluster/wait.ts'
import type { Round } from './dns.ts'
import { percentile } from './figure.ts'

const seconds = 3
const rate = 10_000
const ticksPerSecond = 100
const unboundAt = '127.0.0.1'
const directory = mkdtempSync(join(tmpdir(), 'starling-dns-'))
const services = Array.from({ length: 1000 }, (_, i) => ({
  name: `web${i}`,
  address: `10.97.${i >> 8}.${i & 255}`,
  ports: { 80: [] },
}))
const { resolver } = usualRange
const controlSocket = footprintOf(usualRange).socket
const children: ChildProcess[] = []

function run(command: string, ...args: string[]): string {
  const { status, stdout, error } = spawnSync(command, args, {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  })
  if (status !== 0) throw error ?? new Error(`${command} has failed: ${stdout}`)
  return stdout
}

async function startNames(): Promise<number> {
  const program = new URL('../../node/features/discovery/process.ts', import.meta.url).pathname
  const child = spawn(process.execPath, ['--no-warnings', '--max-semi-space-size=2', program], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  children.push(child)
  await until(() => existsSync(controlSocket), 'the control socket exists', 60_000)
  const table = { services, slots: [], resolvers: { '': resolver }, nodes: {}, jobs: {} }
  const agent = connect(controlSocket)
  agent.write(toLine({ type: 'hello', cluster: 'bench', version }))
  agent.write(toLine({ type: 'table', table }))
  return child.pid!
}

function startUnbound(): number {
  const file = join(directory, 'unbound.conf')
  const records = services.map(
    ({ name, address }) => `local-data: "${name}.service.starling. 30 A ${address}"`,
  )
  const settings = ['username', 'chroot', 'pidfile'].map((name) => `${name}: ""`)
  const lines = [`interface: ${unboundAt}`, 'num-threads: 1', 'use-syslog: no', ...settings]
  const zone = 'local-zone: "starling." static'
  writeFileSync(file, `server:\n${[...lines, zone, ...records].join('\n')}\n`)
  const child = spawn('unbound', ['-d', '-c', file], { stdio: 'ignore' })
  children.push(child)
  return child.pid!
}

async function answers(address: string): Promise<void> {
  const resolver = new Resolver({ timeout: 500, tries: 1 })
  resolver.setServers([address])
  await untilSucceeds(() => resolver.resolve4('web0.service.starling'), 'DNS answers', 60_000)
}

function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond
}

function ask(address: string, ...more: string[]): string {
  const questions = ['-s', address, '-d', join(directory, 'questions'), '-l', `${seconds}`]
  return run('chrt', '-f', '1', 'dnsperf', ...questions, '-c', '8', ...more)
}

function numberAfter(text: string, label: string): number {
  return Number(text.split(label)[1]!.trim().split(/\s/)[0])
}

function measure(server: Round['server'], pid: number, address: string): Round {
  const steady = ask(address, '-Q', `${rate}`, '-v')
  const latencies = [...steady.matchAll(/^> \S+ \S+ \S+ ([\d.]+)/gm)].map(([, each]) => +each!)
  const before = cpuSeconds(pid)
  const full = ask(address)
  const used = cpuSeconds(pid) - before
  return {
    server,
    lost: numberAfter(steady, 'Queries lost:'),
    p99Ms: percentile(latencies, 99) * 1000,
    most: numberAfter(full, 'Queries per second:'),
    cpuMicroseconds: (used * 1e6) / numberAfter(full, 'Queries completed:'),
  }
}

try {
  run('ip', 'link', 'set', 'lo', 'up')
  const questions = services.map(({ name }) => `${name}.service.starling A`)
  writeFileSync(join(directory, 'questions'), questions.join('\n'))
  const pids = { starling: await startNames(), unbound: startUnbound() }
  for (const address of [resolver, unboundAt]) await answers(address)
  for (const pid of Object.values(pids)) run('chrt', '-a', '-f', '-p', '1', `${pid}`)
  // For its first seconds, Node.js still compiles what is called often.
  ask(resolver)
  const found: Round[] = []
  for (let i = 0; i < Number(process.argv[2]); i++) {
    found.push(measure('starling', pids.starling, resolver))
    found.push(measure('unbound', pids.unbound, unboundAt))
  }
  process.stdout.write(JSON.stringify(found))
} finally {
  for (const child of children) child.kill()
  rmSync(directory, { recursive: true })
}
process.exit()
