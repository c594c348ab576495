import { spawnSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { footprintOf } from '../../../../node/features/discovery/footprint.ts'
import { connectionsIn } from '../../../../node/features/discovery/kernel-connections.ts'
import { type Rules, rulesFor, tableFor } from '../../../../node/features/discovery/kernel-rules.ts'
import type { Instance, NameTable } from '../../../../node/features/discovery/table.ts'
import { commandsFor } from '../../../../node/features/host-state/nft-table.ts'
import { usualRange } from '../../../../protocol/discovery/address-range.ts'
import { whyNoNamespace } from '../../../../scripts/testbed/shell-scripts.ts'
import { needsNft } from '../../../e2e/beds/firewall.ts'
import { skipIf } from '../../../skip.ts'

const kernel = suite('rules of the kernel')
const footprint = footprintOf(usualRange)
const changes = (before: Rules | undefined, after: Rules) =>
  commandsFor('ip starling', before && tableFor(footprint, before), tableFor(footprint, after))
const nodes: NameTable['nodes'] = {
  here: { name: 'here', host: '10.0.0.1', zone: 'z1' },
  near: { name: 'near', host: '10.0.0.2', zone: 'z1' },
  far: { name: 'far', host: '10.0.0.3', zone: 'z2' },
  farther: { name: 'farther', host: '10.0.0.4' },
  abroad: { name: 'abroad', host: '10.0.0.6', site: 'shop' },
  silent: { name: 'silent', host: '10.0.0.5', isSuspect: true },
}

function on(node: string, more: Partial<Instance> = {}): Instance {
  return { node, host: nodes[node]!.host, port: 2000, ...more }
}

function rules(instances: readonly Instance[], isSticky = false): Rules {
  const service = { name: 'web', address: '10.96.1.2', ports: { 80: instances }, isSticky }
  return rulesFor({ self: 'here', services: [service], nodes })
}

kernel('only the easy cases have rules', () => {
  const table: [string, Rules, string | undefined][] = [
    ['one elsewhere', rules([on('far')]), 'dnat to 10.0.0.3:2000'],
    [
      'by weight',
      rules([on('far', { weight: 3 }), on('farther')]),
      'dnat ip to numgen random mod 4 map { 0-2 : 10.0.0.3 . 2000, 3-3 : 10.0.0.4 . 2000 }',
    ],
    ['its own site first', rules([on('abroad'), on('far')]), 'dnat to 10.0.0.3:2000'],
    ['only in another site', rules([on('abroad')]), 'dnat to 10.0.0.6:2000'],
    ['a suspect in its own site', rules([on('abroad'), on('silent')]), undefined],
    ['none', rules([]), undefined],
    ['one here, which is preferred', rules([on('far'), on('here')]), undefined],
    ['one in the zone, which is preferred', rules([on('far'), on('near')]), undefined],
    ['one that may be dead', rules([on('far'), on('silent')]), undefined],
    ['sticky', rules([on('far')], true), undefined],
    ['known by name', rules([on('far', { host: 'n3.example' })]), undefined],
  ]
  for (const [name, found, expected] of table)
    assert.is(found.get('10.96.1.2 . 80'), expected, name)
})

kernel('a change touches only what is different', () => {
  const before = new Map([
    ['10.96.1.2 . 80', 'a'],
    ['10.96.1.3 . 80', 'b'],
  ])
  const after = new Map([
    ['10.96.1.2 . 80', 'a'],
    ['10.96.1.4 . 80', 'c'],
  ])
  assert.equal(changes(before, after).trim().split('\n'), [
    'add chain ip starling to-10.96.1.4-80',
    'add rule ip starling to-10.96.1.4-80 meta l4proto tcp c',
    'delete element ip starling services { 10.96.1.3 . 80 }',
    'add element ip starling services { 10.96.1.4 . 80 : goto to-10.96.1.4-80 }',
    'flush chain ip starling to-10.96.1.3-80',
    'delete chain ip starling to-10.96.1.3-80',
  ])
  assert.is(changes(after, after), '')
})

/** Connects to a service that it serves itself, gives the rules to the kernel, and sends something. */
const client = `const { connect, createServer } = require('node:net')
const [commands, address] = process.argv.slice(1)
const end = (said) => process.stdout.write(said, () => process.exit())
createServer((client) => client.once('data', end)).listen(80, address, () => {
  const client = connect(80, address).once('error', ({ code }) => end(code))
  client.once('connect', () => {
    require('node:child_process').spawnSync('nft', ['-f', '-'], { input: commands })
    client.write('served')
  })
})`

const withRules = skipIf(needsNft || whyNoNamespace(), kernel)

withRules('what began before there were rules stays where it is', () => {
  const address = '10.96.1.2'
  const elsewhere = new Map([[`${address} . 80`, `dnat to ${address}:81`]])
  const commands = changes(undefined, elsewhere)
  const script = 'ip link set lo up && ip addr add "$3" dev lo && exec "$0" -e "$1" "$2" "$3"'
  const command = ['--net', 'sh', '-c', script, process.execPath, client, commands, address]
  const { stdout, stderr } = spawnSync('unshare', command, { encoding: 'utf8' })
  assert.is(stdout, 'served', stderr)
})

kernel('finds the connections that it passes on in what the kernel remembers', () => {
  const line = (called: string, answering: string, port: number, state = 'ESTABLISHED') =>
    `ipv4 2 tcp 6 9 ${state} src=169.254.96.1 dst=${called} sport=${port} dport=80 ` +
    `src=${answering} dst=10.0.0.1 sport=2000 dport=${port} mark=0`
  const remembered = [
    line('10.96.1.2', '10.0.0.3', 5),
    line('10.96.1.2', '10.0.0.3', 6, 'SYN_SENT'),
    line('10.96.1.2', '10.0.0.4', 7),
    line('10.0.0.3', '10.0.0.3', 8),
    line('10.96.1.2', '10.0.0.3', 9).replace('tcp 6', 'udp 17'),
  ]
  assert.equal(connectionsIn(remembered.join('\n'), usualRange), [
    { host: '10.0.0.3', port: 2000, name: '( dst 10.96.1.2:80 and sport = :5 )' },
    { host: '10.0.0.4', port: 2000, name: '( dst 10.96.1.2:80 and sport = :7 )' },
  ])
})

kernel.run()
