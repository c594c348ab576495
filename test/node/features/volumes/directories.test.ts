/** The directories of volumes, as tasks get them. */
import { lstat, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { VolumeDirectories } from '../../../../node/features/volumes/directories.ts'
import { sizeOf } from '../../../../node/features/volumes/sizes.ts'
import { needsRoot, skipIf } from '../../../skip.ts'

const directories = suite('node/features/volumes/directories')
const task = { name: 'main', process: { command: ['true'] } } as never
const volume = { name: 'tmp', id: null, path: '/volumes/tmp', isUsed: false, inMemory: 2 }

async function withDirectories(use: (made: VolumeDirectories) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'starling-volumes-'))
  const made = new VolumeDirectories(folder, { fetch: async () => 'none' })
  try {
    await use(made)
  } finally {
    await made.removeOf('a.0.1')
    await rm(folder, { recursive: true })
  }
}

skipIf(needsRoot, directories)(
  'a volume in memory has a limit, stays between tasks, and goes with its allocation',
  () =>
    withDirectories(async (made) => {
      const prepare = async () =>
        (await made.prepare({ allocation: 'a.0.1', task, volumes: [volume] }))[0]!
      const { source } = await prepare()
      await writeFile(join(source, 'file'), Buffer.alloc(2 ** 20))
      const tooMuch = writeFile(join(source, 'more'), Buffer.alloc(2 ** 21))
      await tooMuch.then(
        () => assert.unreachable(),
        (error) => assert.is(error.code, 'ENOSPC'),
      )
      await prepare()
      assert.ok((await readdir(source)).includes('file'))
      await made.removeOf('a.0.1')
      assert.equal(await made.list(), [])
    }),
)

skipIf(!needsRoot && 'it needs a user other than root', directories)(
  'an agent that is not root refuses a volume in memory',
  () =>
    withDirectories(async (made) => {
      const refusal = await made
        .prepare({ allocation: 'a.0.1', task, volumes: [volume] })
        .catch(String)
      assert.match(String(refusal), /only an agent that runs as root/)
    }),
)

directories('what is in a volume is measured', () =>
  withDirectories(async (made) => {
    const { inMemory: _, ...onDisk } = volume
    const [mount] = await made.prepare({ allocation: 'a.0.1', task, volumes: [onDisk] })
    await writeFile(join(mount!.source, 'file'), Buffer.alloc(3 * 2 ** 20, 1))
    assert.is(await sizeOf(mount!.source), 4, 'the directory takes a few KiB')
    assert.is(await sizeOf(join(mount!.source, 'none')), undefined)
  }),
)

directories('a mounted artifact is a copy with its modes, and never a link', () =>
  withDirectories(async (made) => {
    const tree = made.directoryOf('a.0.1.tree')
    await mkdir(join(tree, 'deep/er'), { recursive: true })
    await writeFile(join(tree, 'run'), 'text', { mode: 0o500 })
    await symlink('../../run', join(tree, 'deep/er/link'))
    const mountOf = async (name: string, subPath: string) => {
      const artifacts = [{ sha256: 'a'.repeat(64), mount: { subPath } }]
      const wanted = { allocation: 'a.0.1', task: { name, artifacts } as never }
      const files = Promise.resolve([{ path: tree, place: '/there' }])
      return (await made.mountsOfArtifacts(wanted, files))[0]!
    }
    const { source, ...mount } = await mountOf('first', 'deep/er/link')
    assert.equal(mount, { target: '/there', readOnly: true })
    assert.is((await lstat(source)).mode, 0o100500)
    assert.match((await mountOf('second', 'none').catch(String)) as string, /has no subPath none/)
    await made.removeOf('a.0.1')
    assert.equal(await made.list(), [])
  }),
)

directories.run()
