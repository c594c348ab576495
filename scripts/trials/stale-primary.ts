/**
 * A server of PostgreSQL that lacks acknowledged rows must not lead, also when all machines have been off, and the one
 * that has these rows does not come back. The rows of the client show at the end whether it did.
 */

import { type LocalAgent, type LocalCluster, until } from '../cluster/cluster.ts'
import { said } from '../testbed/client/command-line.ts'
import { type AllocationShape, runningOf } from '../testbed/client/shapes.ts'
import type { Client } from './client.ts'

export interface Whole {
  readonly name: string
  readonly cluster: LocalCluster
  readonly client: Client
}

const patienceMs = 1_200_000
/** What Patroni says each time that it has looked and may not lead. */
const refusal = /not the healthiest node/g
/** Patroni looks every three seconds. */
const refusals = 5
/** These slots have data. The third one only votes. */
const servers = [0, 1]

/** The instance that takes writes now. */
export async function findPrimary(agent: LocalAgent, name: string): Promise<AllocationShape> {
  let found: AllocationShape | undefined
  const isThere = async () => {
    const running = await runningOf(agent, name)
    found = running.find(({ healthy, standby }) => healthy && !standby)
    return found !== undefined
  }
  await until(isThere, 'an instance takes writes', patienceMs)
  return found!
}

export async function findReplica(
  agent: LocalAgent,
  name: string,
  primary: AllocationShape,
): Promise<AllocationShape> {
  const running = await runningOf(agent, name)
  return running.find(({ slot }) => servers.includes(slot) && slot !== primary.slot)!
}

export async function startWithoutPrimary({ name, cluster, client }: Whole): Promise<void> {
  const { agents } = cluster
  const primary = await findPrimary(agents[0]!, name)
  const stale = await findReplica(agents[0]!, name, primary)
  const agentOf = (node: string) => agents.find((each) => each.name === node)!

  await agentOf(stale.node).killMachine()
  const before = client.confirmed
  await until(() => client.confirmed > before + 100, 'the primary goes on alone', patienceMs)
  await Promise.all(cluster.running.map((agent) => agent.killMachine()))
  const others = agents.filter(({ name: node }) => node !== primary.node)
  for (const agent of others) agent.start()
  await cluster.whole()
  const confirmed = client.confirmed

  const since = new Date().toISOString()
  const hasRefused = async () => {
    const logs = await said(others[0]!, `logs ${name} ${stale.slot} --since ${since}`).catch(
      () => '',
    )
    if (client.confirmed > confirmed) throw new Error(`slot ${stale.slot} leads without all rows`)
    return (logs.match(refusal) ?? []).length >= refusals
  }
  await until(hasRefused, 'the server that lacks rows does not lead', patienceMs, 2000)
  agentOf(primary.node).start()
  await cluster.whole()
}
