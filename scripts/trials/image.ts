/** An image that one machine has built runs on all of them, without a registry. Each has an engine of its own. */

import { until } from '../cluster/cluster.ts'
import { said } from '../testbed/client/command-line.ts'
import { image, whyNoEngine } from '../testbed/docker-engine.ts'
import { whyNoNetBed } from '../testbed/netbed.ts'
import { TestBed } from '../testbed/test-bed.ts'

const machines = 5

export async function tryImage(): Promise<boolean> {
  const missing = whyNoNetBed() ?? whyNoEngine()
  if (missing !== undefined) throw new Error(missing)
  const bed = new TestBed({
    agents: machines,
    runtime: 'docker',
    engineOf: (machine) => ({ isEmpty: machine > 0 }),
  })
  try {
    await bed.start()
    const [first, second] = [bed.cluster.agents[0]!, bed.cluster.agents[1]!]
    process.env.DOCKER_HOST = bed.engineOf(0)
    const told = await said(first, `push --image ${image}`)
    const archive = /archive: ([0-9a-f]{64})/.exec(told)![1]!
    const docker = { image, archive, args: ['sh', '-c', 'echo it runs; sleep 1000'] }
    const task = { name: 'main', docker, stopGrace: '1s' }
    await said(
      second,
      'run - --wait',
      JSON.stringify({ id: 'built', type: 'system', tasks: [task] }),
    )
    const lines = async () => (await said(second, 'logs built')).match(/it runs/g)?.length ?? 0
    await until(async () => (await lines()) === machines, `it runs on ${machines} machines`, 60_000)
    process.stdout.write(`ok   an image of one machine runs on ${machines}\n`)
    return true
  } finally {
    await bed.stop()
  }
}
