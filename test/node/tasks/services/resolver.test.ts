/** The resolver on real cores in virtual time. n3 never catches up, so it has to subscribe. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { resolvedView } from '../../../../node/tasks/services/find-service.ts'
import type { Resolver } from '../../../../node/tasks/services/resolver/resolver.ts'
import { announcersOf } from '../../../../protocol/discovery/holders.ts'
import { Lookups, lookedUp } from '../../../../scripts/controller-fuzzer/subjects/lookups.ts'
import type { World } from '../../../../scripts/controller-fuzzer/world/world.ts'
import { withWorld } from '../../world.ts'
import { told } from './told.ts'

const test = suite('resolver')

function withResolvers(run: (world: World, at: (id: string) => Resolver) => Promise<void>) {
  return withWorld(3, async (world) => {
    world.agents.submit('n1', lookedUp)
    await world.advance(10_000)
    const lookups = world.use(Lookups)
    lookups.hasNewcomers = true
    for (const node of world.nodes()) lookups.start(node)
    await world.advance(2000)
    await run(world, (id) => lookups.resolvers.get(id)!)
  })
}

test(
  'a subscriber hears of changes, and of absence only from a holder',
  withResolvers(async (world, at) => {
    assert.equal([told(at('n1')), told(at('n3'))], ['complete replica 2', 'complete dht 2'])
    assert.is(told(at('n3'), 'none'), 'unknown')
    const inTemplate = () => resolvedView(world.node('n3')!.view(), at('n3')).service('none')
    assert.throws(inTemplate, ({ code }: { code: string }) => code === 'service-unknown')
    world.agents.submit('n1', { ...lookedUp, count: 5 })
    await world.advance(2000)
    assert.equal(
      [told(at('n3')), told(at('n3'), 'none')],
      ['complete dht 5', 'complete dht absent'],
    )
    assert.is(inTemplate(), undefined)
  }),
)

test(
  'the last answer outlives the holders and a restart, for an hour',
  withResolvers(async (world, at) => {
    for (const id of ['n1', 'n2', 'n3']) world.agents.kill(id)
    world.start('n3')
    await world.advance(100)
    assert.match(told(at('n3')), /^stale cache [12]$/)
    await world.advance(3_700_000)
    assert.is(told(at('n3')), 'unknown')
  }),
)

test(
  'a node that restarts alone works with its replica',
  withResolvers(async (world, at) => {
    for (const id of ['n1', 'n2', 'n3']) world.powerOff(id)
    world.start('n2')
    assert.is(told(at('n2'), 'none'), 'unknown')
    await world.advance(600_000)
    assert.equal(
      [told(at('n2')), told(at('n2'), 'none')],
      ['stale replica 2', 'stale replica absent'],
    )
  }),
)

test(
  'subscriptions and announcers have a limit',
  withResolvers(async (_, at) => {
    const names = Array.from({ length: 2000 }, (_, i) => `s${i}`)
    for (const name of names) at('n3').lookUp(name)
    assert.ok(at('n3').subscribed().length < 400)
    assert.is(at('n3').subscribed().at(-1), names.at(-1))
    assert.is(announcersOf(names).length, 5)
  }),
)

test(
  'a holder that may be behind still answers, but denies nothing',
  withResolvers(async (world, at) => {
    for (const id of ['n1', 'n2']) world.node(id)!.describe({ isBehind: true })
    at('n3').lookUp('none')
    await world.advance(5000)
    assert.equal([told(at('n3')), told(at('n3'), 'none')], ['stale dht 2', 'unknown'])
  }),
)

test.run()
