/**
 * Strict slots on real agents, of which one hangs and another one is killed. Each task holds a lock of its slot, so the
 * system itself says whether two of them ever ran at the same time.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, runningOf, settles } from '../../../scripts/testbed/client/shapes.ts'

const strictSlots = suite('e2e/strict-slots')
const boundMs = 180_000
/** One slot on each node. The three nodes that are left are more than half. */
const count = 5
const jobs = { ledger: count, store: count }
let cluster: LocalCluster

strictSlots.before(async () => {
  cluster = await LocalCluster.start({ agents: 5 })
})

strictSlots.after(async () => {
  for (const { child } of cluster?.agents ?? []) child?.kill('SIGCONT')
  await cluster?.stop()
})

function job(id: string, extra: object) {
  const place = join(cluster.directory, id)
  const hold = `
    exec 9>>"${place}-$STARLING_SLOT.lock"
    flock -n 9 || { echo "$STARLING_ALLOCATION" >>"${place}-twice"; exit 1; }
    [ -z "$VOLUME_DATA" ] || echo "$STARLING_NODE" >>"$VOLUME_DATA/holders"
    echo "$STARLING_NODE" >>"${place}-$STARLING_SLOT"
    exec sleep 3600`
  const process = { command: ['sh', '-c', hold] }
  return { id, count, tasks: [{ name: 'main', process, resources: { cpu: 50 } }], ...extra }
}

const linesOf = (name: string) => {
  const file = join(cluster.directory, name)
  return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []
}

strictSlots('no slot has two holders while agents hang and die, and each runs again', async () => {
  const [first, hung, killed] = cluster.agents as [LocalAgent, LocalAgent, LocalAgent]
  // One of the two nodes with a copy may be lost, too.
  const volumes = [{ name: 'data', size: 1, onLost: 'copy', copies: 2 }]
  for (const each of [job('ledger', { singleton: true }), job('store', { volumes })])
    assert.is((await first.request('POST', '/v1/jobs', each)).status, 201)
  for (const id of Object.keys(jobs))
    await until(() => isRunning(first, id, count), `${id} runs`, boundMs)
  const isCopied = async () => {
    const { items } = await first.get<{ items: { copiedAt: string | null }[] }>('/v1/volumes')
    return items.length === count && items.every(({ copiedAt }) => copiedAt !== null)
  }
  await until(isCopied, 'each volume has a copy elsewhere', boundMs, 500)
  const lost = (await runningOf(first, 'store')).filter(({ node }) =>
    [hung.name, killed.name].includes(node),
  )
  assert.is(lost.length, 2)

  hung.child!.kill('SIGSTOP')
  await killed.kill()
  const isTakenOver = async () => {
    for (const id of Object.keys(jobs)) {
      const nodes = (await runningOf(first, id)).map(({ node }) => node)
      if (nodes.length < count || nodes.includes(hung.name) || nodes.includes(killed.name))
        return false
    }
    return true
  }
  await until(isTakenOver, 'the others run all slots', boundMs, 500)
  hung.child!.kill('SIGCONT')
  killed.start()
  await cluster.whole()
  await settles(cluster.agents, jobs, boundMs)

  for (const id of Object.keys(jobs)) assert.equal(linesOf(`${id}-twice`), [])
  for (const { slot, node } of lost) assert.is(linesOf(`store-${slot}`)[0], node)
})

strictSlots.run()
