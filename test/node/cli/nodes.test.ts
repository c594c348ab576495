/** What people change about nodes on the command line. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { memberNamed } from '../api/cluster.ts'
import { type Running, startApi, webJob } from '../api/fixture.ts'
import { type Ended, runStarling } from './process.ts'

const nodes = suite('nodes on the command line')
let api: Running

nodes.before.each(async () => {
  api = await startApi()
})

nodes.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

function say(words: string): Promise<Ended> {
  return runStarling(words.split(' '), { env: { STARLING_API: api.url } })
}

nodes('cordon, uncordon and label', async () => {
  assert.is((await say('cordon n2')).out, 'n2 cordoned; existing instances keep running\n')
  assert.match((await say('nodes')).out, /n2 +alive, cordoned/)
  assert.is((await say('cordon n1 n3')).code, 0)
  assert.is((await say('uncordon n2 n1 n3')).out.replace(/n\d/g, ''), ' uncordoned\n'.repeat(3))
  assert.not(
    api.cluster
      .view()
      .nodes()
      .some(({ cordoned }) => cordoned),
  )
  assert.is((await say('label n2 disk=ssd zone-')).code, 0)
  assert.equal(api.cluster.view().nodes()[1]!.body!.labels, { disk: 'ssd' })
  const wrong = await say('label n2 disk')
  assert.is(wrong.code, 2)
  assert.match(wrong.err, /"disk" is not a label: write KEY=VALUE, or KEY- to remove it/)
  assert.match((await say('label n2 ö=1')).err, /the change of labels is not valid\n/)
})

nodes('nothing of a volume is lost before somebody has agreed', async () => {
  api.cluster.leaveVolumes('db')
  const [{ id }] = (await api.ask('GET', '/v1/volumes')).json.items
  const missing = await say(`volume restore ${id} missing.tar`)
  assert.match(missing.err, /^error: missing.tar cannot be read: .*no such file/)
  const elsewhere = await say(`volume archive ${id} missing/data.tar`)
  assert.match(elsewhere.err, /^error: missing\/data.tar cannot be written: /)
  for (const words of [`restore ${id} package.json`, `delete ${id}`]) {
    const refused = await say(`volume ${words}`)
    assert.match(refused.err, /add --yes to continue\n +All data in \S+ of .* will be lost/)
    assert.is(refused.code, 1)
  }
})

nodes('forget says what it does, and asks', async () => {
  api.cluster.powerOff('n2')
  const asked = await say('nodes forget n2')
  assert.is(asked.code, 1)
  assert.match(asked.err, /n2 will no longer count towards the quorum of singletons/)
  api.cluster.powerOff('n3')
  assert.is((await say('nodes forget n2 n3 --yes')).out, 'n2 forgotten\nn3 forgotten\n')
  assert.match((await say('nodes forget')).err, /starling nodes forget NODE/)
})

nodes('a recovery names a node that was shut down, and forget finds it by its name', async () => {
  const { cluster } = api
  cluster.start('n4')
  cluster.until(() => cluster.view().quorum().elected, 'the voters are elected')
  cluster.agents.tell(memberNamed('n4'), { type: 'leave-requested', keepTasks: false })
  cluster.until(() => cluster.view().counts().members.left === 1, 'n4 has left')
  cluster.until(() => cluster.view().quorum().voters === 3, 'n4 has no vote')
  for (const name of ['n2', 'n3']) cluster.powerOff(name)
  cluster.start('n5')
  cluster.changeNode('n5', { name: 'n4' })
  const waits = /replacing the forgotten voters needs the vote of the former n4 /
  assert.match((await say('nodes forget n2 n3 --yes')).err, waits)
  assert.match((await say('status')).out, waits)
  assert.is((await say('nodes forget n4 --yes')).code, 0)
  cluster.until(() => cluster.view().quorum().reached === 2, 'the new node votes')
})

nodes('watchers', async () => {
  const { out } = await say('watchers n2')
  assert.match(out, /^WATCHER +STATE +SILENT FOR +DOWN IN\n.*\n.*\n$/)
  assert.match(out, /^n1 +answers +\d\.\ds +-$/m)
  assert.match(out, /^n3 +unknown/m)
  assert.is((await say('watchers n9')).code, 1)
})

nodes('stop --wait names a node that does not answer, where something may go on', async () => {
  api.cluster.cordon('n1', 'n2')
  api.cluster.submit(webJob({ type: 'batch', count: 1, services: [], parameters: {} }))
  await api.ask('POST', '/v1/jobs/web/dispatch')
  await api.ask('POST', '/v1/nodes/n1/cordon', { cordoned: false })
  await api.ask('POST', '/v1/nodes/n3/cordon')
  api.cluster.submit(webJob({ id: 'db' }))
  // Only the run of `web` is on this node.
  api.cluster.powerOff('n3')
  const { code, err } = await say('stop web db --wait')
  assert.is(code, 0)
  assert.match(err, /: 0 instances remaining; state unknown on n3 \(unreachable\)\n$/)
})

nodes.run()
