/** Volumes that go from one data directory to another, as between two agents. */

import { execFileSync, spawnSync } from 'node:child_process'
import {
  mkdir,
  mkdtemp,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  symlink,
  truncate,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable, type Transform } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { packDirectory } from '../../../../node/features/volumes/archive.ts'
import { contentOf, VolumeDirectories } from '../../../../node/features/volumes/directories.ts'
import { VolumeTransfers } from '../../../../node/features/volumes/transfers.ts'
import { removeUnclaimed } from '../../../../node/features/volumes/unclaimed.ts'
import { until } from '../../../../scripts/cluster/wait.ts'
import { needsRoot, skipIf } from '../../../skip.ts'
import { TestBackend } from '../../api/backend.ts'
import { TestCluster } from '../../api/cluster.ts'
import { gateOf } from '../../gate.ts'

const transfers = suite('node/features/volumes/transfers')
const all = { recursive: true }
let folder: string
let here: VolumeTransfers
let directories: VolumeDirectories

const placeOf = (id: string, ...names: string[]) =>
  join(contentOf(directories.directoryOf(id)), ...names)

transfers.before.each(async () => {
  folder = await mkdtemp(join(tmpdir(), 'starling-volumes-'))
  directories = new VolumeDirectories(folder, { fetch: async () => 'none' })
  here = new VolumeTransfers(directories, { openStream: () => Promise.reject(new Error('none')) })
  await mkdir(placeOf('a.data', 'deep'), { recursive: true, mode: 0o750 })
  await writeFile(placeOf('a.data', 'deep', 'file'), 'kept', { mode: 0o640 })
  await symlink('deep/file', placeOf('a.data', 'link'))
  await writeFile(placeOf('a.data', 'hole'), '')
  await truncate(placeOf('a.data', 'hole'), 2 ** 26)
})
transfers.after.each(() => rm(folder, { recursive: true }))

const packed = () => Readable.from(here.pack('a.data', false))

transfers('a copy has the files, links and rights, and takes no room for holes', async () => {
  assert.match(await here.receive('b.data', packed()), /^[0-9a-f]{64}$/)
  assert.is(await readFile(placeOf('b.data', 'link'), 'utf8'), 'kept')
  assert.is(await readlink(placeOf('b.data', 'link')), 'deep/file')
  assert.is((await stat(placeOf('b.data', 'deep', 'file'))).mode & 0o777, 0o640)
  const { size, blocks } = await stat(placeOf('b.data', 'hole'))
  assert.is(size, 2 ** 26)
  assert.ok(blocks * 512 < 2 ** 20, `${blocks} blocks`)
})

transfers(
  'an archive is whole, also when tar has ended long before somebody reads it',
  async () => {
    const { content, done } = await packDirectory(placeOf('a.data'), { isInUse: false })
    const hasEnded = () => content.closed || (content as Transform).writableFinished
    await until(hasEnded, 'the content ends', 60_000, 5)
    await here.receive('b.data', content)
    await done
    assert.is(await readFile(placeOf('b.data', 'link'), 'utf8'), 'kept')
  },
)

transfers('a copy has exact times', async () => {
  await utimes(placeOf('a.data', 'hole'), 1000.25, 1000.25)
  await here.receive('b.data', packed())
  assert.is((await stat(placeOf('b.data', 'hole'))).mtimeMs, 1_000_250)
})

const python = (code: string, file = '') =>
  spawnSync('python3', ['-c', `import os, sys, tempfile; ${code}`, file])
const hasAttributes =
  python('file = tempfile.TemporaryFile(); os.setxattr(file.fileno(), "user.k", b"v")').status === 0
const withAttributes = skipIf(
  needsRoot || (!hasAttributes && 'it needs python3, and a file system with extended attributes'),
  transfers,
)

withAttributes('a copy has extended attributes', async () => {
  const [from, to] = [placeOf('a.data', 'hole'), placeOf('b.data', 'hole')]
  python('os.setxattr(sys.argv[1], "user.k", b"v")', from)
  await here.receive('b.data', packed())
  assert.is(String(python('print(os.getxattr(sys.argv[1], "user.k"))', to).stdout), "b'v'\n")
})

transfers('an archive with gzip is restored, unless it is cut', async () => {
  const bytes = gzipSync(Buffer.concat(await packed().toArray()))
  const restore = (...chunks: Buffer[]) => here.restore('b.data', Readable.from(chunks), () => true)
  await restore(bytes.subarray(0, 1), bytes.subarray(1))
  assert.match(await restore(bytes.subarray(0, -4)).catch(String), /gzip: .*is unchanged/)
  assert.match(await restore().catch(String), /is unchanged/)
  assert.is(await readFile(placeOf('b.data', 'link'), 'utf8'), 'kept')
})

const canMount = spawnSync('unshare', ['--mount', 'true']).status === 0
const withMounts = skipIf(!canMount && 'this user cannot mount a directory', transfers)

withMounts('what is mounted into a volume is not deleted with it', async () => {
  const inside = placeOf('b.data', 'of others')
  await mkdir(inside, all)
  execFileSync('mount', ['--bind', placeOf('a.data'), inside])
  const said = await directories.remove('b.data').catch(String)
  execFileSync('umount', [inside])
  assert.is(await readFile(placeOf('a.data', 'link'), 'utf8'), 'kept')
  assert.match(String(said), /something is mounted at .*of others/)
})

withMounts('a volume that is a mounted disk is not replaced', async () => {
  const disk = placeOf('a.data', 'deep')
  await mkdir(placeOf('b.data'), all)
  execFileSync('mount', ['--bind', disk, placeOf('b.data')])
  const said = await here.restore('b.data', packed(), () => true).catch(String)
  const names = await directories.list()
  for (const id of ['b.data', 'b.data_old']) spawnSync('umount', [placeOf(id)])
  assert.match(said, /is unchanged, because something is mounted/)
  assert.equal(names.sort(), ['a.data', 'b.data'])
})

transfers('an archive that breaks off changes nothing', async () => {
  async function* half() {
    yield Buffer.concat(await packed().toArray()).subarray(0, 1200)
  }
  const restored = here.restore('a.data', Readable.from(half()), () => true)
  await restored.then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /is incomplete/),
  )
  assert.is(await readFile(placeOf('a.data', 'link'), 'utf8'), 'kept')
  assert.equal(await directories.list(), ['a.data'])
})

transfers('what is no archive changes nothing, and the failure says so', async () => {
  const restored = here.restore('a.data', Readable.from([Buffer.alloc(4096, 'x')]), () => true)
  await restored.then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /not a valid tar archive.*volume a.data is unchanged/),
  )
  assert.is(await readFile(placeOf('a.data', 'link'), 'utf8'), 'kept')
})

transfers('a volume that is in use by the end of the upload stays as it is', async () => {
  const archive = packed()
  await writeFile(placeOf('a.data', 'new'), 'newer than the archive')
  const restored = here.restore('a.data', archive, () => false)
  await restored.then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /in use now/),
  )
  assert.is(await readFile(placeOf('a.data', 'new'), 'utf8'), 'newer than the archive')
})

transfers('what an agent had not completed when it ended goes when it starts again', async () => {
  const data = (id: string) => placeOf(id, 'deep')
  for (const id of ['b.data_incoming', 'a.data_old', 'c.incoming']) await mkdir(data(id), all)
  await rename(directories.directoryOf('a.data'), directories.directoryOf('d.data_old'))
  await mkdir(data('a.data'), all)
  await directories.tidy()
  assert.is(await readFile(placeOf('d.data', 'link'), 'utf8'), 'kept', 'nothing had replaced it')
  await here.receive('e.data', Readable.from(here.pack('d.data', false)))
  assert.equal((await directories.list()).sort(), ['a.data', 'c.incoming', 'd.data', 'e.data'])
})

transfers('a copy goes after a day if no record tells of it and no task has used it', async () => {
  const yesterday = Date.now() / 1000 - 25 * 3600
  const cluster = new TestCluster(['n1', 'n2'])
  cluster.leaveVolumes('db')
  const known = cluster.view().volumes()[0]!.id
  const copies = [known, 'c.data', 'd.data']
  for (const id of copies) await here.receive(id, packed())
  for (const id of copies)
    await utimes(join(directories.directoryOf(id), 'unclaimed'), yesterday, yesterday)
  const volume = { name: 'data', id: 'd.data', path: '/volumes/data', isUsed: true }
  const task = { name: 'main', process: { command: ['true'] } } as never
  await directories.prepare({ allocation: 'db.0.1', task, volumes: [volume] })
  await here.receive('e.data', packed())
  const gate = gateOf(cluster.agents, new TestBackend(cluster, 'n1'))
  cluster.powerOff('n2')
  await removeUnclaimed(directories, gate, () => cluster.view())
  assert.ok((await directories.list()).includes('c.data'), 'the other node may have its record')
  cluster.start('n2')
  cluster.settle()
  await removeUnclaimed(directories, gate, () => cluster.view())
  assert.equal((await directories.list()).sort(), ['a.data', known, 'd.data', 'e.data'].sort())
})

transfers('the directory of a deleted volume goes, if the last agent has left it', async () => {
  const cluster = new TestCluster(['n1'])
  cluster.leaveVolumes('db')
  const { id, member } = cluster.view().volumes()[0]!
  await mkdir(placeOf(id), all)
  const gate = gateOf(cluster.agents, new TestBackend(cluster, 'n1'))
  await removeUnclaimed(directories, gate, () => cluster.view())
  assert.ok((await directories.list()).includes(id))
  cluster.apply({ type: 'delete-volume', member, volume: id, isForced: false, copies: null })
  await removeUnclaimed(directories, gate, () => cluster.view())
  assert.equal(await directories.list(), ['a.data'])
})

transfers.run()
