/** `scripts/bench`: measures the figures in docs/benchmarks.md, prints a table, and writes a JSON file. */

import { writeFileSync } from 'node:fs'
import { cpus, loadavg, totalmem } from 'node:os'
import { sparseMesh } from '../protocol/membership/gossip-mesh.ts'
import { BrokenTrace } from '../sim/trace/broken-trace.ts'
import { benchAntiEntropy } from './benchmark/anti-entropy.ts'
import { benchConsole } from './benchmark/console.ts'
import { benchDeath } from './benchmark/death.ts'
import { benchDependentJobs } from './benchmark/dependent-jobs.ts'
import { benchDetection, detectionPlans } from './benchmark/detection.ts'
import { benchDht } from './benchmark/dht.ts'
import { benchDissemination } from './benchmark/dissemination.ts'
import { benchDns } from './benchmark/dns.ts'
import { benchDownloads } from './benchmark/downloads.ts'
import { benchFalseDeaths } from './benchmark/false-deaths.ts'
import { type Figure, table } from './benchmark/figure.ts'
import { benchGrowth } from './benchmark/growth/part.ts'
import { benchIdle } from './benchmark/idle.ts'
import { benchJoinAtOnce } from './benchmark/join-at-once.ts'
import { benchLogs } from './benchmark/logs.ts'
import { benchNomad, nomadObstacle } from './benchmark/nomad/part.ts'
import { sideBySide } from './benchmark/nomad/side-by-side.ts'
import { benchPlacement } from './benchmark/placement.ts'
import { benchIngress } from './benchmark/proxies/ingress.ts'
import { benchServiceAddresses } from './benchmark/proxies/service-addresses.ts'
import { benchQuorum } from './benchmark/quorum/part.ts'
import { benchReach } from './benchmark/reach.ts'
import { benchReplacements } from './benchmark/replacements.ts'
import { benchHighLoad } from './benchmark/room/high-load.ts'
import { benchShortJobs } from './benchmark/short-jobs.ts'
import { benchSim, simTargets } from './benchmark/sim.ts'
import { benchStart } from './benchmark/start.ts'
import { benchSubmit } from './benchmark/submit.ts'
import { benchTrace } from './benchmark/trace.ts'
import { commandLine, wrongUsage } from './command-line.ts'

const usage = `usage: scripts/bench [parts] [--json FILE] [--quick] [--trace DIR] [--nomad PATH] [--etcd PATH]
parts with real agents: submit growth start short-jobs dependent-jobs logs idle death false-deaths join
parts in the simulator: placement trace high-load detection dissemination dht anti-entropy replacements
real libp2p nodes:      reach
the console:            console
lookups of services:    dns
calls of services:      services
requests from outside:  ingress
files of five machines: downloads
the simulator's speed:  sim-10k sim-10k-churn sim-100k sim-1m
side by side:           nomad quorum
  --json FILE  where the figures go (bench.json)
  --quick      measure less, in minutes
  --trace DIR  the directory of Alibaba's GPU trace, for the part trace
  --traces DIR a directory with one for each trace, named as for \`starling sim --trace\`, for the part high-load
  --nomad PATH the Nomad program, for the part nomad, which also needs root, busybox and 13 GiB of free memory
  --etcd PATH  the etcd program, for the part quorum
Without parts it measures all of them, which takes about an hour.
`

const { values, positionals } = commandLine(usage, {
  allowPositionals: true,
  options: {
    json: { type: 'string' },
    quick: { type: 'boolean', default: false },
    trace: { type: 'string' },
    traces: { type: 'string' },
    nomad: { type: 'string' },
    etcd: { type: 'string' },
  },
})
const quick = values.quick
const parts: { [name: string]: () => Promise<Figure[]> | Figure[] } = {
  submit: () => benchSubmit(quick ? 1000 : 10_000),
  start: () => benchStart(quick ? 10 : 30),
  'short-jobs': () => benchShortJobs(quick ? 600 : 2000),
  'dependent-jobs': () => benchDependentJobs(quick ? 200 : 1000),
  growth: () => benchGrowth(quick ? 100 : 1000),
  logs: () => benchLogs(quick ? 15 : 60),
  idle: () => benchIdle(20, quick ? 20 : 60),
  death: async () => {
    const figures: Figure[] = []
    for (const agents of quick ? [5] : [5, 20, 50])
      figures.push(...(await benchDeath(agents, quick ? 3 : 10)))
    return figures
  },
  'false-deaths': () => benchFalseDeaths(quick ? 20 : 50, quick ? 30 : 600, quick ? 30 : 120),
  join: () => benchJoinAtOnce(quick ? 10 : 30),
  reach: () => benchReach(quick ? 40 : 100),
  console: () => benchConsole(quick ? 1 : 5),
  services: () => benchServiceAddresses(quick ? 3 : 10),
  ingress: () => benchIngress(quick ? 3 : 9),
  downloads: () => benchDownloads(quick ? 1 : 5),
  dns: () => benchDns(quick ? 1 : 5),
  placement: () => benchPlacement(quick ? 1000 : 10_000),
  trace: () => (values.trace === undefined ? [] : benchTrace(values.trace, quick ? 1 : 5)),
  'high-load': () => {
    const { traces } = values
    if (traces === undefined) return []
    if (quick) return benchHighLoad(traces, 1, true)
    return [true, false].flatMap((isOn) => benchHighLoad(traces, 3, isOn))
  },
  replacements: () => benchReplacements(quick ? 50 : 1000),
  detection: () => benchDetection(detectionPlans(quick)),
  dissemination: () => [
    ...benchDissemination(quick ? 1000 : 10_000, 250, 5),
    ...(quick ? [] : benchDissemination(10_000, 250, 5, sparseMesh)),
    ...(quick ? [] : benchDissemination(100_000, 300, 3)),
  ],
  dht: () => [...benchDht(1000, 30), ...(quick ? [] : benchDht(10_000, 40))],
  'anti-entropy': () => benchAntiEntropy(100_000),
  nomad: () => (values.nomad === undefined ? [] : benchNomad(values.nomad, quick)),
  quorum: () => (values.etcd === undefined ? [] : benchQuorum(values.etcd, quick ? 2 : 10)),
}
for (const [name, target] of Object.entries(simTargets))
  parts[name] = () => benchSim(target, quick ? 1 : target.runs)

async function measure(name: string): Promise<Figure[]> {
  try {
    return await parts[name]!()
  } catch (error) {
    if (!(error instanceof BrokenTrace)) throw error
    process.stderr.write(`${error.message}\n`)
    return process.exit(2)
  }
}

const unknown = positionals.filter((name) => parts[name] === undefined)
if (unknown.length > 0) wrongUsage(usage, `there is no part ${unknown.join(', ')}`)
if (positionals.includes('trace') && values.trace === undefined)
  wrongUsage(usage, 'the part trace needs --trace DIR')
if (positionals.includes('high-load') && values.traces === undefined)
  wrongUsage(usage, 'the part high-load needs --traces DIR')
if (positionals.includes('quorum') && values.etcd === undefined)
  wrongUsage(usage, 'the part quorum needs --etcd PATH')
const names = positionals.length > 0 ? positionals : Object.keys(parts)
if (positionals.includes('nomad') || (names.includes('nomad') && values.nomad !== undefined)) {
  const obstacle = nomadObstacle(values.nomad)
  if (obstacle !== undefined) wrongUsage(usage, obstacle)
}
const figures: Figure[] = []
for (const name of names) {
  const measured = await measure(name)
  figures.push(...measured)
  if (measured.length === 0) continue
  process.stdout.write(`${name === 'nomad' ? sideBySide(measured) : table(measured)}\n`)
}
const machine = { cores: cpus().length, memoryGiB: totalmem() / 2 ** 30, load: loadavg()[0] }
const file = values.json ?? 'bench.json'
writeFileSync(file, `${JSON.stringify({ node: process.version, machine, figures }, null, 2)}\n`)
process.stdout.write(`written to ${file}\n`)
