/** A network partition isolates the PostgreSQL primary with one client. Another client is on the majority side. */

import assert from 'node:assert/strict'
import type { Job } from '../../../node/api/jobs.ts'
import type { Client } from '../client.ts'
import { findPrimary } from '../stale-primary.ts'
import { type Bed, eventually } from './bed.ts'
import { writesAgain } from './steps.ts'

export type StartClient = (machine: number, ...env: string[]) => Client

export async function partitionPrimary(bed: Bed, startClient: StartClient): Promise<void> {
  const { agents, running } = bed.cluster
  const { node } = await findPrimary(bed.first, 'postgres')
  const isolated = agents.findIndex(({ name }) => name === node)
  const other = running.find(({ name }) => name !== node)!
  const minority = startClient(isolated, 'TABLE=minority')
  const majority = startClient(agents.indexOf(other), 'TABLE=majority')
  try {
    await Promise.all([minority, majority].map(writesAgain))
    majority.takePause()
    bed.network.part(isolated + 1)
    await eventually(async () => (await findPrimary(other, 'postgres')).node !== node, 'a failover')
    const { confirmed } = minority
    await writesAgain(majority)
    process.stdout.write(`     the majority paused for ${majority.takePause().toFixed(1)} s\n`)
    assert.equal(minority.confirmed, confirmed, 'the isolated primary acknowledged a write')
    bed.network.heal()
    await writesAgain(minority)
    const isWhole = ({ proven, alert }: Job): boolean => proven === 3 && alert === undefined
    await eventually(async () => isWhole(await other.get<Job>('/v1/jobs/postgres')), 'it rejoins')
    for (const client of [minority, majority]) {
      const account = await client.finish()
      process.stdout.write(`     ${JSON.stringify(account)}\n`)
      assert.equal(account.lost, 0)
    }
  } finally {
    minority.kill()
    majority.kill()
  }
}
