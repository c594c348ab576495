/** The mesh on two public nodes and two behind different NATs. In order, on one cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { capture, opensOnlyPublished } from '../../../scripts/testbed/mesh/exposure.ts'
import { MeshBed, whyNoMeshBed } from '../../../scripts/testbed/mesh/mesh-bed.ts'
import {
  ingressServes,
  repairsItself,
  revokes,
  startWithoutMesh,
  survivesRelayLoss,
  survivesRestarts,
  switchOff,
  switchOn,
} from '../../../scripts/testbed/mesh/stories.ts'
import { skipIf } from '../../skip.ts'

const sites = skipIf(whyNoMeshBed(), suite('e2e/mesh/sites'))
let bed: MeshBed

sites.before(async () => {
  bed = new MeshBed()
  await startWithoutMesh(bed)
})

sites.after(() => bed?.down())

sites('switching it on moves the services into the tunnel', async () => {
  assert.ok((await capture(bed, () => bed.allReach(['p1', 'p2']))).hasClearText)
  await switchOn(bed)
  assert.not((await capture(bed, () => bed.allReach())).hasClearText)
  await ingressServes(bed)
})

sites('two NATs that keep their ports get a direct path', () => bed.awaitPath('a1', 'b1', 'direct'))

sites('only published ports are open to strangers', () => opensOnlyPublished(bed))

sites('an open connection moves to a relay when UDP is blocked', async () => {
  const held = await bed.hold('a1', 'b1')
  bed.net.udp('rb', 'off')
  await bed.awaitPath('a1', 'b1', 'relayed')
  await held.flows()
  held.close()
})

sites('it survives the restart of both ends and of the relays', () =>
  survivesRestarts(bed, bed.hosts),
)

sites('it survives the loss of its relay', async () => {
  await survivesRelayLoss(bed)
  await bed.net.whole()
})

sites('a removed interface and removed rules come back', () => repairsItself(bed))

sites('a revoked node is shut out', () => revokes(bed, 'a1'))

sites('switching it off leaves nothing behind', () => switchOff(bed))

sites.run()
