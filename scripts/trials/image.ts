/** An image that one machine has built runs on all of them, without a registry. Each has an engine of its own. */

import { LocalCluster, until } from '../cluster/cluster.ts'
import { said } from '../testbed/client/command-line.ts'
import { image, startEngine, whyNoEngine } from '../testbed/docker-engine.ts'
import { NetBed, whyNoNetBed } from '../testbed/netbed.ts'

const machines = 5

export async function tryImage(): Promise<boolean> {
  const missing = whyNoNetBed() ?? whyNoEngine()
  if (missing !== undefined) throw new Error(missing)
  const bed = new NetBed(machines)
  const engines = Array.from({ length: machines }, (_, i) => startEngine({ isEmpty: i > 0 }))
  const hostOf = (i: number) => `DOCKER_HOST=unix://${engines[i]!.socketPath}`
  const cluster = await LocalCluster.start({
    ...bed.options,
    agents: machines,
    runtime: 'docker',
    wrap: (i) => [...bed.options.wrap(i), 'env', hostOf(i)],
  })
  const [first, second] = [cluster.agents[0]!, cluster.agents[1]!]
  try {
    process.env.DOCKER_HOST = hostOf(0).slice('DOCKER_HOST='.length)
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
    await cluster.stop()
    for (const engine of engines) engine.down()
    bed.down()
  }
}
