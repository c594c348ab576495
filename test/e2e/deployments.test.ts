/**
 * A version that goes bad in the middle of its roll-out, on real agents. Half of the instances run it already when it
 * begins to fail. The steward of the job and one more node are killed at that moment.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { says } from '../../scripts/testbed/client/command-line.ts'
import { untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const deployments = suite('e2e/deployments')
const count = Number(process.env.STARLING_TEST_INSTANCES ?? 12)
const patienceMs = 300_000
const sampleMs = 50
let cluster: LocalCluster

deployments.before(async () => {
  cluster = await LocalCluster.start({ agents: 5 })
})

deployments.after(() => cluster?.stop())

interface Seen {
  readonly healthy: number
  readonly deployment: {
    readonly state: string
    readonly version: string
    readonly reason?: string
  }
}

const look = (agent: LocalAgent) => agent.get<Seen>('/v1/jobs/web')

/** From now on the version ends at once where the file exists. */
function version(number: number, badIf: string) {
  const script = `test ! -e ${badIf} || exit 3; exec sleep 100${number}`
  return {
    id: 'web',
    count,
    update: { parallel: 2, minHealthyTime: '1s' },
    restart: { delay: '200ms' },
    tasks: [
      {
        name: 'main',
        resources: { cpu: 10, memory: 8 },
        process: { command: ['sh', '-c', script] },
      },
    ],
  }
}

async function stewardOf(agent: LocalAgent): Promise<LocalAgent> {
  const { steward } = await agent.get<{ steward: { node: string } }>('/v1/jobs/web/why')
  return cluster.agents.find(({ name }) => name === steward.node)!
}

deployments('a version that goes bad half-way is reverted, though its steward dies', async () => {
  const flag = join(cluster.directory, 'bad')
  const steward = await (async () => {
    await cluster.agents[0]!.request('POST', '/v1/jobs', version(1, `${flag}-never`))
    await untilAgreed(cluster.agents)
    return stewardOf(cluster.agents[0]!)
  })()
  const [other, watcher] = cluster.agents.filter((agent) => agent !== steward)
  await until(
    async () => (await look(watcher!)).deployment.state === 'successful',
    'it is up',
    patienceMs,
  )
  let fewest = count
  let isOver = false
  const sampling = (async () => {
    while (!isOver) {
      fewest = Math.min(fewest, (await look(watcher!)).healthy)
      await pause(sampleMs)
    }
  })()
  await watcher!.request('PUT', '/v1/jobs/web', version(2, flag))
  const isHalfWay = async () => {
    const { proven } = await watcher!.get<{ proven: number }>('/v1/jobs/web')
    return proven >= count / 2
  }
  await until(isHalfWay, 'half of it is replaced', patienceMs)
  assert.is(fewest, count, 'no slot was without a healthy instance')
  writeFileSync(flag, '')
  const lost = steward.taskAllocations().length + other!.taskAllocations().length
  await Promise.all([steward.killMachine(), other!.killMachine()])
  const isReverted = async () => {
    const { deployment, healthy } = await look(watcher!)
    return deployment.state === 'reverted' && healthy === count
  }
  await until(isReverted, 'it is reverted, and all run again', patienceMs)
  isOver = true
  await sampling
  assert.ok(fewest >= count - lost, `${fewest} of ${count} were healthy, with ${lost} lost`)
  // If both lost nodes had an unproven instance, their loss can revert the version before its crashes do.
  await says(watcher!, 'status web', / failed: .*(exited with 3|went down soon after it started)/)
  await says(watcher!, 'deployments', /^web .*rolled-back/m)
})

deployments.run()
