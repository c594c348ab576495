/**
 * The process that runs the comparison: `run.ts NOMAD quick|full`. `part.ts` starts it in a sealed network with private
 * mounts, and receives its readings. It removes what it has created when it exits for any reason but SIGKILL.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { isSealed } from '../../testbed/sealed.ts'
import { Cluster } from './cluster.ts'
import { measureEmpty } from './empty.ts'
import { measureManyJobs } from './many-jobs.ts'
import { hasDefaultRoute } from './network.ts'
import { Nomad } from './nomad.ts'
import { fullSizes, quickSizes, type Reading, type Readings, type Sizes } from './reading.ts'
import { Starling } from './starling.ts'
import { measureSubmissions } from './submissions.ts'
import type { SystemName } from './system.ts'
import { measureBatch, measureFailover, measureService } from './tasks.ts'

export interface Report {
  readonly system: SystemName
  readonly reading: Reading
}

type Measure = (cluster: Cluster, sizes: Sizes) => Readings

if (process.send === undefined || !isSealed() || hasDefaultRoute()) {
  process.stderr.write('this needs a network without a default route: run scripts/bench nomad\n')
  process.exit(2)
}

const nomad = process.argv[2]!
const sizes = process.argv[3] === 'quick' ? quickSizes : fullSizes
let current: Cluster | undefined

for (const event of ['SIGINT', 'SIGTERM', 'SIGHUP', 'disconnect'])
  process.on(event, () => process.exit(1))
setTimeout(() => {
  process.stderr.write(`the time limit of ${sizes.limitMinutes} minutes is over\n`)
  process.exit(1)
}, sizes.limitMinutes * 60_000)

// Named network namespaces live in /run. With a private one they end with this process.
execFileSync('mount', ['--no-mtab', '-t', 'tmpfs', 'tmpfs', '/run'])
// Other processes that run the same file, such as this one, would lower an agent's PSS. So agents run private copies.
for (const [name, program] of Object.entries({ node: process.execPath, nomad })) {
  copyFileSync(program, `/run/${name}`)
  execFileSync('mount', ['--no-mtab', '--bind', `/run/${name}`, program])
}
const workspace = mkdtempSync(join(tmpdir(), 'starling-nomad-'))
process.on('exit', () => {
  current?.remove()
  rmSync(workspace, { recursive: true, force: true })
})

function allMeasures(): Map<string, Measure> {
  const measures = new Map<string, Measure>([
    ['start, idle, CLI and one job', measureEmpty],
    ['service', measureService],
    ['batch jobs', measureBatch],
    ['submissions', measureSubmissions],
    ['failover', measureFailover],
  ])
  for (const kind of ['stored', 'unplaceable'] as const)
    for (const count of sizes[kind])
      measures.set(`${count} ${kind}`, (cluster) => measureManyJobs(cluster, sizes, kind, count))
  return measures
}

/** A failure is reported, and the other measures still run. */
async function runOn(system: SystemName, title: string, measure: Measure): Promise<void> {
  const at = `${process.uptime().toFixed(0)} s, load ${loadavg()[0]!.toFixed(1)}`
  process.stderr.write(`${at}: ${title}, ${system}\n`)
  const directory = mkdtempSync(join(workspace, 'c'))
  const env = {
    PATH: process.env.PATH,
    HOME: directory,
    NODE_COMPILE_CACHE: join(workspace, 'compile-cache'),
  }
  try {
    const agents = system === 'nomad' ? new Nomad(nomad) : new Starling(directory, env)
    current = new Cluster(agents, directory, env)
    await current.boot()
    for await (const reading of measure(current, sizes))
      process.send!({ system, reading } satisfies Report)
  } catch (error) {
    process.exitCode = 1
    process.stderr.write(`not measured: ${title}, ${system}: ${(error as Error).message}\n`)
    for (const machine of current?.machines ?? [])
      process.stderr.write(`${machine.place.name} ends with: ${machine.log().slice(-500)}\n`)
  } finally {
    current?.remove()
    current = undefined
  }
}

for (const [title, measure] of allMeasures())
  for (const system of ['starling', 'nomad'] as const) await runOn(system, title, measure)
process.exit()
