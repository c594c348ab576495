/** Three machines in three zones, with the mesh and process isolation. */

import assert from 'node:assert/strict'
import { chmodSync } from 'node:fs'
import type { Values } from '../../../node/features/packages/values.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { Bed, patience } from './bed.ts'

export async function withZonedBed(use: (bed: Bed) => Promise<boolean>): Promise<boolean> {
  assert.ifError(whyNoNetBed())
  const bed = new Bed()
  try {
    chmodSync(bed.cluster.directory, 0o755)
    for (const zone of ['a', 'b', 'c']) await addMachineIn(bed, zone)
    await bed.say('mesh on --wait')
    return await use(bed)
  } finally {
    await bed.stop()
  }
}

export function addMachineIn(bed: Bed, zone: string): Promise<void> {
  return bed.addMachine(['--processes', 'isolated', '--labels', `zone=${zone}`])
}

export function installWith(bed: Bed, words: string, options: Values): Promise<string> {
  const sets = Object.entries(options).map(([name, value]) => `--set '${name}=${value}'`)
  return bed.say(`install ${words} ${sets.join(' ')} ${patience}`)
}
