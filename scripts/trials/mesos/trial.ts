/** Real frameworks and tools of Mesos against three machines. */
import assert from 'node:assert/strict'
import { StackBed } from '../compose/bed.ts'
import { installClients } from './clients.ts'
import { tryFailover } from './failover.ts'
import { tryMixed } from './mixed.ts'

const parts = [
  { name: 'failover', machines: { agents: 3 }, run: tryFailover },
  { name: 'mixed', machines: { agents: 3, cpu: 2000, memory: 2304 }, run: tryMixed },
]

export async function tryMesos(): Promise<boolean> {
  const clients = installClients()
  for (const { name, machines, run } of parts) {
    if (!new RegExp(process.env.ONLY ?? '').test(name)) continue
    const bed = await StackBed.start(machines, machines.agents)
    try {
      await run(bed, clients)
      const logs = bed.cluster.agents.map((agent) => agent.log()).join('\n')
      assert.equal(logs.match(/.*a request failed.*/)?.[0], undefined)
    } catch (error) {
      for (const agent of bed.cluster.agents)
        process.stdout.write(`     ${agent.name} ends with:\n${agent.log().slice(-1500)}\n`)
      throw error
    } finally {
      await bed.stop()
    }
  }
  return true
}
