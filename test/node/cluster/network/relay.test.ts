/**
 * Members on the loopback that reach each other through relays. A member is behind NAT here if the others know only a
 * wrong address of it. test/e2e/nat.test.ts has real NATs.
 */
import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { firstOf } from '../../../../node/base/first-of.ts'
import type { KnownNode, NetworkInit } from '../../../../node/cluster/network/network.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import {
  bytes,
  member,
  type TestMember,
  until,
} from '../../../../scripts/testbed/network-members.ts'

const relays = suite('network/relay')
const nobodyThere = ['/ip4/127.0.0.1/tcp/1']
const members = new Map<MemberId, TestMember>()
const addresses = new Map<MemberId, string[]>()
const sites = new Map<MemberId, string>()
const revoked = new Set<MemberId>()
const strangers: TestMember[] = []

relays.after.each(async () => {
  await Promise.all([...members.values(), ...strangers].map(({ network }) => network.stop()))
  for (const each of [members, addresses, sites, revoked]) each.clear()
})

/** The records reach everybody at once. */
function nodeOf(id: MemberId): KnownNode | undefined {
  const state = members.get(id)?.network.relayState()
  const labels = { site: sites.get(id) ?? '' }
  const body = { name: id, host: '127.0.0.1', labels, dialsRelays: true, ...state }
  return state && { id, isAlive: true, body }
}

/** `at` are the addresses in its record. `addressesOf` is what it knows of the records of all. */
async function add(
  options: Partial<NetworkInit> = {},
  at?: string[],
  addressesOf = (id: MemberId) => addresses.get(id) ?? [],
): Promise<TestMember> {
  const made = await member(members.size + 1, options, {
    nodeOf,
    nodes: () => [...members.keys()].flatMap((id) => nodeOf(id) ?? []),
    addressesOf,
    refusalOf: (id) => (revoked.has(id) ? 'its node was revoked' : undefined),
  })
  members.set(made.id, made)
  addresses.set(made.id, at ?? made.network.addresses())
  return made
}

const hidden = (at = nobodyThere): Promise<TestMember> => add({ relay: 'always' }, at)
const relaysOf = ({ network }: TestMember) => [...(network.relayState().relays ?? [])].sort()

async function hasRelays(of: TestMember, ...wanted: TestMember[]): Promise<void> {
  const ids = String(wanted.map(({ id }) => id).sort())
  await until(() => String(relaysOf(of)) === ids, 'it has its relays')
}

relays('messages and streams pass a relay, and the path is known', async () => {
  const [p, a, b] = [await add(), await hidden(), await hidden()]
  await Promise.all([hasRelays(a, p), hasRelays(b, p)])
  assert.equal(a.network.pathTo(b.id), { kind: 'none' })
  a.network.send(b.id, bytes('hello'))
  await until(() => b.received.length > 0, 'the message arrives')
  assert.equal([b.received, p.received], [[{ from: a.id, text: 'hello' }], []])
  const { latencyMs, ...path } = await a.network.measurePath(b.id)
  assert.equal(path, { kind: 'relayed', via: p.id })
  assert.type(latencyMs, 'number')
  // More than a connection has streams.
  for (let i = 0; i < 150; i++) assert.is((await p.network.measurePath(a.id)).kind, 'direct')
  assert.is(p.network.pathTo(a.id).observedHost, '127.0.0.1')

  // It is more than a relay may hold, and than the library lets through by default.
  const sent = randomBytes(40 * 2 ** 20)
  b.onStream = (stream) => stream.end(sent)
  assert.ok(sent.equals(await buffer(await a.network.openStream(b.id))))
})

relays('a node that cannot be dialled finds that out, and says so', async () => {
  const [p, a] = [await add(), await add({}, nobodyThere)]
  a.network.keepLinks([p.id])
  await hasRelays(a, p)
  assert.equal(
    a.network.conditions().map(({ code }) => code),
    ['not-dialable'],
  )
  addresses.set(a.id, a.network.addresses())
  a.network.noteOwnAddressChanged()
  await until(() => a.network.relayState().offersRelay === true, 'it needs no relay')
  assert.equal([a.network.conditions(), p.network.relayState()], [[], { offersRelay: true }])
})

relays('a peer with an outdated record of a node does not make it use relays', async () => {
  let readsOfOutdated = 0
  const outdatedAt = (id: MemberId) => {
    if (!members.has(id) || id === p.id) return addresses.get(id) ?? []
    readsOfOutdated++
    return nobodyThere
  }
  const p = await add({}, undefined, outdatedAt)
  const a = await add()
  a.network.keepLinks([p.id])
  const isDecided = () => a.network.relayState().relays !== undefined
  await until(() => readsOfOutdated >= 3 || isDecided(), 'p was asked three times')
  assert.equal([a.network.conditions(), a.network.relayState()], [[], { offersRelay: true }])
})

relays("another agent at a node's address does not make it dialable", async () => {
  const p = await add()
  const a = await add({}, p.network.addresses())
  a.network.keepLinks([p.id])
  await hasRelays(a, p)
})

relays('a stranger at a private address is passed over, and is not reported', async () => {
  const stranger = await member(99, { clusterKey: new Uint8Array(32).fill(9) })
  strangers.push(stranger)
  const [p, a, b] = [await add(), await hidden(), await hidden(stranger.network.addresses())]
  await hasRelays(b, p)
  assert.is((await a.network.measurePath(b.id)).kind, 'relayed')
  await until(() => stranger.reports.length > 0, 'the stranger was tried')
  assert.equal([a.network.conditions(), a.network.takeRejections()], [[], []])
  revoked.add(b.id)
  p.network.cut(b.id)
  assert.is(await a.network.knock(b.id), false)
})

relays('nodes of one LAN need no relay for each other, and a circuit gives way', async () => {
  const [a, b] = [await add({ relay: 'always' }), await add({ relay: 'always' })]
  assert.is((await a.network.measurePath(b.id)).kind, 'direct')
  const [p, q, c] = [await add(), await add({ relay: 'off' }), await hidden()]
  await hasRelays(c, p)
  q.network.send(c.id, bytes('through p'))
  await until(() => q.network.pathTo(c.id).kind === 'direct', 'c has dialled back')
  assert.equal(c.received, [{ from: q.id, text: 'through p' }])
})

relays('the relays of its own site come first, and a lost one is replaced', async () => {
  const [far, near, nearToo] = [await add(), await add(), await add()]
  const [a, b] = [await hidden(), await hidden()]
  for (const { id } of [near, nearToo, b]) sites.set(id, 'office')
  await hasRelays(b, near, nearToo)
  assert.is(await a.network.knock(b.id), true)
  await near.network.stop()
  await hasRelays(b, far, nearToo)
  await nearToo.network.stop()
  assert.is((await a.network.measurePath(b.id)).via, far.id)
})

relays('a newcomer without a relay answers the knock, until it is down', async () => {
  const [a, b] = [await hidden(), await hidden()]
  a.network.noteMember(b.id, true)
  assert.is(await a.network.knock(b.id), true)
  a.network.noteMember(b.id, false)
  assert.is(await a.network.knock(b.id), false)
})

relays('a revoked node is refused on a circuit too, and loses its relay', async () => {
  const [p, a, b] = [await add(), await hidden(), await hidden()]
  await Promise.all([hasRelays(a, p), hasRelays(b, p)])
  assert.is((await a.network.measurePath(b.id)).kind, 'relayed')
  revoked.add(a.id)
  // The relay has not closed its connection yet.
  b.network.cut(a.id)
  await until(() => !a.network.isLinked(b.id), 'the circuit has closed')
  assert.is((await a.network.measurePath(b.id)).kind, 'none')
  p.network.cut(a.id)
  assert.is((await b.network.measurePath(a.id)).kind, 'none')
})

relays('the first way that works wins, and only the others are aborted', async () => {
  const signals: AbortSignal[] = []
  const way = (result: Promise<string>) => (signal: AbortSignal) => {
    signals.push(signal)
    return result
  }
  const failing = () => Promise.reject(new Error('refused'))
  const limit = new AbortController()
  const ways = [way(new Promise(() => {})), failing, way(Promise.resolve('third')), failing]
  assert.is(await firstOf(ways, 1, limit.signal), 'third')
  limit.abort()
  assert.equal(
    signals.map(({ aborted }) => aborted),
    [true, false],
  )
  const never = new AbortController().signal
  assert.is(await firstOf([failing, failing], 60_000, never).catch(String), 'Error: refused')
})

relays.run()
