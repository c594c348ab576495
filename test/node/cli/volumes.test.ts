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
import { type Running, serve, webJob } from '../api/fixture.ts'
import { MemoryBackend } from '../api/memory-backend.ts'
import { MemoryCluster } from '../api/memory-cluster.ts'
import { volumesIn } from '../api/memory-view.ts'
import { runStarling } from './process.ts'

const volumes = suite('volumes on the command line')
let api: Running
let cwd: string

volumes.before.each(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'starling-archives-'))
  const cluster = new MemoryCluster(['n1'])
  volumesIn.set(cluster, [{ id: 'old.data', state: 'left-behind' }, { id: 'new.data' }])
  const directories = new VolumeDirectories(cwd, { fetch: async () => 'none' })
  for (const id of ['old.data', 'new.data']) {
    const content = contentOf(directories.directoryOf(id))
    await mkdir(content, { recursive: true })
    await writeFile(join(content, 'file'), `this is ${id}`)
  }
  const transfers = new VolumeTransfers(directories, { openStream: () => Promise.reject() })
  api = await serve(cluster, 'n1', {
    routes: transferRoutes(transfers, new MemoryBackend(cluster, 'n1')),
  })
})

volumes.after.each(async () => {
  await api.close()
  await rm(cwd, { recursive: true })
})

const say = (words: string) =>
  runStarling(words.split(' '), { cwd, env: { STARLING_API: api.url } })

volumes(
  'an old copy is archived only by force, and a failure leaves the last archive',
  async () => {
    const file = join(cwd, 'db.tar')
    await writeFile(file, 'the last one')
    assert.match((await say('volume archive old.data db.tar')).err, /old copy.*db\/0:data/)
    async function* half() {
      yield Buffer.from('half')
      throw new Error('cut')
    }
    assert.is(await writeWholeFile(file, half()).catch(String), 'Error: cut')
    assert.is(await readFile(file, 'utf8'), 'the last one')
    assert.equal((await readdir(cwd)).sort(), ['db.tar', 'volumes'])
    await say('volume archive old.data db.tar --force')
    assert.match(await readFile(file, 'utf8'), 'this is old.data')
  },
)

volumes('the name of a job means its present volume, if it has only one', async () => {
  assert.is((await say('volume archive db db.tgz')).err, '')
  assert.match(String(gunzipSync(await readFile(join(cwd, 'db.tgz')))), 'this is new.data')
  assert.is((await stat(join(cwd, 'db.tgz'))).mode & 0o777, 0o600)
  volumesIn.get(api.cluster)!.push({ id: 'other.data', slot: 1 })
  assert.match((await say('volume restore db db.tgz -y')).err, /db has 2 volumes.*db\/1:data/s)
  assert.match((await say('volume delete db/1:data -y')).err, 'only by its id')
})

volumes('status tells of a volume that is not copied', async () => {
  const job = webJob({ volumes: [{ name: 'data', size: 1, copies: 1 }] })
  const { status, text } = await api.ask('POST', '/v1/jobs', job)
  assert.is(status, 201, text)
  volumesIn.set(api.cluster, [{ job: 'web', copyFailure: 'it hangs' }])
  assert.match((await say('status web')).out, 'volume data of slot 0 has no copy: it hangs')
})

volumes.run()
