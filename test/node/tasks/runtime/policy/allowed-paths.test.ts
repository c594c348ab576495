/** The paths of `starling allow`, as the policy of a node applies them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeAllowedPaths } from '../../../../../node/tasks/runtime/policy/allowed-paths.ts'
import { NodePolicy } from '../../../../../node/tasks/runtime/policy/node-policy.ts'
import type { Wish } from '../../../../../protocol/placement/fit/policy/rules.ts'
import type { Policy } from '../../../../../protocol/records/policy.ts'

const allowed = suite('node/tasks/runtime/policy/allowed-paths')
let data = ''
allowed.before.each(() => {
  data = mkdtempSync(join(tmpdir(), 'starling-allow-'))
})
allowed.after.each(() => rmSync(data, { recursive: true }))

const mount = (value: string, isReadOnly = false): Wish[] => [
  { rule: 'host-path', value, isReadOnly },
]

async function opened(policy: Policy = {}): Promise<NodePolicy> {
  const node = new NodePolicy({ policy, own: { data } })
  await node.open()
  return node
}

function allows(node: NodePolicy, wishes: readonly Wish[]): Promise<boolean> {
  return node.require(wishes).then(
    () => true,
    () => false,
  )
}

allowed('they count from the next start, add to the settings, and outlast the agent', async () => {
  const node = await opened({ 'host-paths': ['/opt/fixed'] })
  assert.not(await allows(node, mount('/srv/a')))
  await writeAllowedPaths(data, ['/srv/a', '/srv/b:ro', tmpdir()])
  const wishes = [
    mount('/srv/a/x'),
    mount('/srv/b', true),
    mount('/opt/fixed'),
    mount('/srv/b'),
    mount(data),
  ]
  const outcomes = await Promise.all(wishes.map((each) => allows(node, each)))
  assert.equal(outcomes, [true, true, true, false, false])
  assert.equal((await opened()).told['host-paths'], ['default', '/srv/a', '/srv/b:ro', tmpdir()])
})

allowed(
  'a task with a revoked path cannot be entered until the path is allowed again',
  async () => {
    await writeAllowedPaths(data, ['/srv/a'])
    const [node, ref] = [await opened(), { allocation: 'a', task: 't' }]
    node.follow(ref, mount('/srv/a'))
    await writeAllowedPaths(data, [])
    await node.refresh()
    assert.equal(node.told, {})
    assert.throws(() => node.requireEntry(ref), /starling allow \/srv\/a/)
    await writeAllowedPaths(data, ['/srv'])
    await node.refresh()
    node.requireEntry(ref)
    assert.equal(node.conditions(), [])
  },
)

allowed('a damaged file, or one that a node record has no room for, allows nothing', async () => {
  const many = Array.from({ length: 60 }, (_, i) => `/${i}`.padEnd(200, 'a'))
  for (const paths of [['all'], ['/srv/../etc'], many]) {
    writeFileSync(join(data, 'allowed-paths.json'), JSON.stringify({ paths }))
    assert.equal((await opened()).told, {})
  }
})

allowed.run()
