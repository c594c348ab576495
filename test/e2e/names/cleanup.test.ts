/** The names process outlives a killed agent. A local cluster must end it all the same. */

import { readdirSync, readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { enterSealedNetwork, isSealed } from '../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../skip.ts'
import { web } from './web.ts'

enterSealedNetwork()
const missing = isSealed() ? undefined : 'this machine cannot make network namespaces'
const test = skipIf(missing, suite('e2e/names/cleanup'))

/** It is empty once the process has ended. */
function commandOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
  } catch {
    return ''
  }
}

function namesProcessOf(agent: number): number | undefined {
  return readdirSync(`/proc/${agent}/task`)
    .flatMap((task) => readFileSync(`/proc/${agent}/task/${task}/children`, 'utf8').split(' '))
    .map(Number)
    .find((pid) => commandOf(pid).includes('discovery/process.'))
}

async function withKilledAgent(cidr: string): Promise<[LocalCluster, number]> {
  const flags = ['--service-discovery', 'auto', '--service-cidr', cidr]
  const cluster = await LocalCluster.start({ agents: 1, flags })
  const agent = cluster.agents[0]!
  await agent.request('POST', '/v1/jobs', web(0, 'n1'))
  await until(() => namesProcessOf(agent.pid) !== undefined, 'the names process runs', 30_000)
  const pid = namesProcessOf(agent.pid)!
  await agent.kill()
  return [cluster, pid]
}

test('each cluster ends its own names process, when it stops or when the program exits', async () => {
  const [first, ofFirst] = await withKilledAgent('10.96.0.0/12')
  const [second, ofSecond] = await withKilledAgent('100.64.0.0/12')
  try {
    await first.stop()
    assert.is(commandOf(ofFirst), '')
    assert.is.not(commandOf(ofSecond), '')
    second.endAtOnce()
    await until(() => commandOf(ofSecond) === '', 'the second has ended', 30_000)
  } finally {
    for (const pid of [ofFirst, ofSecond]) if (commandOf(pid) !== '') process.kill(pid)
  }
})

test.run()
