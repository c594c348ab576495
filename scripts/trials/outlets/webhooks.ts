/** Events have to arrive once while all is well, and at least once when machines die or are cut off. */
import assert from 'node:assert/strict'
import { until } from '../../cluster/cluster.ts'
import { submit } from '../../testbed/client/allocations.ts'
import { runningOf, sleeper } from '../../testbed/client/shapes.ts'
import { step } from '../compose/bed.ts'
import { type Bed, boundMs, figure, note, on, run, taskOf } from './bed.ts'

type Fields = { readonly [name: string]: unknown }

function events({ receivers }: Bed, fields: Fields = {}): Fields[] {
  return receivers
    .lines('hook.out')
    .map((line) => JSON.parse(line))
    .map(({ id, type, seenBy, data }) => ({ id, type, seenBy, ...data }))
    .filter((event) => Object.entries(fields).every(([name, value]) => event[name] === value))
}

/** Waits for such an event, and then until no agent holds any. Returns all such events. */
async function arrived(bed: Bed, fields: Fields): Promise<Fields[]> {
  await until(() => events(bed, fields).length > 0, `${JSON.stringify(fields)} arrives`, boundMs)
  const isSettled = async () => (await figure(bed, 'waiting', 'webhooks/')) === 0
  await until(isSettled, 'no agent holds an event', boundMs, 500)
  return events(bed, fields)
}

export async function tryWebhooks(bed: Bed): Promise<void> {
  await whileAllIsWell(bed)
  await underFaults(bed)
  const all = events(bed)
  const ids = new Set(all.map(({ id }) => id))
  note(`in the whole trial ${all.length} requests had ${ids.size} different ids`)
}

async function whileAllIsWell(bed: Bed): Promise<void> {
  const [first] = bed.machines.cluster.agents
  await step(
    'each event of thirty instances arrives once, and its signature is verified',
    async () => {
      await run(bed, sleeper('many', 30, { cpu: 10, memory: 8 }))
      const running = await runningOf(first!, 'many')
      await bed.machines.starling('stop many --yes')
      await until(
        () => events(bed, { job: 'many', state: 'complete' }).length >= 30,
        'all have ended',
        boundMs,
      )
      const all = await arrived(bed, { job: 'many' })
      assert.equal(
        new Set(all.map(({ id, seenBy, ...event }) => JSON.stringify(event))).size,
        all.length,
      )
      for (const { id: allocation } of running)
        assert.equal(events(bed, { allocation, state: 'running', healthy: true }).length, 1)
      note(`${all.length} events, from ${new Set(all.map(({ seenBy }) => seenBy)).size} agents`)
    },
  )
  await step(
    'a task that crashes again and again, and its failed deployment, are told',
    async () => {
      await submit(first!, sleeper('crash', 1, {}, { update: { minHealthyTime: '1s' } }))
      const isProven = async () =>
        (await first!.get<{ proven: number }>('/v1/jobs/crash')).proven === 1
      await until(isProven, 'its first version has proved itself', boundMs)
      await first!.request('PUT', '/v1/jobs/crash', {
        tasks: [taskOf('process', 'sleep 1; exit 1')],
      })
      assert.equal((await arrived(bed, { job: 'crash', type: 'deployment-changed' })).length, 1)
      await bed.machines.starling('stop crash --yes')
      await arrived(bed, { job: 'crash', change: 'deleted' })
      const all = events(bed, { job: 'crash', type: 'allocation-changed' })
      note(
        `${all.length} events of its instances, ${all.filter((of) => of.seenBy !== of.node).length} from keepers`,
      )
    },
  )
}

async function underFaults(bed: Bed): Promise<void> {
  const { cluster, network } = bed.machines
  const [, second, third] = cluster.agents
  await step(
    'an agent that leaves and comes back is told of once, and so is the end of its task',
    async () => {
      await run(bed, { ...sleeper('pinned', 1), ...on('n2') })
      const before = events(bed, { type: 'member-changed' }).length
      await second!.terminate()
      assert.equal((await arrived(bed, { job: 'pinned', state: 'complete' })).length, 1)
      second!.start()
      await cluster.whole()
      await arrived(bed, {})
      const told = events(bed, { type: 'member-changed' }).slice(before)
      assert.deepEqual(
        told.map(({ node, state }) => `${node} ${state}`),
        ['n2 left', 'n2 alive'],
      )
    },
  )
  await step('what happens on a machine that is cut off arrives when it is back', async () => {
    network.part(3)
    await until(
      () => events(bed, { node: 'n3', state: 'down' }).length > 0,
      'it is missed',
      boundMs,
    )
    await third!.request('POST', '/v1/jobs?w=1', sleeper('apart', 0))
    network.heal()
    await cluster.whole()
    assert.equal((await arrived(bed, { job: 'apart' })).length, 1)
  })
  await step(
    'the receiver is away, one agent is killed and a machine dies: all arrives once',
    async () => {
      const deaths = events(bed, { node: 'n3', state: 'down' }).length
      await bed.receivers.stop('hook')
      for (const agent of cluster.agents) await submit(agent, sleeper(`at-${agent.name}`, 0))
      await third!.killMachine()
      await second!.kill()
      second!.start()
      await cluster.whole()
      bed.receivers.start('hook')
      for (const { name } of cluster.agents)
        assert.equal((await arrived(bed, { job: `at-${name}` })).length, 1)
      assert.equal(events(bed, { node: 'n3', state: 'down' }).length, deaths + 1)
      // Its process for names has outlived it, and ends only with an agent that is stopped.
      third!.start()
      await cluster.whole()
    },
  )
}
