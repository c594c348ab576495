/** Six kinds of work share one cluster. Four of them ask for more than the quotas of their folders allow. */
import assert from 'node:assert/strict'
import type { Allocation } from '../../../node/api/allocations.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { until } from '../../cluster/cluster.ts'
import { type StackBed, step } from '../compose/bed.ts'
import type { Clients } from './clients.ts'
import { areShown, kubectl, sharesOf, startThree } from './doors.ts'
import { Board, Framework, type Planned } from './frameworks.ts'

const patienceMs = 300_000
/** With 2 × 550 of Kubernetes, 12 × 100 of the native job and 50 of the scheduler, these are all 6,000 millicores. */
const limits = { 'my-shop': 1050, apps: 900, cron: 200, python: 1500 }

const app = { id: '/apps/api', cmd: 'sleep 3600', cpus: 0.3, mem: 300, instances: 5 }
const cronJob = (name: string) => ({
  name,
  command: 'sleep 3600',
  schedule: 'R1//PT1H',
  cpus: 0.2,
  mem: 200,
  disk: 0,
})
const plan = Array.from(
  { length: 20 },
  (_, i): Planned => ({
    ...{ name: `crunch${i}`, command: 'sleep 3600', cpus: 0.1, mem: 100 },
    ...{ end: 'TASK_FINISHED', isRetried: true },
  }),
)

export async function tryMixed(bed: StackBed, clients: Clients): Promise<void> {
  const agent = bed.cluster.agents[0]!
  const post = async (path: string, body: object) => {
    const answer = await agent.request('POST', path, body)
    assert.ok(answer.ok, await answer.text())
  }
  const framework = new Framework(new Board(), 'python', plan)
  await step('six doors start their work', async () => {
    for (const [folder, cpu] of Object.entries(limits))
      await bed.starling(`quotas set ${folder} --limit cpu=${cpu}`)
    await startThree(bed)
    await kubectl(bed, 'scale deployment/front --replicas=2')
    await bed.starling('up --yes --detach', { env: { REPLICAS: '5' } })
    await post('/v2/apps', app)
    for (const name of ['cron.first', 'cron.second'])
      await post('/v1/scheduler/iso8601', cronJob(name))
    await bed.starling(`run ${framework.writeJob(clients, new URL(agent.api).host)}`)
    await bed.starling('scale worker 12')
  })
  await step('the cluster fills, and no folder is above its quota', () => fills(bed))
  await step('another agent and its console show all six', async () => {
    const running = await bed.list<Allocation>('allocations?state=running')
    const ofTask = running.find(({ job }) => isWithin('python', job))!.job
    await areShown(bed, ['front', 'my-shop/api', 'worker', 'apps/api', 'cron/first', ofTask])
  })
}

/** It goes on looking for ten seconds after the cluster is full, while the rest of the work still asks for room. */
async function fills(bed: StackBed): Promise<void> {
  let [looks, used] = [0, {} as { [folder: string]: number }]
  const isFull = async () => {
    const live = (await bed.list<Allocation>('allocations')).filter(({ state }) =>
      /pending|starting|running|stopping/.test(state),
    )
    const usedBy = (folder: string) =>
      live.reduce((sum, { job, resources }) => sum + (isWithin(folder, job) ? resources.cpu : 0), 0)
    used = Object.fromEntries(Object.keys(limits).map((folder) => [folder, usedBy(folder)]))
    for (const [folder, limit] of Object.entries(limits))
      assert.ok(used[folder]! <= limit, `${folder} has ${used[folder]} of ${limit}`)
    looks++
    return (await sharesOf(bed))[0]! >= 95 && Object.values(used).every((cpu) => cpu > 0)
  }
  await until(isFull, 'what runs takes 95 % of the CPU', patienceMs, 250).catch(async (error) => {
    throw new Error(`${error.message}: ${JSON.stringify(used)}\n${await bed.starling('jobs')}`)
  })
  const fullAt = performance.now()
  await until(
    async () => (await isFull()) && performance.now() > fullAt + 10_000,
    'it stays full',
    patienceMs,
    250,
  )
  const [cpu, memory] = (await sharesOf(bed)).map((share) => share.toFixed(1))
  const folders = Object.entries(limits).map(
    ([folder, limit]) => `${folder} ${used[folder]} of ${limit}`,
  )
  process.stdout.write(`     what runs has ${cpu} % of the CPU and ${memory} % of the memory\n`)
  process.stdout.write(
    `     in ${looks} looks no folder was above its quota, and now: ${folders.join(', ')}\n`,
  )
}
