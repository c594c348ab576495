/** The command `scripts/soak`. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandLine, wholeNumber, wrongUsage } from '../command-line.ts'
import { enterSealedNetwork } from '../testbed/sealed.ts'
import { Bed } from './bed.ts'
import { faults } from './faults.ts'
import { Soak } from './soak.ts'
import { findPostgres, StatefulJobs } from './stateful.ts'

enterSealedNetwork()

const usage = `usage: scripts/soak [OPTIONS] [FAULT...]

Runs real agents under random faults while users change jobs. It fails if a promise breaks, an agent ends by itself,
or memory, descriptors or disk grow. It needs Linux, and root for the faults of the network, the engine and a full disk.

  --agents N    (10)
  --minutes N   of faults in all; the rests come on top (60)
  --rounds N    how often the faults pause and the cluster has to come to rest (one in 5 minutes, and at least 2)
  --every N     seconds between two faults, on average (3)
  --forget N    minutes after which agents forget a deletion; their default of 1440 would hide a leak for a day (10)
  --stateful    also run PostgreSQL with a volume and a writer, a singleton with a lock, and a schedule
  --seed N      (1)
  --out DIR     where logs and snapshots are written after a failure (.starling/soak)

Faults: ${faults.map(({ name }) => name).join(' ')}
`

const { values, positionals } = commandLine(usage, {
  allowPositionals: true,
  options: {
    agents: { type: 'string', default: '10' },
    minutes: { type: 'string', default: '60' },
    rounds: { type: 'string' },
    every: { type: 'string', default: '3' },
    forget: { type: 'string', default: '10' },
    stateful: { type: 'boolean', default: false },
    seed: { type: 'string', default: '1' },
    out: { type: 'string', default: '.starling/soak' },
  },
})
const agents = wholeNumber(usage, 'agents', values.agents, 3, 50)
const minutes = wholeNumber(usage, 'minutes', values.minutes, 1, 10_080)
const rounds = wholeNumber(
  usage,
  'rounds',
  values.rounds ?? `${Math.max(2, Math.round(minutes / 5))}`,
  1,
  10_000,
)
const everyMs = 1000 * wholeNumber(usage, 'every', values.every, 1, 600)
const tombstoneTtlMs = 60_000 * wholeNumber(usage, 'forget', values.forget, 10, 1440)
const seed = wholeNumber(usage, 'seed', values.seed, 0, 2 ** 31)
for (const given of positionals)
  if (!faults.some(({ name }) => name === given)) wrongUsage(usage, `no fault is called ${given}`)
if (values.stateful && findPostgres() === undefined)
  wrongUsage(usage, '--stateful needs PostgreSQL in /usr/lib/postgresql')

const say = (line: string) =>
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`)
const bed = new Bed(agents, { tombstoneTtlMs })
for (let i = 0; i < agents; i++) await bed.addAgent()
await bed.cluster.whole()
const possible = faults
  .filter(({ name }) => positionals.length === 0 || positionals.includes(name))
  .filter(({ name, lacks }) => {
    const lacking = lacks?.(bed)
    if (lacking !== undefined) say(`skipped: ${name}, which needs ${lacking}`)
    return lacking === undefined
  })
if (possible.length === 0) process.exit(1)

const stateful = values.stateful ? new StatefulJobs(bed) : undefined
const soak = new Soak({ bed, faults: possible, stateful, seed, everyMs, say })
await soak.run(rounds, (minutes * 60_000) / rounds)
const { acknowledged, refused } = soak.users.ledger
const deletions = acknowledged.filter(({ type }) => type === 'delete-job').length
const mended = bed.agents.flatMap((agent) => agent.log().match(/the journal was damaged/g) ?? [])
say(`faults: ${[...soak.strikes].map(([name, count]) => `${count} ${name}`).join(', ')}`)
say(
  `${acknowledged.length} writes were checked (${deletions} deletions), ${refused} had no two copies`,
)
say(`${mended.length} journals were rebuilt`)
if (stateful !== undefined) say(stateful.summary())
if (soak.broken.size > 0) await keepEvidence(values.out)
say(
  soak.broken.size === 0
    ? 'no promise was broken'
    : `${soak.broken.size} findings; see ${values.out}`,
)
process.exit(soak.broken.size === 0 ? 0 : 1)

async function keepEvidence(directory: string): Promise<void> {
  mkdirSync(directory, { recursive: true })
  for (const agent of bed.agents) {
    copyFileSync(agent.logFile, join(directory, `${agent.name}.log`))
    const snapshot = await agent.get('/v1/snapshot').catch(() => undefined)
    if (snapshot) writeFileSync(join(directory, `${agent.name}.json`), JSON.stringify(snapshot))
  }
}
