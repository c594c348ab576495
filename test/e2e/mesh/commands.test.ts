/** What people see of the mesh, on a public node with `--mesh` and two nodes behind different NATs. In order. */

import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import { runningOf, untilAgreed } from '../../../scripts/testbed/client/shapes.ts'
import { MeshBed, whyNoMeshBed } from '../../../scripts/testbed/mesh/mesh-bed.ts'
import { skipIf } from '../../skip.ts'

const commands = skipIf(whyNoMeshBed(), suite('e2e/mesh/commands'))
let bed: MeshBed

commands.before(async () => {
  bed = new MeshBed()
  await bed.add('p1', ['--mesh', '--mesh-cidr', '10.200.0.0/20'])
  // Random ports keep the two NATs from a direct path.
  bed.net.nat('ra', 'hard')
  for (const host of ['a1', 'b1'] as const) await bed.add(host)
  await bed.net.whole()
})

commands.after(() => bed?.down())

commands('--mesh switches it on, and the nodes that join get blocks', async () => {
  const status =
    /^the mesh is on\n10\.200\.0\.0\/20, WireGuard.*\n\n.*\n(\w+ +10\.200\.\d+\.0\/24 +up\n){3}$/
  await says(bed.agent('a1'), 'mesh', status)
  await bed.serve('p1')
  assert.match((await bed.instance('p1')).host, /^10\.200\.\d+\.1$/)
  await untilAgreed(bed.net.agents)
  const refused = await starling(bed.agent('b1'), 'mesh on --cidr 10.201.0.0/20')
  assert.equal([refused.code, /is in use/.test(refused.err)], [1, true])
})

commands('`mesh paths`, `nodes` and the doctor show the paths', async () => {
  await says(bed.agent('p1'), 'mesh paths', /^a1 +b1 +via p1, [\d.]+ ms +via p1, [\d.]+ ms$/m)
  await says(bed.agent('b1'), 'mesh paths', /^a1 +p1 +direct, [\d.]+ ms +direct, [\d.]+ ms$/m)
  assert.match(await said(bed.agent('b1'), 'mesh paths'), /p1 is the only relay for a1, b1/)
  assert.match(await said(bed.agent('a1'), 'nodes'), /^b1 .* via p1/m)
  const { findings } = JSON.parse((await starling(bed.agent('p1'), 'doctor --json')).out)
  assert.equal(
    findings.filter(({ cause }) => /^mesh|task-ports/.test(cause)),
    [],
  )
})

commands('a restart with --mesh does not undo `mesh off`, and neither does a restore', async () => {
  const [first, file] = [bed.agent('p1'), join(bed.net.directory, 'backup')]
  await said(first, `backup ${file}`)
  for (const words of ['mesh off', 'mesh on --tunnel none']) {
    const { code, err } = await starling(first, words)
    assert.equal([code, /behind NAT: a1; b1/.test(err)], [1, true])
  }
  assert.match(await said(first, 'mesh off --force --wait'), /^the mesh is off\n$/)
  assert.equal(
    (await runningOf(first, 'p1')).map(({ healthy }) => healthy),
    [true],
  )
  await first.kill()
  first.start()
  await bed.net.whole()
  assert.match(await said(first, `restore ${file}`), /setting/)
  await says(first, 'doctor --json', /public-task-ports/)
  assert.is(JSON.parse(await said(first, 'mesh --json')).state, 'off')
})

commands.run()
