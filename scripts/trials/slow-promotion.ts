/** Patroni takes the leader lock before PostgreSQL has left recovery. Until then, the server must get no traffic. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { type LocalAgent, until } from '../cluster/cluster.ts'
import { processesWithin } from '../cluster/task-processes.ts'
import { runningOf } from '../testbed/client/shapes.ts'
import { findPrimary, findReplica, type Whole } from './stale-primary.ts'

const patienceMs = 300_000
/** The service check runs once a second. */
const observedMs = 5000

export async function promoteSlowly({ name, cluster }: Whole): Promise<void> {
  const agentOf = (node: string): LocalAgent => cluster.agents.find((each) => each.name === node)!
  const primary = await findPrimary(cluster.agents[0]!, name)
  const replica = await findReplica(cluster.agents[0]!, name, primary)
  const agent = agentOf(replica.node)
  const leaderUrl = `http://${agent.peer.split(':')[0]}:${replica.ports.patroni}/leader`
  const recovery = recoveryProcessOf(agent)
  process.kill(recovery, 'SIGSTOP')
  try {
    await agentOf(primary.node).killMachine()
    await until(async () => (await fetch(leaderUrl)).ok, 'the replica has the lock', patienceMs)
    const end = performance.now() + observedMs
    const staysStandby = async (): Promise<boolean> => {
      const { standby } = (await runningOf(agent, name)).find(({ id }) => id === replica.id)!
      assert.ok(standby, 'a read-only server gets traffic')
      return performance.now() > end
    }
    await until(staysStandby, 'the replica stays a standby', patienceMs)
  } finally {
    process.kill(recovery, 'SIGCONT')
  }
  assert.equal((await findPrimary(agent, name)).id, replica.id)
  agentOf(primary.node).start()
  await cluster.whole()
}

function recoveryProcessOf(agent: LocalAgent): number {
  const isRecovery = (pid: number): boolean => {
    try {
      return /^postgres: .*startup/.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
    } catch {
      return false
    }
  }
  const found = processesWithin(agent.data)
    .map(({ pid }) => pid)
    .find(isRecovery)
  assert.ok(found, `${agent.name} has no PostgreSQL in recovery`)
  return found
}
