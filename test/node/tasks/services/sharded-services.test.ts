/** The resolver on real cores with two holders for each job, in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { peersOf } from '../../../../node/tasks/services/peers.ts'
import { requireInstances } from '../../../../node/tasks/services/require-instances.ts'
import type { Resolver } from '../../../../node/tasks/services/resolver/resolver.ts'
import { jobKey } from '../../../../protocol/discovery/holders.ts'
import { Lookups, lookedUp } from '../../../../scripts/controller-fuzzer/subjects/lookups.ts'
import type { World } from '../../../../scripts/controller-fuzzer/world/world.ts'
import { withWorld } from '../../world.ts'
import { told } from './told.ts'

const test = suite('sharded services')

interface Scene {
  readonly world: World
  readonly lookups: Lookups
  /** Those of the job `web`. */
  readonly holders: readonly string[]
  /** It neither holds nor runs that job. */
  readonly client: string
  at(id: string): Resolver
  /** Submits a job that offers the service `web`. */
  submit(id: string, count: number, more?: object): void
}

function setHolders(world: World, holders: number | null): void {
  world.agents.ask('n1', { type: 'set-shard-holders', holders, copies: 1 })
}

function withShards(run: (scene: Scene) => Promise<void>) {
  return withWorld(5, async (world) => {
    for (const node of world.nodes()) node.describe({ holdsShards: true })
    await world.advance(2000)
    setHolders(world, 2)
    const web = { ...lookedUp, id: 'web', count: 0, services: [{ name: 'web', port: 'http' }] }
    for (const job of [lookedUp, web]) world.agents.submit('n1', job)
    await world.advance(2000)
    const holders = world.node('n1')!.view().holdersOf('web')!
    const [client, host] = world.nodes().flatMap(({ id }) => (holders.includes(id) ? [] : id))
    const constraints = [{ attribute: 'node.name', operator: '=', value: host }]
    const submit = (id: string, count: number, more = {}): void =>
      void world.agents.submit(host!, { ...web, id, count, constraints, ...more })
    submit('web', 2)
    const lookups = world.use(Lookups)
    lookups.hasNewcomers = false
    for (const node of world.nodes()) lookups.start(node)
    await world.advance(10_000)
    const at = (id: string): Resolver => lookups.resolvers.get(id)!
    await run({ world, lookups, holders, client: client!, at, submit })
  })
}

test(
  'a client follows a service of two jobs at a holder, and gets no records',
  withShards(async ({ world, holders, client, at, submit }) => {
    assert.equal([at(client).demandOf('web'), told(at(client), 'web')], ['unknown', 'unknown'])
    assert.is(told(at(client), 'none'), 'complete replica absent')
    await world.advance(500)
    assert.is(told(at(client), 'web'), 'complete dht 2')
    submit('web-next', 3)
    for (const holder of holders) at(holder).lookUp('web')
    await world.advance(1000)
    for (const holder of holders) at(holder).lookUp('web')
    await world.advance(5000)
    assert.is(told(at(client), 'web'), 'complete dht 5')
    for (const holder of holders) assert.is(told(at(holder), 'web'), 'complete replica 5')
    assert.equal(world.node(client)!.view().allocations({ job: 'web' }), [])
  }),
)

test(
  'the endpoints outlive both holders and a restart',
  withShards(async ({ world, holders, client, at, submit }) => {
    at(client).lookUp('web')
    await world.advance(2000)
    for (const id of holders) world.powerOff(id)
    world.agents.kill(client)
    world.start(client)
    assert.is(told(at(client), 'web'), 'stale cache 2')
    for (let i = 0; i < 200; i++) {
      await world.advance(100)
      assert.match(told(at(client), 'web'), / 2$/)
    }
    submit('web', 3)
    await world.advance(10_000)
    assert.match(told(at(client), 'web'), /^complete \w+ 3$/)
    const other = world.nodes().find(({ id, view }) => !view().holdersOf('web')!.includes(id))!
    at(other.id).lookUp('web')
    await world.advance(1000)
    assert.is(told(at(other.id), 'web'), 'complete dht 3', 'the new holders are in the DHT')
  }),
)

test(
  'without a holder from the DHT, the steward sends the records',
  withShards(async ({ world, lookups, client, at }) => {
    lookups.isDhtDown = true
    at(client).lookUp('web')
    await world.advance(1000)
    assert.is(told(at(client), 'web'), 'complete replica 2')
    lookups.isDhtDown = false
    await world.advance(5000)
    assert.is(told(at(client), 'web'), 'complete dht 2')
  }),
)

test(
  'no proxy loses an endpoint while shards are switched off and on',
  withShards(async ({ world, at }) => {
    const counts = (): number[] =>
      world.nodes().map(({ id }) => at(id).routed(true).service('web')!.endpoints.length)
    counts()
    await world.advance(1000)
    for (const holders of [null, 2]) {
      setHolders(world, holders)
      for (let i = 0; i < 500; i++) {
        await world.advance(20)
        assert.equal(counts(), [2, 2, 2, 2, 2])
      }
    }
  }),
)

test(
  'a subscription ends an hour after its last use',
  withShards(async ({ world, client, at }) => {
    at(client).lookUp('web')
    for (const demand of [undefined, 'idle', 'unknown']) {
      await world.advance(1_250_000)
      assert.is(at(client).demandOf('web'), demand)
    }
    assert.not.ok(at(client).subscribed().includes('web'))
  }),
)

for (const value of ['peers.http', 'endpoints.web', 'service.web'])
  test(
    `a task with ${value} waits for the instances`,
    withShards(async ({ world, client, at }) => {
      const view = world.node(client)!.view()
      const task = { ...view.specs('web')!.spec.tasks[0]!, env: { A: `{starling.${value}}` } }
      const read = (): void =>
        requireInstances(view, at(client), { job: 'web', task, isStarting: false }, false)
      assert.throws(read, ({ code }: { code: string }) => code === 'service-unknown')
      await world.advance(1000)
      read()
      assert.is(peersOf(view, 'web').http!.split(',').length, 2)
    }),
  )

test(
  'all nodes have the slots with addresses',
  withShards(async ({ world, submit }) => {
    submit('web', 2, { slotAddresses: true })
    await world.advance(10_000)
    for (const { view } of world.nodes())
      assert.equal(
        view()
          .slots('web')
          .map(({ endpoints }) => endpoints.length > 0),
        [true, true],
      )
  }),
)

test(
  'a full holder leaves followers of the view to other readers',
  withShards(async ({ world, holders: [holder], at }) => {
    const ask = () => at(holder!).holder.answer(new Map([['none', '']]))
    const answers = Promise.allSettled(Array.from({ length: 100 }, ask))
    world.node(holder!)!.view().follow().close()
    assert.ok((await answers).every(({ value }) => value?.length === 1))
  }),
)

test(
  'names that do not exist cause no subscription',
  withShards(async ({ client, at }) => {
    for (const subject of ['none', jobKey('none')]) {
      await at(client).fetch(subject, 0)
      assert.is(at(client).demandOf(subject), undefined)
      assert.not.ok(at(client).subscribed().includes(subject))
    }
  }),
)

test.run()
