/** Volumes on the command line, with real directories and archives. */
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeWholeFile } from '../../../node/base/whole-file.ts'
import { contentOf, VolumeDirectories } from '../../../node/features/volumes/directories.ts'
import { transferRoutes } from '../../../node/features/volumes/routes.ts'
import { VolumeTransfers } from '../../../node/features/volumes/transfers.ts'
import { TestBackend } from '../api/backend.ts'
import { TestCluster } from '../api/cluster.ts'
import { type Running, serve, webJob } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const volumes = suite('volumes on the command line')
let api: Running
let other: Running
/** The id of the volume that was left behind when the slot of `db` moved to the other node. */
let old: string
let cwd: string

volumes.before.each(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'starling-archives-'))
  const cluster = new TestCluster(['n1', 'n2'])
  cluster.submit(webJob({ id: 'db', count: 1, volumes: [{ name: 'data', size: 100 }] }))
  const { id, member } = cluster.view().volumes()[0]!
  const to = cluster.agents.members().find((each) => each !== member)!
  cluster.apply({ type: 'move-volume', member, volume: id, to, copies: null })
  cluster.apply({ type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  old = id
  const directories = new VolumeDirectories(cwd, { fetch: async () => 'none' })
  for (const volume of cluster.view().volumes()) {
    const content = contentOf(directories.directoryOf(volume.id))
    await mkdir(content, { recursive: true })
    await writeFile(join(content, 'file'), `this is ${volume.id === old ? 'old' : 'new'}.data`)
  }
  const transfers = new VolumeTransfers(directories, { openStream: () => Promise.reject() })
  const serveTransfers = (name: string) =>
    serve(cluster, name, { routes: transferRoutes(transfers, new TestBackend(cluster, name)) })
  api = await serveTransfers('n1')
  other = await serveTransfers('n2')
})

volumes.after.each(async () => {
  await Promise.all([api.close(), other.close()])
  await rm(cwd, { recursive: true })
})

const say = (words: string) =>
  runStarling(words.split(' '), { cwd, env: { STARLING_API: api.url } })

volumes(
  'an old copy is archived only by force, and a failure leaves the last archive',
  async () => {
    const file = join(cwd, 'db.tar')
    await writeFile(file, 'the last one')
    assert.match((await say(`volume archive ${old} db.tar`)).err, /is stale.*db\/0:data/)
    async function* half() {
      yield Buffer.from('half')
      throw new Error('cut')
    }
    assert.is(await writeWholeFile(file, half()).catch(String), 'Error: cut')
    assert.is(await readFile(file, 'utf8'), 'the last one')
    assert.equal((await readdir(cwd)).sort(), ['db.tar', 'volumes'])
    await say(`volume archive ${old} db.tar --force`)
    assert.match(await readFile(file, 'utf8'), 'this is old.data')
  },
)

volumes('the name of a job means its present volume, if it has only one', async () => {
  assert.is((await say('volume archive db db.tgz')).err, '')
  assert.match(String(gunzipSync(await readFile(join(cwd, 'db.tgz')))), 'this is new.data')
  assert.is((await stat(join(cwd, 'db.tgz'))).mode & 0o777, 0o600)
  api.cluster.leaveVolumes('db', 2)
  assert.match((await say('volume restore db db.tgz -y')).err, /db has 2 volumes.*db\/1:data/s)
  assert.match((await say('volume delete db/1:data -y')).err, 'only by its id')
})

volumes('status tells of a volume that is not copied', async () => {
  const job = webJob({ volumes: [{ name: 'data', size: 1, copies: 1 }] })
  const { status, text } = await api.ask('POST', '/v1/jobs', job)
  assert.is(status, 201, text)
  const { id, member } = api.cluster
    .view()
    .volumes()
    .find((each) => each.job === 'web' && each.slot === 0)!
  const outcome = { failure: 'it hangs' }
  api.cluster.agents.tell(member, { type: 'volume-copied', volume: id, outcome })
  api.cluster.settle()
  assert.match((await say('status web')).out, 'volume data of instance 0 has no snapshot: it hangs')
})

volumes.run()
