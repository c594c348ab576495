import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { Census } from '../../../protocol/membership/census.ts'
import { MemberTable } from '../../../protocol/membership/member-table.ts'
import { Neighbourhood } from '../../../protocol/membership/neighbourhood.ts'
import { ProbeRings } from '../../../protocol/membership/ring.ts'

const test = suite('membership/census')

test('the counts do not visit the members that are well', () => {
  const around = new Neighbourhood(defaultConfig, 'm0', new ProbeRings(1, 1))
  const [suspects, doubted] = [new Set(['m1', 'm3']), ['m1', 'm2', 'm3', 'unknown']]
  let visits = 0
  const isSuspect = (member: string): boolean => {
    visits++
    return suspects.has(member)
  }
  const census = new Census(new MemberTable(), around, isSuspect, () => doubted)
  for (let i = 0; i < 100; i++) census.hold({ member: `m${i}`, incarnation: 0, state: 'alive' })
  for (const member of ['m3', 'm4']) census.hold({ member, incarnation: 1, state: 'down' })
  census.hold({ member: 'm5', incarnation: 1, state: 'left' })
  visits = 0
  assert.equal(census.counts(), { alive: 96, suspect: 1, down: 2, left: 1 })
  assert.ok(visits <= doubted.length, `it has visited ${visits} members`)
})

test.run()
