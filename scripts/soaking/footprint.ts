/** What an agent takes of its machine, and whether that has grown. */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import type { LocalAgent } from '../cluster/cluster.ts'
import { residentMiB } from '../cluster/resident.ts'

export interface Footprint {
  readonly memoryMiB: number
  readonly descriptors: number
  readonly diskMiB: number
  /** Its replica holds so many records. The soak only shows them, because they grow for most of the first hour. */
  readonly records: number
}

/**
 * What may come on top of a quarter more. The heap grows in steps, clients keep some connections open, and LevelDB
 * gathers four tables of 1 MiB before it compacts them.
 */
const slack = { memoryMiB: 16, descriptors: 8, diskMiB: 8 }

export async function footprintOf(agent: LocalAgent): Promise<Footprint> {
  const { pid, data } = agent
  const metrics = await (await agent.request('GET', '/metrics')).text()
  const kib = Number.parseInt(spawnSync('du', ['-sk', data], { encoding: 'utf8' }).stdout, 10)
  return {
    memoryMiB: Math.round(residentMiB(pid)),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    diskMiB: Math.round(kib / 102.4) / 10,
    records: Number(/^starling_records (\d+)/m.exec(metrics)?.[1]),
  }
}

export function growths(name: string, first: Footprint, last: Footprint): string[] {
  return (Object.keys(slack) as (keyof typeof slack)[])
    .filter((what) => last[what] > 1.25 * first[what] + slack[what])
    .map((what) => `${what} of ${name} has grown from ${first[what]} to ${last[what]}`)
}
