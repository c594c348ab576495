/** Which jobs are under a network policy, and which get an address of their own. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { canHaveAddress, wantsAddress } from '../../../protocol/network-policy/own-address.ts'
import { isUnderPolicy, restrictionsOf } from '../../../protocol/network-policy/restrictions.ts'
import { isPublished } from '../../../protocol/records/job/task.ts'
import { container, jobOf, recordsOf } from './fixture.ts'

const program = (process: object = {}) => ({ name: 'p', process: { command: ['a'], ...process } })
const withTasks = (...tasks: object[]) => jobOf('a', { tasks })

test('a port is published by a fixed number, unless it says otherwise', () => {
  const ports = [{}, { host: 80 }, { host: 80, public: false }, { public: true }]
  assert.equal(ports.map(isPublished), [false, true, false, true])
})

test('an instance gets an address if its tasks can share one', () => {
  const group = { network: 'group' }
  assert.ok(wantsAddress(withTasks(container('a')), false))
  assert.ok(wantsAddress(withTasks(container('a', group), container('b', group)), false))
  assert.ok(wantsAddress(withTasks(container('a'), container('b', {}, { role: 'init' })), false))
  assert.not(canHaveAddress(withTasks(container('a'), container('b'))))
  assert.not(canHaveAddress(withTasks(container('a'), program())))
  assert.not(canHaveAddress(withTasks(container('a', { network: 'host' }))))
})

test('a process gets an address on request, or under a policy', () => {
  assert.not(wantsAddress(withTasks(program()), false))
  assert.ok(wantsAddress(withTasks(program()), true))
  assert.ok(wantsAddress(withTasks(program({ ownAddress: true })), false))
})

test('isolation covers subfolders, and a policy only its own folder', () => {
  const records = recordsOf({
    'isolation/shop': { allow: [] },
    'isolation/gone': null,
    'network-policy/blog/db': { match: [{ key: 'db', operator: 'exists' }], egress: [] },
    'network-policy/default/all': { match: [], ingress: [] },
  })
  const isUnder = (id: string) => isUnderPolicy(jobOf(id, { labels: { db: '' } }), records)
  const ids = ['shop/a', 'shop/eu/a', 'shopping/a', 'gone/a', 'blog/a', 'blog/eu/a', 'a']
  assert.equal(ids.filter(isUnder), ['shop/a', 'shop/eu/a', 'blog/a', 'a'])
  assert.not(isUnderPolicy(jobOf('blog/a'), records))
})

test('a policy with an unknown field closes its folder', () => {
  const records = recordsOf({ 'network-policy/shop/new': { match: [], deny: [] } })
  assert.equal(restrictionsOf(jobOf('shop/a'), records), { ingress: [[]], egress: [[]] })
})

test.run()
