/** An update of a system job asks for more than some nodes have. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const test = suite('oversized system jobs')
const logs = (version, cpu) => ({
  id: 'logs',
  type: 'system',
  tasks: [{ name: 'main', process: { command: [version] }, resources: { cpu } }],
})

for (const [cpu, expected] of [
  [9000, ['old', 'old', 'old']],
  [2000, ['new', 'new', 'old']],
])
  test(`nodes with less than ${cpu} millicores keep the old version`, () => {
    const agents = new Agents({ isQuiet: true })
    for (const member of 'abc') agents.start(member, { cpu: member === 'a' ? 1000 : 4000 })
    agents.advance(5000)
    agents.submit('a', logs('old', 100))
    agents.advance(20_000)
    const view = agents.core('a').view()
    const planned = view.plan(logs('new', cpu), null).slots.find(({ from }) => from === 'a')
    agents.submit('a', logs('new', cpu))
    agents.advance(60_000)
    assert.equal(agents.running('logs'), expected)
    const { count, proven } = view.job('logs')
    assert.equal([count, proven], [3, expected.filter((each) => each === 'new').length])
    assert.match(view.why('logs').note, 'is too small')
    assert.match(planned.waitsFor, 'cpu')
  })

test.run()
