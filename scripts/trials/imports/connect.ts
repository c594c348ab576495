/** Converted Nomad jobs with Consul Connect and a CNI network. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Allocation } from '../../../node/api/allocations.ts'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { type StackBed, step } from '../compose/bed.ts'
import { runNomadJob } from './jobs.ts'
import { fetching } from './stack.ts'

const counter = new URL('../../testbed/samples/counter.nomad.hcl', import.meta.url)
const boundMs = 120_000

export async function tryConnect(bed: StackBed): Promise<void> {
  const answer = async (group: string, host: string, port: number): Promise<string> => {
    const script = fetching(host, port, '')
    return (
      await bed.run([program, 'exec', `counter-${group}`, '--', 'sh', '-c', script])
    ).out.trim()
  }
  const reaches = (group: string, host: string, port: number, text: string): Promise<unknown> =>
    until(
      async () => (await answer(group, host, port)) === text,
      `${group} reaches ${host}:${port}`,
      boundMs,
    )
  const api = async (): Promise<Allocation> =>
    (await bed.list<Allocation>('allocations')).find(
      ({ job, state }) => job === 'counter-api' && state === 'running',
    )!
  await step('an upstream leads to a program that listens only on its loopback', async () => {
    await runNomadJob(bed, readFileSync(counter, 'utf8'))
    await reaches('dashboard', '127.0.0.1', 8080, 'api')
    await reaches('dashboard', 'count-api.virtual.consul', 80, 'api')
  })
  await step('a job on a CNI network is reached at a port that it does not declare', async () => {
    await reaches('dashboard', 'plain.service.consul', 3100, 'plain')
  })
  await step('a template lists each instance of a Connect service once', async () => {
    const count = (): Promise<string> => bed.inside('counter-plain', 'cat /local/apis')
    await until(async () => (await count()) === '1', 'it lists one instance', boundMs)
  })
  await step('a job without Connect reaches only the declared ports', async () => {
    await reaches('plain', 'dashboard.service.consul', 9002, 'dashboard')
    const address = (await api()).meshAddress!
    await reaches('dashboard', address, 9001, 'api')
    assert.equal(await answer('plain', address, 9001), '')
    assert.equal(await answer('plain', 'count-api.service.consul', 9001), '')
  })
  await step('the upstream follows its service to each node', async () => {
    const pinned = bed.read('job.yaml').split('---\n')[1]
    for (const node of ['n1', 'n2']) {
      const constraint = `{ attribute: node.name, operator: "=", value: ${node} }`
      bed.write({ 'api.yaml': `${pinned}constraints: [${constraint}]\n` })
      await bed.starling('run api.yaml --yes --wait')
      assert.equal((await api()).node, node)
      await reaches('dashboard', '127.0.0.1', 8080, 'api')
    }
  })
}
