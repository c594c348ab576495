/** A change from before an agent's start has no event there. The files of its tasks must follow it all the same. */
import { globSync, readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said } from '../../scripts/testbed/client/command-line.ts'

const test = suite('e2e/late-changes')

test('a file follows a variable that was set while its agent was down', async () => {
  const cluster = await LocalCluster.start({ agents: 2 })
  try {
    const [first, second] = cluster.agents
    const set = async (name, value) => {
      const answer = await fetch(`${first.api}/v1/variables/${name}?w=1`, {
        method: 'PUT',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ value }),
      })
      assert.ok(answer.ok, await answer.text())
    }
    const names = Array.from({ length: 16 }, (_, i) => `limit-${i}`)
    const text = names.map((name) => `{starling.var.${name}}`).join('')
    const job = {
      id: 'web',
      constraints: [{ attribute: 'node.name', operator: '=', value: second.name }],
      update: { minHealthyTime: '0s' },
      tasks: [
        {
          name: 'main',
          process: { command: ['sleep', '600'] },
          files: [{ path: 'limits', text, onChange: 'nothing' }],
        },
      ],
    }
    const contents = () =>
      globSync(`${second.data}/**/limits`).map((it) => readFileSync(it, 'utf8'))
    for (const name of names) await set(name, 'a')
    await said(first, 'run - --wait --timeout 60s', JSON.stringify(job))
    assert.equal(contents(), ['a'.repeat(names.length)])
    await second.kill()
    // These make the agent catch up for longer than the events of its start last.
    for (let i = 0; i < 1000; i++) await set(`other-${i}`, 'x'.repeat(15_000))
    for (const name of names) await set(name, 'b')
    second.start()
    await until(() => contents().join() === 'b'.repeat(names.length), 'the file follows', 40_000)
  } finally {
    await cluster.stop()
  }
})

test.run()
