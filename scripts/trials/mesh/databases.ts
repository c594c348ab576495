/** PostgreSQL with a replica, and Kafka, with instances behind three NATs. Their clients write during an outage. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../cluster/cluster.ts'
import { giveDownloads, keepDownloads } from '../../cluster/downloads.ts'
import { said } from '../../testbed/client/command-line.ts'
import { runningOf } from '../../testbed/client/shapes.ts'
import type { MeshBed } from '../../testbed/mesh/mesh-bed.ts'
import { Client } from '../client.ts'
import { step } from './step.ts'

const patienceMs = 600_000

const writes = 200

/** All instances are behind NATs with random ports, so all traffic between them is relayed. */
export async function tryDatabases(bed: MeshBed): Promise<void> {
  await keepDownloads('postgres', { replicas: 1 })
  await keepDownloads('kafka')
  for (const router of ['ra', 'rb', 'rd'] as const) bed.net.nat(router, 'hard')
  for (const host of ['p1', 'a1', 'b1', 'd1'] as const) {
    giveDownloads({ data: join(bed.net.directory, host) })
    await bed.add(host, host === 'p1' ? ['--mesh'] : [])
  }
  await bed.net.whole()
  await bed.awaitPath('a1', 'b1', 'relayed')
  const p1 = bed.agent('p1')
  const password = randomUUID()
  await said(p1, 'secret set postgres-password', password)
  await said(p1, 'drain p1')
  await said(
    p1,
    'install postgres --set replicas=1 --set disk=1024 --set memory=256 --wait --timeout 10m',
  )
  await step('PostgreSQL', () => write(bed, 'postgres', 'psycopg[binary]==3.3.11', password))
  await step('PostgreSQL has streaming replicas', async () => {
    const query = "select count(*) from pg_stat_replication where state = 'streaming'"
    const count = async (): Promise<string> =>
      (await said(p1, 'package run postgres psql -- -At', query)).trim()
    await until(async () => (await count()) === '1', 'the replica streams', patienceMs, 1000)
    return 1
  })
  await said(p1, 'install kafka --set disk=1024 --wait --timeout 10m')
  await step('Kafka', () => write(bed, 'kafka', 'kafka-python==3.0.13', ''))
}

async function write(
  bed: MeshBed,
  name: string,
  library: string,
  password: string,
): Promise<string> {
  const p1 = bed.agent('p1')
  const nodes = (await runningOf(p1, name)).map(({ node }) => node).sort()
  assert.ok(new Set(nodes).size > 1 && !nodes.includes('p1'), nodes.join())
  const wrap = bed.net.wrap('p1')
  const client = new Client(bed.net.directory, { name, library, password, apis: [p1.api], wrap })
  try {
    await until(() => client.confirmed > writes, 'the client writes', patienceMs)
    bed.net.lose('rb', 100)
    await sleep(10_000)
    bed.net.lose('rb', 0)
    const before = client.confirmed
    await until(() => client.confirmed > before + writes, 'the client writes again', patienceMs)
    const account = await client.finish()
    assert.ok(account.lost === 0 && !account.unread, JSON.stringify(account))
    return `on ${nodes.join(', ')}: ${JSON.stringify(account)}`
  } finally {
    client.kill()
  }
}
