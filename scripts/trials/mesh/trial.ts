/** The mesh across two NATs, through every fault, with its figures. */

import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { capture, opensOnlyPublished, scan } from '../../testbed/mesh/exposure.ts'
import { MeshBed, whyNoMeshBed } from '../../testbed/mesh/mesh-bed.ts'
import {
  ingressServes,
  repairsItself,
  revokes,
  startWithoutMesh,
  survivesNewAddress,
  survivesOutage,
  survivesRelayLoss,
  survivesRestarts,
  switchOff,
  switchOn,
} from '../../testbed/mesh/stories.ts'
import { tryCost } from './cost.ts'
import { tryDatabases } from './databases.ts'
import { step } from './step.ts'

const logs = join(import.meta.dirname, '../../../.starling/mesh')
const relayLossMs = 10_000
const parts = { faults: tryFaults, databases: tryDatabases, cost: tryCost }

export async function tryMesh(): Promise<boolean> {
  const missing = whyNoMeshBed()
  if (missing !== undefined) throw new Error(missing)
  const only = new RegExp(process.env.ONLY ?? '')
  for (const [name, part] of Object.entries(parts)) {
    if (!only.test(name)) continue
    const bed = new MeshBed()
    try {
      await part(bed)
    } catch (error) {
      process.stdout.write(`The logs of the agents are in ${logs}\n`)
      throw error
    } finally {
      mkdirSync(logs, { recursive: true })
      for (const { name, logFile } of bed.net.agents)
        copyFileSync(logFile, join(logs, `${name}.log`))
      bed.down()
    }
  }
  return true
}

async function tryFaults(bed: MeshBed): Promise<void> {
  await step('four nodes join', () => startWithoutMesh(bed))
  await step('without the mesh a capture has clear text', async () => {
    assert.ok((await capture(bed, () => bed.allReach(['p1', 'p2']))).hasClearText)
  })
  await step('the mesh is on, and all pairs reach each other', () => switchOn(bed))
  await step('the path between the NATs is direct', () => bed.awaitPath('a1', 'b1', 'direct'))
  await step('only published ports are open', () => opensOnlyPublished(bed))
  await step('open TCP ports', async () => {
    const open = await scan(bed, '1-65535')
    assert.deepEqual(open, [80, 4601, 4602, 8080])
    return open.join(', ')
  })
  await tryPath(bed, 'direct', 21)
  await step('the path is direct again', () => bed.awaitPath('a1', 'b1', 'direct'))
  bed.net.nat('ra', 'hard')
  bed.net.nat('rb', 'hard')
  await step('with random ports it is relayed', () => bed.awaitPath('a1', 'b1', 'relayed'))
  await tryPath(bed, 'random ports', 22)
  bed.net.udp('ra', 'off')
  bed.net.udp('rb', 'off')
  await step('with UDP blocked p1 is relayed too', () => bed.awaitPath('a1', 'p1', 'relayed'))
  await tryPath(bed, 'UDP blocked', 23)
  await step('gap after the loss of a relay, in ms', async () => {
    const gapMs = await survivesRelayLoss(bed)
    assert.ok(gapMs < relayLossMs, `${gapMs} ms`)
    return gapMs
  })
  await bed.net.whole()
  await step('gap after the interface was deleted, in ms', () => repairsItself(bed))
  await step('a revoked node is shut out', () => revokes(bed, 'a1'))
  await step('the mesh is off, and nothing of it is left', () => switchOff(bed))
}

async function tryPath(bed: MeshBed, kind: string, newAddress: number): Promise<void> {
  await step(`${kind}: bytes without clear text while all pairs talk`, async () => {
    const { bytes, hasClearText } = await capture(bed, () => bed.allReach())
    assert.ok(!hasClearText)
    return bytes
  })
  await step(`${kind}: the ingress serves`, () => ingressServes(bed))
  await step(`${kind}: gap during restarts, in ms`, () => survivesRestarts(bed, bed.hosts))
  await step(`${kind}: recovery after 10 s of outage, in ms`, () => survivesOutage(bed))
  await step(`${kind}: gap after a router's new address, in ms`, () =>
    survivesNewAddress(bed, newAddress),
  )
}
