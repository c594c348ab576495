/** Which firewalls the doctor finds in a ruleset, and what it advises. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  inFilterTable,
  inIptables,
  inNftables,
} from '../../../../node/features/doctor/connections/firewalls.ts'
import { blockedPaths } from '../../../../node/features/doctor/rules/firewalls.ts'

const firewalls = suite('firewalls')
const brief = (found) => found.map((each) => Object.values(each).join(' '))

firewalls('ufw and iptables count, but neither Docker nor a disabled ufw', () => {
  const idle = [
    ':FORWARD DROP [0:0]',
    ':DOCKER-USER - [0:0]',
    '-A FORWARD -j DOCKER-USER',
    '-A FORWARD -j DOCKER',
    '-A DOCKER ! -i docker0 -j DROP',
    '-A INPUT -j ufw-before-input',
  ]
  const found = (...more: string[]) => brief(inIptables([...idle, ...more].join('\n')))
  assert.equal(found(), [])
  assert.equal(found('-A DOCKER-USER -j REJECT --reject-with tcp-reset'), ['iptables forward'])
  assert.equal(found(':INPUT DROP [0:0]', '-A ufw-before-input -i lo -j ACCEPT'), [
    'ufw input',
    'ufw forward',
  ])
})

firewalls('a foreign table counts if a base chain leads to a drop', () => {
  const table = (name: string, chain: string, verdict: string) =>
    `table ${name} {\n\tchain ${chain} {\n\t\ttype filter hook input priority 0; policy accept;\n` +
    `\t\tjump more\n\t}\n\tchain more {\n\t\t${verdict}\n\t}\n}\n`
  const ruleset = [
    table('inet starling_mesh_abcdef', 'deliver', 'drop'),
    table('ip filter', 'INPUT', 'drop'),
    table('inet open', 'input', 'accept'),
    table('inet firewalld', 'filter_INPUT', 'reject with icmpx admin-prohibited'),
    table('inet filter', 'entry', 'drop'),
  ]
  assert.equal(brief(inNftables(ruleset.join(''))), [
    'firewalld input',
    'nftables input inet filter entry',
  ])
})

firewalls('the table of iptables counts also where only nft can list it', () => {
  const found = (chains: object): string[] => {
    const docker = { FORWARD: 'policy drop; jump DOCKER', DOCKER: 'drop', 'DOCKER-USER': 'return' }
    const texts = Object.entries({ ...docker, ...chains }).map(
      ([name, rules]) => `\tchain ${name} {\n\t\t${rules}\n\t}\n`,
    )
    return brief(inFilterTable(`table ip filter {\n${texts.join('')}}\n`))
  }
  assert.equal(found({}), [])
  assert.equal(found({ INPUT: 'policy drop;' }), ['nftables input ip filter INPUT'])
  assert.equal(found({ INPUT: 'policy drop;', 'ufw-before-input': 'jump ufw-user-input' }), [
    'ufw input',
    'ufw forward',
  ])
})

firewalls('the advice for a forward chain has all rules of the manual', () => {
  const target = { kind: 'instance', host: '10.112.0.2', port: 80 }
  const checkup = {
    connections: [{ nodeId: 'a', from: 'web', target, result: 'silent' }],
    firewalls: [{ kind: 'nftables', hook: 'forward', table: 'inet filter', chain: 'forward' }],
  }
  const nodes = [{ id: 'a', state: 'alive', body: { name: 'n1' }, checkup }]
  const advice = (isOn: boolean): string => blockedPaths({ nodes, mesh: { isOn } })[0]!.todo
  const rule = /nft 'insert rule inet filter forward [^']*'/g
  assert.equal(
    advice(true).match(rule),
    readFileSync('docs/operations/firewalls.md', 'utf8').match(rule),
  )
  assert.not.match(advice(false), 'dnat')
})

firewalls.run()
