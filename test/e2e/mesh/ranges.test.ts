/** A new cluster on machines that use the default ranges. In order. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { untilAnswer } from '../../../scripts/cluster/wait.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import { MeshBed, patienceMs, whyNoMeshBed } from '../../../scripts/testbed/mesh/mesh-bed.ts'
import { skipIf } from '../../skip.ts'

const ranges = skipIf(whyNoMeshBed(), suite('e2e/mesh/ranges'))
let bed: MeshBed

ranges.before(() => {
  bed = new MeshBed()
})
ranges.after(() => bed?.down())

ranges('the first node avoids a route, and a node behind a VPN takes its range', async () => {
  await bed.on('p1', 'ip', 'route', 'add', '10.96.0.0/11', 'dev', 'eth0', 'table', '52')
  for (const route of ['0.0.0.0/1', '10.0.0.0/8'])
    await bed.on('p2', 'ip', 'route', 'add', route, 'dev', 'eth0')
  await bed.add('p1')
  // This range cannot be used, because the services have it.
  await bed.add('p2', ['--mesh', '--mesh-cidr', '10.48.0.0/16'])
  await bed.net.whole()
  const { items } = await untilAnswer(
    () => bed.agent('p1').get<{ items: object[] }>('/v1/backup'),
    (backup) => backup.items.length > 0,
    'the range is recorded',
    patienceMs,
  )
  assert.equal(items, [{ kind: 'serviceRange', name: 'cluster', cidr: '10.48.0.0/12' }])
})

ranges('a node with --mesh runs nothing while the mesh is refused', async () => {
  await says(bed.agent('p2'), 'nodes', /overlaps the range of the services/)
  await bed.serve('p2')
  await says(bed.agent('p1'), 'why p2', /the node has --mesh/)
  await said(bed.agent('p1'), 'mesh on')
  assert.match((await bed.instance('p2')).host, /^10\.(17[6-9]|18\d|19[01])\./)
  await bed.serve('p1')
  await bed.allReach()
})

ranges('the ranges stay after a restart, and a collision only warns', async () => {
  const address = await bed.addressOf('p2')
  assert.match(address, /^10\.(4[89]|5\d|6[0-3])\./)
  await bed.agent('p1').kill()
  await bed.on('p1', 'ip', 'route', 'replace', '10.49.0.0/24', 'dev', 'eth0')
  bed.agent('p1').start()
  await bed.net.whole()
  assert.is(await bed.addressOf('p2'), address)
  await says(bed.agent('p1'), 'nodes', /overlaps the route to 10\.49\.0\.0\/24/)
  await bed.allReach()
})

ranges('a restore brings its service range to all nodes of a new cluster', async () => {
  bed.down()
  bed = new MeshBed()
  await bed.add('p1', ['--mesh'])
  await bed.add('p2')
  await bed.net.whole()
  await said(bed.agent('p1'), 'mesh on --wait')
  const item = { kind: 'serviceRange', name: 'cluster', cidr: '10.48.0.0/12' }
  assert.ok((await bed.agent('p2').request('POST', '/v1/restore', item)).ok)
  const log = bed.agent('p1').log()
  assert.match(log, `service range, ${item.cidr}`, `p1 has not followed yet:\n${log}`)
  for (const host of bed.hosts) await bed.serve(host)
  await bed.instance('p1')
  const address = await bed.addressOf('p2')
  assert.match(address, /^10\.(4[89]|5\d|6[0-3])\./, address)
  await bed.allReach()
})

ranges.run()
