/** Real agents on a machine whose clock is wrong: for whoever joins with it, and for whoever sees it jump. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { type ClusterShape, nodes, settles, sleeper } from '../../scripts/testbed/client/shapes.ts'

const clocks = suite('e2e/clocks')
const minuteMs = 60_000
const yearMs = 365 * 24 * 60 * minuteMs
let cluster: LocalCluster
let wrong: LocalAgent
let clockFile: string

/** What runs, by job. */
const jobs: { [id: string]: number } = {}

clocks.after(async () => cluster?.stop())

async function submit(at: LocalAgent, ...ids: string[]): Promise<void> {
  for (const id of ids) {
    await at.request('POST', '/v1/jobs', sleeper(id, 1, { cpu: 10, memory: 8 }))
    jobs[id] = 1
  }
}

async function remove(at: LocalAgent, id: string): Promise<void> {
  await at.request('DELETE', `/v1/jobs/${id}`)
  delete jobs[id]
}

async function troublesOf(agent: LocalAgent, seenBy: LocalAgent): Promise<string> {
  const { self } = await agent.get<ClusterShape>('/v1/cluster')
  const node = (await nodes(seenBy)).find(({ id }) => id === self)
  return (node as { troubles?: readonly string[] } | undefined)?.troubles?.join() ?? ''
}

clocks('an agent joins with a clock that is five minutes ahead, and holds up nobody', async () => {
  cluster = await LocalCluster.start({ agents: 3, cpu: 2000, memory: 2048 })
  clockFile = join(cluster.directory, 'clock')
  writeFileSync(clockFile, String(5 * minuteMs))
  const preload = fileURLToPath(new URL('../../scripts/testbed/wrong-clock.ts', import.meta.url))
  wrong = await cluster.add([], {
    WRONG_CLOCK_FILE: clockFile,
    NODE_OPTIONS: `--no-warnings --import=${preload}`,
  })
  await cluster.whole()
  const [first] = cluster.agents as [LocalAgent]
  await submit(first, ...Array.from({ length: 12 }, (_, i) => `m${i}`))
  await submit(wrong, 'at-wrong')
  await settles(cluster.agents, jobs, 30_000)
})

clocks('all are told of it, and what to do', async () => {
  const [first] = cluster.agents as [LocalAgent]
  for (const seenBy of [first, wrong])
    await until(
      async () => /5 minutes ahead .* NTP/.test(await troublesOf(wrong, seenBy)),
      `${seenBy.name} knows of the clock`,
      15_000,
    )
  const ready = await wrong.get<{ status: string }>('/readyz')
  assert.is(ready.status, 'degraded')
  for (const { log } of [first, wrong].map((agent) => ({ log: agent.log() })))
    assert.is(log.match(/5 minutes ahead/g)?.length, 1)
})

clocks('the clock jumps by two years and back, and no deleted job returns', async () => {
  const [first] = cluster.agents as [LocalAgent]
  for (const id of ['m0', 'm1', 'm2']) await remove(first, id)
  writeFileSync(clockFile, String(2 * yearMs))
  await until(async () => /2 years/.test(await troublesOf(wrong, first)), 'the jump', 15_000)
  await submit(wrong, 'during')
  await remove(wrong, 'm3')
  writeFileSync(clockFile, '0')
  await until(async () => (await troublesOf(wrong, first)) === '', 'the right clock', 15_000)
  await submit(wrong, 'after')
  await settles(cluster.agents, jobs, 30_000)
  for (const agent of cluster.agents) {
    const { items } = await agent.get<{ items: { id: string }[] }>('/v1/jobs')
    assert.equal(items.map(({ id }) => id).sort(), Object.keys(jobs).sort())
  }
})

clocks.run()
