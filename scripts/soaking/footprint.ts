/** What an agent takes of its machine, and whether that has grown. */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import type { LocalAgent } from '../cluster/cluster.ts'
import { residentMiB } from '../cluster/resident.ts'

export interface Footprint {
  readonly memoryMiB: number
  readonly descriptors: number
  readonly diskMiB: number
}

/**
 * What may come on top of a quarter more. The heap grows in steps, clients keep some connections open, and LevelDB
 * gathers four tables of 1 MiB before it compacts them.
 */
const slack: Footprint = { memoryMiB: 16, descriptors: 8, diskMiB: 8 }

export function footprintOf({ pid, data }: LocalAgent): Footprint {
  const kib = Number.parseInt(spawnSync('du', ['-sk', data], { encoding: 'utf8' }).stdout, 10)
  return {
    memoryMiB: Math.round(residentMiB(pid)),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    diskMiB: Math.round(kib / 102.4) / 10,
  }
}

export function growths(name: string, first: Footprint, last: Footprint): string[] {
  return (Object.keys(slack) as (keyof Footprint)[])
    .filter((what) => last[what] > 1.25 * first[what] + slack[what])
    .map((what) => `${what} of ${name} has grown from ${first[what]} to ${last[what]}`)
}
