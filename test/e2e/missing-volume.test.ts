/** The directory of a volume is missing, as when its disk was not mounted after a reboot. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { contentIn } from '../../node/features/volumes/directories.ts'
import { LocalCluster } from '../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { sleeper } from '../../scripts/testbed/client/shapes.ts'
import { skipIf } from '../skip.ts'

const test = suite('e2e/missing-volume')
let cluster: LocalCluster

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 2 })
})
test.after(() => cluster?.stop())

test('a move fails, and the volume stays where its data may return', async () => {
  const asked = cluster.agents[0]!
  const more = { volumes: [{ name: 'data', size: 8 }], update: { minHealthyTime: '0s' } }
  await said(asked, 'run - --wait', JSON.stringify(sleeper('db', 1, {}, more)))
  const [{ id, node }] = (await asked.get('/v1/volumes')).items
  const host = cluster.agents.find(({ name }) => name === node)!
  const other = cluster.agents.find((each) => each !== host)!
  const content = contentIn(host.data, id)
  renameSync(content, `${content}-away`)
  const { code, out, err } = await starling(
    host,
    `volume move db ${other.name} --wait --timeout 60s`,
  )
  assert.is(code, 1)
  assert.match(err, /cannot move .* is gone from its node/, out + err)
  const { items } = await host.get('/v1/volumes')
  assert.equal(
    items.map((each) => each.id),
    [id],
  )
})

test('a backup reads a volume that was never created as empty, and fails at a lost one', async () => {
  const asked = cluster.agents[0]!
  const tasks = [{ name: 'main', process: { command: ['true'], user: 'no-such-user' } }]
  const job = { id: 'broken', tasks, volumes: [{ name: 'data', size: 8 }] }
  await said(asked, 'run -', JSON.stringify(job))
  await says(asked, 'volumes', /broken/)
  const read = async (owner: string) => {
    const [{ id, node }] = (await asked.get(`/v1/volumes?job=${owner}`)).items
    const host = cluster.agents.find(({ name }) => name === node)!
    const answer = await host.request('POST', `/v1/volumes/${id}/export`)
    return `${answer.status} ${await answer.text()}`
  }
  assert.match(await read('broken'), /^200 \0+$/)
  assert.match(await read('db'), 'No such file or directory')
})

test('a volume with data is missed, even if its instance was never healthy', async () => {
  const asked = cluster.agents[0]!
  const process = { command: ['sh', '-c', 'echo rows > $VOLUME_DATA/rows; exec sleep 3600'] }
  const checks = [{ type: 'command', command: ['false'], for: 'readiness' }]
  const tasks = [{ name: 'main', process, checks, stopGrace: '1s' }]
  const job = { id: 'loading', tasks, volumes: [{ name: 'data', size: 8 }] }
  await said(asked, 'run -', JSON.stringify(job))
  await says(asked, 'volumes', /loading.* 1\/8 MiB/)
  const [{ id, node }] = (await asked.get('/v1/volumes?job=loading')).items
  const host = cluster.agents.find(({ name }) => name === node)!
  const other = cluster.agents.find((each) => each !== host)!
  const content = contentIn(host.data, id)
  renameSync(content, `${content}-away`)
  const { err } = await starling(host, `volume move ${id} ${other.name} --wait --timeout 60s`)
  assert.match(err, /cannot move .* is gone from its node/)
  await says(host, 'status loading', /volume data is gone from this node/)
})

const canMount = spawnSync('unshare', ['--mount', 'true']).status === 0
const withMounts = skipIf(!canMount && 'this user cannot mount a directory', test)

withMounts('a volume whose disk is not mounted is neither used nor copied', async () => {
  const asked = cluster.agents[0]!
  const more = { volumes: [{ name: 'data', size: 8 }], update: { minHealthyTime: '0s' } }
  await said(asked, 'run - --wait', JSON.stringify(sleeper('store', 1, {}, more)))
  const [{ id, node }] = (await asked.get('/v1/volumes?job=store')).items
  const host = cluster.agents.find(({ name }) => name === node)!
  const [content, disk] = [contentIn(host.data, id), join(cluster.directory, 'disk')]
  mkdirSync(disk)
  writeFileSync(join(disk, 'rows'), 'rows')
  const mount = () => execFileSync('mount', ['--bind', disk, content])
  const archive = `volume archive ${id} ${join(cluster.directory, 'store.tar')}`
  try {
    mount()
    await said(host, 'restart store --wait')
    await host.killMachine()
    execFileSync('umount', ['-l', content])
    host.start()
    await cluster.whole()
    await says(host, 'status store', /disk is not mounted/)
    assert.match((await starling(host, archive)).err, 'disk is not mounted')
    mount()
    await said(host, 'restart store --wait')
    await said(host, archive)
  } finally {
    spawnSync('umount', ['-l', content])
  }
})

test.run()
