import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { planUpgrade } from '../../../../node/features/upgrade/plan.ts'
import { filesIn, releaseDirectory } from '../../../../node/features/upgrade/release.ts'
import { statusOf } from '../../../../node/features/upgrade/status.ts'
import { nodeOf, nodesOf, upgrade } from '../../../protocol/upgrade/nodes.ts'

const plan = suite('the plan of an upgrade')

const sha256 = 'a'.repeat(64)
const wish = {
  ...{ version: '2.0.0', files: { x64: { sha256 } }, canaryOnly: false },
  ...{ parallel: 1, watch: '1m', timeout: '20s' },
}
const planned = (nodes: Parameters<typeof planUpgrade>[1], special = {}) =>
  planUpgrade({ ...wish, ...special }, nodes, { id: 'now', now: 0 })

plan('the canary has few tasks, but some, and no strict slot', () => {
  const loads = { a: 0, b: 2, c: 9, d: 1 }
  const nodes = Object.entries(loads).map(([id, instances]) => {
    return { ...nodeOf(id), instances, isStrict: id === 'd' }
  })
  assert.equal(planned(nodes), { ...upgrade, files: wish.files })
  assert.is(planned([nodes[3]!, nodes[0]!])?.canary, 'a')
})

plan('there is nothing to do if the nodes that are here have the version', () => {
  assert.is(planned(nodesOf('a 2.0.0, b down, c left')), undefined)
})

plan('a version on the disks needs no file', () => {
  assert.is(planned(nodesOf('a 2.0.0'), { version: '1.0.0', files: {} })?.canary, 'a')
})

for (const [nodes, special, reason] of [
  ['a manual', {}, /a cannot be upgraded.*install\.sh/],
  ['a', { files: {} }, /a has only 1\.0\.0 on its disk: use --from/],
  ['a', { files: { arm64: { sha256 } } }, /no starling-2\.0\.0-linux-x64\.run, which a needs/],
  ['a, b down', { canary: nodeOf('b down') }, /b cannot be the canary, since the node is down/],
  ['a, b 2.0.0', { canary: nodeOf('b 2.0.0') }, /the node already runs 2\.0\.0/],
] as const)
  plan(`it is refused: ${reason.source}`, () => {
    assert.throws(() => planned(nodesOf(nodes), special), reason)
  })

for (const [nodes, summary] of [
  ['a, b trying 2.0.0 down', '0 of 2 nodes; verifying on the canary b; waiting for b'],
  ['a, b left', '0 of 2 nodes; waiting for b'],
  ['a, b well down', '1 of 2 nodes; waiting for b'],
  ['a manual, b well, c down, d left', '1 of 3 nodes; not upgraded: a, c'],
] as const)
  plan(`the summary says: ${summary}`, () => {
    assert.match(statusOf(upgrade, nodesOf(nodes), 0).upgrade!.summary, `2.0.0 runs on ${summary}`)
  })

plan('the checksums of a release name its single files', () => {
  const name = 'starling-2.0.0-rc.1-linux-arm64.run'
  const sums = `${sha256}  install.sh\r\n${sha256} *${name}\r\n${sha256}  ../starling-3.0.0-linux-x64.run`
  const version = '2.0.0-rc.1'
  assert.equal(filesIn(sums, version), [{ sha256, name, version, arch: 'arm64' }])
  assert.is(filesIn(sums, '3.0.0'), 'is the release 2.0.0-rc.1, and not 3.0.0')
  assert.match(filesIn('<html>', '3.0.0') as string, 'lists no starling-3.0.0-linux-ARCH.run')
})

plan('a file of a release stands for its directory', () => {
  const given = ['r/', 'r/SHA256SUMS', 'http://h/r/starling-2.0.0-linux-x64.deb', 'a.run', '/']
  assert.equal(given.map(releaseDirectory), ['r', 'r', 'http://h/r', '.', '/'])
})

plan.run()
