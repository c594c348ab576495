/**
 * Two agents with one identity, because a data directory was copied, on one machine and on several. One goes on with
 * its tasks. The other one ends, and its log says what to do. An agent that is started again is not taken for two.
 */

import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { agree, isRunning, nodes, settles, sleeper } from '../../scripts/testbed/client/shapes.ts'
import { whyNoNetBed } from '../../scripts/testbed/netbed.ts'
import { TestBed } from '../../scripts/testbed/test-bed.ts'
import { type Obstacle, skipIf } from '../skip.ts'

const patienceMs = 180_000
const whatToDo =
  /another agent at .+ has this identity.+remove .+identity\.key.+journal.+allocations/

/** The hosts of the cluster that runs now, if it has any. */
let bed: TestBed | undefined

/** `second` is the agent with the identity that is copied. `first` is the only other member that runs. */
type Test = (first: LocalAgent, second: LocalAgent, cluster: LocalCluster) => Promise<void>

/** Runs the tests in their order on one cluster. Each of them leaves two members. */
function runOnOneCluster(
  name: string,
  tests: { readonly [what: string]: Test },
  obstacle?: Obstacle,
  machines?: number,
): void {
  const duplicates = skipIf(obstacle, suite(`e2e/duplicate-agents/${name}`))
  let cluster: LocalCluster | undefined
  duplicates.before(async () => {
    const options = { agents: 2, cpu: 2000, memory: 2048 }
    bed = machines === undefined ? undefined : new TestBed({ ...options, machines })
    cluster = bed?.cluster ?? new LocalCluster(options)
    await cluster.fill()
  })
  duplicates.after(async () => {
    await (bed ?? cluster)?.stop()
  })
  for (const [what, test] of Object.entries(tests))
    duplicates(what, async () => {
      const [first, second] = cluster!.running
      try {
        await test(first!, second!, cluster!)
      } catch (error) {
        for (const agent of cluster!.agents)
          process.stderr.write(`${agent.name}:\n${agent.log().slice(-3000)}\n`)
        throw error
      }
    })
  duplicates.run()
}

/** The next agent of the cluster begins with this one's data directory. */
function copyForNext(cluster: LocalCluster, { data }: LocalAgent, ahead = 1): void {
  cpSync(data, join(cluster.directory, `n${cluster.agents.length + ahead}`), { recursive: true })
}

async function runs(agent: LocalAgent, job: string, count: number): Promise<void> {
  await until(() => isRunning(agent, job, count), `${count} of ${job} run`, patienceMs)
}

async function seesTwo(agent: LocalAgent): Promise<void> {
  await until(async () => (await agent.aliveCount()) === 2, `${agent.name} sees two`, patienceMs)
}

async function endsItself(agent: LocalAgent): Promise<void> {
  await until(() => !agent.isRunning, `${agent.name} ends`, patienceMs)
  assert.is(agent.child?.exitCode, 2)
  assert.match(agent.log(), whatToDo)
}

/** The second agent's directory is copied while its tasks run, and the copy is started after it. */
const copyEnds: Test = async (first, second, cluster) => {
  await first.request('POST', '/v1/jobs', sleeper('web', 4))
  await runs(first, 'web', 4)
  await second.kill()
  copyForNext(cluster, second)
  second.start()
  await cluster.whole()
  await settles(cluster.running, { web: 4 }, patienceMs)
  const tasks = second.taskPids()
  assert.ok(tasks.length > 0)
  const copy = await cluster.add()
  await endsItself(copy)
  assert.equal(second.taskPids(), tasks)
  assert.ok(await isRunning(first, 'web', 4))
  assert.not.match(first.log() + second.log(), 'the node lost its record')
  assert.match(second.log(), 'has the identity of this one')
}

runOnOneCluster('one machine', {
  'an agent that is killed and started again is one agent': async (first, second) => {
    for (let i = 0; i < 3; i++) {
      await second.kill()
      second.start()
      await seesTwo(second)
    }
    assert.not.match(first.log() + second.log(), /identity/)
  },

  'a copy on the same machine ends, and the tasks of the original go on': copyEnds,

  'a copy that becomes a node of its own leaves the tasks of the original alone': async (
    first,
    second,
    cluster,
  ) => {
    const tasks = second.taskPids()
    copyForNext(cluster, second)
    const data = join(cluster.directory, `n${cluster.agents.length + 1}`)
    // Less than it is told to remove: what is left speaks of processes that are not its own.
    rmSync(join(data, 'identity.key'))
    rmSync(join(data, 'journal'), { recursive: true })
    const third = await cluster.add()
    await cluster.whole()
    assert.is((await nodes(first)).length, 3)
    assert.equal(second.taskPids(), tasks)
    assert.ok(await isRunning(first, 'web', 4))
    await third.terminate()
    await seesTwo(first)
  },

  'an agent that comes back from a backup is heard, though it has lived its next life before':
    async (first, second, cluster) => {
      await second.terminate()
      const backup = join(cluster.directory, 'backup')
      cpSync(second.data, backup, { recursive: true })
      const isAlive = async (name: string) =>
        (await nodes(first)).some((node) => node.name === name && node.state === 'alive')
      second.start(['--name', 'later'])
      await until(() => isAlive('later'), 'the first knows its next life', patienceMs)
      await first.request('DELETE', '/v1/jobs/web')
      await second.terminate()
      rmSync(second.data, { recursive: true })
      cpSync(backup, second.data, { recursive: true })
      second.start(['--name', 'restored'])
      await until(() => isAlive('restored'), 'the first knows the restored one', patienceMs)
      await until(() => agree(cluster.running), 'both know the same', patienceMs)
      assert.equal(second.taskPids(), [], 'a job that was deleted meanwhile does not come back')
      assert.is((await second.request('POST', '/v1/jobs', sleeper('next', 4))).status, 201)
      await runs(first, 'next', 4)
    },
})

/** The copy and the original live apart for a while, and each has tasks when they meet. */
function theyMeet(isCopySenior: boolean): Test {
  return async (first, second, cluster) => {
    await second.kill()
    copyForNext(cluster, second)
    bed!.network.part(cluster.agents.length + 1)
    if (!isCopySenior) {
      second.start()
      await seesTwo(second)
    }
    const copy = await cluster.add()
    await until(async () => (await copy.aliveCount()) > 0, 'the copy is up', patienceMs)
    if (isCopySenior) second.start()
    await seesTwo(second)
    const [stays, ends] = isCopySenior ? [copy, second] : [second, copy]
    for (const each of [stays, ends]) {
      await each.request('POST', '/v1/jobs', sleeper(`${copy.name}-on-${each.name}`, 2))
      await until(() => each.taskPids().length > 0, `${each.name} runs something`, patienceMs)
    }
    bed!.network.heal()
    await endsItself(ends)
    assert.equal(ends.taskPids(), [])
    await seesTwo(first)
    assert.ok(stays.isRunning)
    await until(() => agree([first, stays]), 'both know the same', patienceMs)
  }
}

const onHosts: { [what: string]: Test } = {
  'an agent that was killed while its machine was cut off is one agent, though nobody saw its links close':
    async (first, second) => {
      bed!.network.part(2)
      await second.kill()
      bed!.network.heal()
      second.start()
      await seesTwo(second)
      assert.not.match(first.log() + second.log(), /identity/)
    },

  'a copy on another machine ends, and the tasks of the original go on': copyEnds,

  'a copy that was alone meets the original: the later one ends, with its tasks': theyMeet(false),

  'the original meets a copy that has lived longer: the later one ends, with its tasks':
    theyMeet(true),

  'of copies that start at the same time on their machines exactly one stays': async (
    first,
    second,
    cluster,
  ) => {
    await second.kill()
    for (const ahead of [1, 2, 3]) copyForNext(cluster, second, ahead)
    const copies: LocalAgent[] = []
    for (let i = 0; i < 3; i++) copies.push(await cluster.add())
    const alive = () => copies.filter((each) => each.isRunning)
    await until(() => alive().length === 1, 'one is left', patienceMs)
    await seesTwo(alive()[0]!)
    await seesTwo(first)
    assert.is(alive().length, 1)
    for (const each of copies) if (!each.isRunning) await endsItself(each)
  },
}
// Two members and, one after the other, six copies of the second.
runOnOneCluster('hosts of their own', onHosts, whyNoNetBed(), 8)
