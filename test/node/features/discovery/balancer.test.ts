import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Balancer, keyOf } from '../../../../node/features/discovery/balancer.ts'
import type { Instance, NameTable } from '../../../../node/features/discovery/table.ts'

const balancing = suite('balancer')
const called = 'tcp 10.96.1.2:80'
const places = { here: 'z1', near: 'z1', far: 'z2' }
const nodes: NameTable['nodes'] = Object.fromEntries(
  Object.entries(places).map(([name, zone]) => [name, { name, host: name, zone }]),
)
const all = Object.keys(places)

interface Asked {
  readonly on?: readonly string[]
  readonly weights?: { readonly [node: string]: number }
  readonly isSticky?: boolean
  readonly self?: string
  readonly suspect?: string
  /** This node is in another site than the others. */
  readonly abroad?: string
}

/** A service with an instance on each of these nodes. */
function balancer({
  on = all,
  weights = {},
  isSticky = false,
  self = 'here',
  suspect,
  abroad,
}: Asked): Balancer {
  const instances = on.map(
    (node): Instance => ({ node, host: node, port: 1, weight: weights[node] }),
  )
  const made = new Balancer()
  const service = { name: 'web', address: '10.96.1.2', ports: { 80: instances }, isSticky }
  const seen = Object.entries(nodes).map(([id, node]) => [
    id,
    { ...node, isSuspect: id === suspect, site: id === abroad ? 'shop' : undefined },
  ])
  made.update({ self, services: [service], nodes: Object.fromEntries(seen) })
  return made
}

const first = (of: Balancer, client = '') => of.best(called, client)!

balancing('the nearest of those with the fewest connections comes first', () => {
  const of = balancer({})
  const open = () => {
    const instance = first(of)
    return { node: instance.node, close: of.count(instance) }
  }
  const connections = Array.from({ length: 6 }, open)
  assert.equal(
    connections.map(({ node }) => node),
    ['here', 'near', 'far', 'here', 'near', 'far'],
  )
  connections[2]!.close()
  assert.is(first(of).node, 'far')
  for (const { close } of connections.toSpliced(2, 1)) close()
  assert.is(first(of).node, 'here')
})

balancing('an instance that may be dead comes last', () => {
  for (const isSticky of [false, true]) {
    const of = balancer({ isSticky, suspect: 'here' })
    const tried: string[] = []
    const next = () => {
      const instance = of.best(called, '10.0.0.1', tried)
      if (instance) tried.push(keyOf(instance))
      return instance?.node
    }
    assert.equal(Array.from({ length: 4 }, next).slice(2), ['here', undefined])
  }
})

balancing('a spare one gets a connection only when the others do not answer', () => {
  const of = new Balancer()
  const [own, spare] = ['a', 'b'].map((node) => ({ node, host: node, port: 1 }))
  const instances = [{ ...spare!, isSpare: true }, own!]
  of.update({ services: [{ name: 'api', address: '10.96.1.2', ports: { 80: instances } }], nodes })
  for (let i = 0; i < 3; i++) of.count(own!)
  assert.is(first(of).node, 'a')
  of.distrust(own!)
  assert.is(first(of).node, 'b')
})

balancing('an instance with a greater weight gets more, near or not', () => {
  const of = balancer({ on: ['here', 'far'], weights: { far: 3 } })
  const draws = Array.from({ length: 4000 }, () => {
    const instance = first(of)
    // Connections that stay open change nothing.
    of.count(instance)
    return instance.node
  })
  const share = draws.filter((node) => node === 'far').length / draws.length
  // That is more than seven standard deviations.
  assert.ok(Math.abs(share - 0.75) < 0.05, `${share}`)
})

balancing('a client keeps its instance while others come and go', () => {
  const clients = Array.from({ length: 300 }, (_, i) => `10.0.${i % 7}.${i}`)
  const chosen = (on: string[]) => {
    const of = balancer({ on, isSticky: true })
    return clients.map((client) => first(of, client).node)
  }
  const before = chosen(all)
  for (const node of all) assert.ok(before.filter((each) => each === node).length > 60)
  chosen(['here', 'far']).forEach((node, i) => {
    if (before[i] !== 'near') assert.is(node, before[i])
  })
  const elsewhere = balancer({ isSticky: true, self: 'far' })
  assert.not.equal(
    clients.map((client) => first(elsewhere, client).node),
    before,
  )
})

balancing('another site gets connections only if no instance in this one answers', () => {
  const on = ['near', 'far']
  for (const isSticky of [false, true]) {
    const of = balancer({ on, isSticky, abroad: 'near' })
    for (let i = 0; i < 50; i++) {
      const instance = first(of, `client-${i}`)
      assert.is(instance.node, 'far')
      of.count(instance)
    }
    assert.is(of.best(called, '', [keyOf(first(of))])?.node, 'near')
    of.distrust(first(of))
    assert.is(first(of).node, 'near')
  }
  assert.is(first(balancer({ on, abroad: 'near', suspect: 'far' })).node, 'near')
})

balancing('weights count across sites, so a canary in this site gets only its share', () => {
  const of = balancer({ on: ['near', 'far'], weights: { far: 99 }, isSticky: true, abroad: 'far' })
  const chosen = Array.from({ length: 200 }, (_, i) => first(of, `client-${i}`).node)
  assert.ok(chosen.filter((node) => node === 'near').length < 10)
})

balancing.run()
