/** An agent as PID 1 of a PID namespace. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { skipIf } from '../../skip.ts'

const init = suite('init process')
const wrap = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child']
const boundMs = 60_000
const canUnshare = spawnSync(wrap[0]!, [...wrap.slice(1), 'true']).status === 0
const test = skipIf(!canUnshare && 'no PID namespace can be made', init)

function childrenOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1')
    .split(' ')
    .filter(Boolean)
    .map(Number)
}

test('it reaps orphans, and leaves in good order at SIGTERM', async () => {
  const cluster = await LocalCluster.start({ agents: 1, wrap: () => wrap })
  try {
    const agent = cluster.agents[0]!
    const first = childrenOf(agent.pid)[0]!
    const before = childrenOf(first)
    const orphan = ['sh', '-c', 'sleep 1000 >/dev/null 2>&1 &']
    spawnSync('nsenter', ['--target', String(first), '--pid', ...orphan], { stdio: 'ignore' })
    const adopted = childrenOf(first).filter((pid) => !before.includes(pid))
    assert.is(adopted.length, 1)
    process.kill(adopted[0]!, 'SIGKILL')
    await until(() => !childrenOf(first).includes(adopted[0]!), 'the orphan is reaped', boundMs)
    const ended = once(agent.child!, 'exit')
    process.kill(first, 'SIGTERM')
    assert.equal(await ended, [0, null])
    assert.match(agent.log(), 'agent has stopped')
  } finally {
    await cluster.stop()
  }
})

test('it ends with the exit code of the agent', () => {
  const command = [program, 'agent', '--listen', 'no address']
  const plain = spawnSync(command[0]!, command.slice(1))
  assert.ok(plain.status! > 0)
  assert.is(spawnSync(wrap[0]!, [...wrap.slice(1), ...command]).status, plain.status)
})

init.run()
