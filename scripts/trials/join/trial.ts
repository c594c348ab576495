/** Thirty machines join by a loop over one line, and all see each other within ten minutes. */
import assert from 'node:assert/strict'
import { loadavg } from 'node:os'
import { until } from '../../cluster/cluster.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { tryBackup } from './backup.ts'
import { type Machine, passed, withMachines } from './bed.ts'
import { tryObstacles } from './obstacles.ts'
import { trySpot } from './spot.ts'

const tenMinutesMs = 600_000
const loadNow = () => loadavg()[0]!.toFixed(1)

export async function tryJoin(): Promise<boolean> {
  const missing = whyNoNetBed()
  if (missing !== undefined) throw new Error(missing)
  const count = Number(process.env.MACHINES ?? 30)
  await withMachines(count + 1, ([late, ...all]) => joinAll(all, late!))
  await withMachines(3, tryObstacles)
  await withMachines(2, tryBackup)
  await trySpot()
  return true
}

async function joinAll(all: readonly Machine[], late: Machine): Promise<void> {
  const [first, last] = [all[0]!, all.at(-1)!]
  const startedAt = performance.now()
  const leftMs = () => tenMinutesMs - (performance.now() - startedAt)
  const load = loadNow()
  first.start('starling agent --listen 0.0.0.0:4601')
  await first.says(/agent is up/)
  const line = await first.type(`starling join-command --ttl 1h --uses ${all.length - 1}`)
  for (const machine of all.slice(1)) machine.start(line)
  for (const machine of all) await machine.says(/agent is up/, leftMs())
  passed(`${all.length} agents are up, at a load of ${load} before`, tenMinutesMs - leftMs())
  const isWhole = async () => {
    for (const machine of all) if ((await machine.aliveCount()) !== all.length) return false
    return true
  }
  await until(isWhole, 'all see each other', leftMs(), 1000)
  passed(`all ${all.length} see each other`, tenMinutesMs - leftMs())

  const job = {
    id: 'all',
    type: 'system',
    tasks: [{ name: 'main', process: { command: ['sleep', '600'] } }],
  }
  await last.type(`echo '${JSON.stringify(job)}' | starling run -`)
  const running = async () =>
    JSON.parse(await first.type('curl -s 127.0.0.1:4600/v1/jobs/all')).running
  const ranMs = await until(
    async () => (await running()) === all.length,
    'a job',
    tenMinutesMs,
    500,
  )
  const deaths = all.flatMap(({ log }) => log.match(/ is down/g) ?? []).length
  passed(
    `a job runs on each; the load is ${loadNow()}, and the logs tell of ${deaths} deaths`,
    ranMs,
  )

  late.start(line.replace(first.host, last.host))
  passed('another agent refuses one machine more', await late.says(/is used up/))
  assert.equal(await late.ended(), 2)
  await last.says(/was refused: the join token \w+ is used up/)
  await last.ended('SIGTERM')
  last.start(line)
  await until(async () => (await last.aliveCount()) === all.length, 'it is back', 120_000, 500)
  assert.match(
    await first.type('starling join-tokens'),
    RegExp(`used-up +${all.length - 1}/${all.length - 1} `),
  )
  passed('a machine starts again with the same line, which is used up')
}
