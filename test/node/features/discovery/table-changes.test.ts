import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { NameTable } from '../../../../node/features/discovery/table.ts'
import { changesBetween, withChanges } from '../../../../node/features/discovery/table-changes.ts'

const changing = suite('changes of the table of names')
const web = { name: 'web', address: '10.96.1.1', ports: {} }
const db = { name: 'db', address: '10.96.1.2', ports: { 80: [{ node: 'a', host: 'a', port: 1 }] } }
const empty: NameTable = { services: [], slots: [], resolvers: {}, nodes: {}, jobs: {} }
const before: NameTable = {
  ...{ ...empty, services: [web, db], resolvers: { shop: '10.96.1.3' } },
  ...{ nodes: { a: { name: 'a', host: 'a' } }, jobs: { web: { 0: { node: 'a', ports: {} } } } },
}

changing('only what is different is told', () => {
  const moved = { ...db, ports: { 80: [{ node: 'a', host: 'a', port: 2 }] } }
  const nothing = { slots: {}, resolvers: {}, nodes: {}, jobs: {}, aliases: {} }
  const table: [string, NameTable, object | undefined][] = [
    ['nothing', structuredClone(before), undefined],
    [
      'another port',
      { ...before, services: [web, moved] },
      { ...nothing, services: { db: moved } },
    ],
    ['one service less', { ...before, services: [db] }, { ...nothing, services: { web: null } }],
    [
      'a slot more',
      { ...before, slots: [{ ...web, name: 'web#0' }] },
      { ...nothing, services: {}, slots: { 'web#0': { ...web, name: 'web#0' } } },
    ],
  ]
  for (const [name, after, expected] of table)
    assert.equal(changesBetween(before, after), expected, name)
})

changing('the table with the changes is the new one', () => {
  const tables = [empty, before, { ...before, services: [web], nodes: {} }]
  for (const from of tables)
    for (const to of tables) {
      const changes = changesBetween(from, to)
      assert.equal(changes ? withChanges(from, changes) : from, to)
    }
})

changing.run()
