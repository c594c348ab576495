/** A rollback must not downgrade the program of a package behind its version check. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const guard = { ifMatch: null, copies: null }

function versionAfterRollback(type, labels, ...commands) {
  const agents = new Agents()
  for (const member of 'ab') agents.start(member)
  const ask = (request) => {
    agents.advance(60_000)
    agents.ask('a', { ...request, ...guard })
  }
  for (const [each, run] of [
    [{ 'package.version': '1.0-1' }, ['old']],
    ...commands.map((command) => [labels, command]),
  ]) {
    const spec = {
      id: 'db',
      type,
      labels: each,
      tasks: [{ name: 'main', process: { command: run } }],
    }
    ask({ type: 'submit-job', mode: 'upsert', spec })
  }
  ask({ type: 'roll-back-job', job: 'db', version: '1' })
  agents.advance(1000)
  return agents.core('a').view().job('db').spec.labels['package.version']
}

for (const type of ['service', 'system'])
  test(`only a finished step between listed versions is kept: ${type}`, () => {
    const step = { 'package.version': '2.0-1', 'package.previous': '1.0' }
    assert.is(versionAfterRollback(type, step, ['new']), '2.0-1')
    assert.is(versionAfterRollback(type, step, ['new'], ['crash', '100', '1']), '2.0-1')
    assert.is(versionAfterRollback(type, step, ['crash', '100', '1']), '1.0-1')
    assert.is(versionAfterRollback(type, { 'package.version': '2.0-1' }, ['new']), '1.0-1')
  })

test.run()
