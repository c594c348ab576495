import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  choiceAtStart,
  choiceOf,
  leaderOf,
  type Voice,
} from '../../../../node/features/ranges/agreement.ts'
import { chooseRange, collisionWith } from '../../../../node/features/ranges/choice.ts'
import { type MachineTables, usesIn } from '../../../../node/features/ranges/machine-use.ts'

const ranges = suite('ranges')
const [usual, next] = ['10.96.0.0/12', '10.48.0.0/12']
const wide = '10.0.0.0/8 dev tun0\n172.17.0.0/16 dev docker0'
const socket = (peer: string, state = '01') => `  0: 0100420A:0016 ${peer}:9C40 ${state} 0:0`
const ours = '10.96.0.10 via 169.254.96.2 dev starling0 proto 216'

const machines: [string, Partial<MachineTables>, chosen: string, collides: boolean][] = [
  ['a default route', { routes: 'default via 192.0.2.1 dev eth0' }, usual, false],
  ['a gateway', { routes: 'default via 10.100.0.1 dev eth0 onlink' }, next, true],
  ['an address', { interfaces: [{ name: 'eth0', address: '10.100.0.2' }] }, next, true],
  ['another table', { routes: '10.100.3.0/24 dev vpn0 table 52' }, next, true],
  ['a black hole', { routes: 'blackhole 10.96.0.0/12' }, next, true],
  ['a resolver', { resolvers: 'nameserver 127.0.0.53\nnameserver 10.100.0.2' }, next, true],
  ['a comment', { resolvers: '# nameserver 10.100.0.2' }, usual, false],
  ['the resolver of a pod', { resolvers: 'nameserver 10.96.0.10' }, next, true],
  [
    'our own addresses',
    { routes: ours, resolvers: 'nameserver 10.96.0.10', sockets: socket('0A00600A') },
    usual,
    false,
  ],
  ['a connection', { sockets: socket('0200640A') }, next, false],
  ['an IPv6 socket', { sockets: socket('0000000000000000FFFF00000200640A') }, next, false],
  ['a closed connection', { sockets: socket('0200640A', '06') }, usual, false],
  ['a wide route', { routes: wide }, '100.64.0.0/12', false],
  [
    'no free range',
    { routes: wide, interfaces: [{ name: 'tailscale0', address: '100.99.1.1' }] },
    usual,
    false,
  ],
]

for (const [name, tables, chosen, collides] of machines)
  ranges(`a machine with ${name}`, () => {
    const uses = usesIn({ interfaces: [], routes: '', resolvers: '', sockets: '', ...tables })
    assert.is(chooseRange(usual, uses, []), chosen)
    assert.is(collisionWith(usual, uses) !== undefined, collides)
  })

ranges('a node follows the cluster, and no newcomer moves it', () => {
  const first: Voice = { id: 'z', cidr: usual, source: 'proposal', joins: false }
  const joiner: Voice = { id: 'a', cidr: next, source: 'proposal', joins: true }
  const flagged: Voice = { ...joiner, source: 'flag' }
  const older: Voice = { ...choiceOf({}), id: 'y', joins: true }
  assert.is(leaderOf([joiner, first], false), first)
  assert.is(leaderOf([flagged, first], false), first)
  assert.is(leaderOf([{ ...first, joins: true }, joiner], false), joiner)
  assert.is(leaderOf([{ ...first, cidr: next }, older], false), older)
  assert.is(leaderOf([flagged, older, { ...older, id: 'yy' }], true), older)
})

ranges('a restart keeps a chosen range, and drops that of a removed flag', () => {
  const chosen = { serviceCidr: next, hasCausalContext: true }
  const after = (stored) => choiceAtStart(undefined, stored).cidr
  assert.is(after(chosen), next)
  assert.is(after({ ...chosen, serviceCidrSource: 'flag' }), usual)
  assert.is(after({ serviceCidr: next }), usual)
})

ranges.run()
