/** Copies of a volume on other nodes, for which a directory stands here, and a slot that goes on with one. */

import { execFileSync, spawnSync } from 'node:child_process'
import {
  copyFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../../node/base/controller/controller-set.ts'
import { continued, isDue, VolumeCopies } from '../../../../node/features/volumes/copies.ts'
import { contentOf, VolumeDirectories } from '../../../../node/features/volumes/directories.ts'
import type { ExecResult } from '../../../../node/tasks/runtime/runtime.ts'
import type { Event } from '../../../../protocol/contract/event.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import type { VolumeSpec } from '../../../../protocol/records/job/volume.ts'
import { until } from '../../../../scripts/cluster/wait.ts'
import { skipIf } from '../../../skip.ts'

const suiteOfCopies = suite('node/features/volumes/copies')
const minute = 60_000

class Bed {
  readonly folder: string
  readonly directories: VolumeDirectories
  readonly copies: VolumeCopies
  readonly told: (Event & { type: 'volume-copied' })[] = []
  readonly ran: string[] = []
  readonly others: VolumeView[] = []
  job: 'there' | 'stopped' | 'forgotten' = 'there'
  limitMs = 0
  /** This happens once, while an archive is on its way. */
  meanwhile: (() => Promise<unknown>) | undefined
  snapshot: ExecResult | Promise<ExecResult> = { exitCode: 0, output: '' }
  settings: VolumeSpec = { name: 'data', size: 1, copies: 1, every: '10m' }
  now = 100 * minute
  state = 'running'
  isHealthy = true
  volume = { id: 'a.data', member: 'm1', job: 'db', name: 'data' } as VolumeView

  constructor(folder: string) {
    this.folder = folder
    const fetch = async (sha256: string) => join(folder, 'others', sha256)
    this.directories = new VolumeDirectories(folder, { fetch })
    const spec = () => ({
      volumes: [this.settings, { name: 'plain', copies: 1 }],
      tasks: [{ name: 'main' }],
    })
    const view = {
      volumes: () => [this.volume, ...this.others],
      job: () => (this.job === 'there' ? { activeSpec: spec() } : undefined),
      stoppedJob: () => (this.job === 'stopped' ? { spec: spec() } : undefined),
      time: () => this.now,
      allocation: () => ({ body: { state: this.state, healthy: this.isHealthy } }),
    }
    this.copies = new VolumeCopies({
      self: 'm1',
      directories: this.directories,
      artifacts: {
        firstLostElsewhere: async (files) => {
          const kept = await readdir(join(folder, 'others'))
          return files.find((each) => !kept.includes(each))
        },
        keepElsewhere: async ({ sha256, path }) => {
          await copyFile(path, await fetch(sha256))
          await this.meanwhile?.()
          this.meanwhile = undefined
        },
      },
      runtimes: {
        exec: async ({ allocation, task }, command, limitMs) => {
          this.limitMs = limitMs
          this.ran.push(`${allocation}/${task}: ${command.join(' ')}`)
          return this.snapshot
        },
      },
      view: () => view as unknown as ClusterView,
      tell: (event) => this.#hear(event),
    })
    new ControllerSet(console).run(this.copies.worker)
    this.use('db.0.1')
  }

  /** Resolves when no copy of the volume is under way any more. */
  async look(volume = 'a.data'): Promise<void> {
    await this.copies.schedule()
    await until(() => !this.copies.isCopying(volume), 'the copy ends', 60_000, 5)
  }

  restore(text: string): Promise<void> {
    return this.directories.replace('a.data', (into) =>
      writeFile(join(contentOf(into), 'restored'), text),
    )
  }

  use(allocation: string | null): void {
    const state = allocation === null ? 'free' : 'in-use'
    this.volume = { ...this.volume, copiedAt: this.volume.copiedAt ?? null, state, allocation }
  }

  file(name: string): string {
    return join(contentOf(this.directories.directoryOf('a.data')), name)
  }

  #hear(event: Event): void {
    if (event.type !== 'volume-copied') return
    this.told.push(event)
    if ('at' in event.outcome && event.volume === this.volume.id)
      this.volume = { ...this.volume, copiedAt: event.outcome.at, archives: event.outcome.archives }
  }

  /** Starts a task elsewhere with the newest copy, and returns what it finds. */
  async found(): Promise<{ [name: string]: string }> {
    const beginsWith = this.volume.archives
    const volume = { name: 'data', id: 'b.data', path: '/volumes/data', isUsed: false, beginsWith }
    const task = { name: 'main', process: { command: ['true'] } } as never
    const [mount] = await this.directories.prepare({
      allocation: 'db.0.2',
      task,
      volumes: [volume],
    })
    const names = (await readdir(mount!.source)).sort()
    const texts = names.map(async (name) => [
      name,
      await readFile(join(mount!.source, name), 'utf8'),
    ])
    const found = Object.fromEntries(await Promise.all(texts))
    await this.directories.remove('b.data')
    return found
  }
}

let bed: Bed
suiteOfCopies.before.each(async () => {
  bed = new Bed(await mkdtemp(join(tmpdir(), 'starling-copies-')))
  await mkdir(join(bed.folder, 'others'))
  await mkdir(bed.file('.'), { recursive: true })
  await writeFile(bed.file('old'), 'old')
  await writeFile(bed.file('large'), 'x'.repeat(1_000_000))
})
suiteOfCopies.after.each(() => rm(bed.folder, { recursive: true }))

suiteOfCopies('the newest copy has what was there, and only changes are copied again', async () => {
  await bed.look()
  assert.equal(Object.keys(await bed.found()), ['large', 'old'])
  await rm(bed.file('old'))
  await writeFile(bed.file('new'), 'new')
  await bed.look()
  assert.is(bed.told.length, 1, 'the next one is not due yet')
  bed.now += 10 * minute
  await bed.look()
  const found = await bed.found()
  assert.equal([Object.keys(found), found.new], [['large', 'new'], 'new'])
  const sizes = bed.volume.archives.map(
    async (name) => (await stat(join(bed.folder, 'others', name))).size,
  )
  const [first, second] = await Promise.all(sizes)
  assert.ok(first! > 1_000_000 && second! < 100_000, `${first} and ${second} bytes`)
})

suiteOfCopies('a volume at rest is copied once more, until a task uses it again', async () => {
  await bed.look()
  bed.use(null)
  for (let i = 0; i < 3; i++) await bed.look()
  assert.is(bed.told.length, 2)
  const volume = { name: 'data', id: 'a.data', path: '/volumes/data', isUsed: true }
  const task = { name: 'main', process: { command: ['true'] } } as never
  await bed.directories.prepare({ allocation: 'db.0.2', task, volumes: [volume] })
  await bed.look()
  assert.is(bed.told.length, 3)
})

suiteOfCopies('nothing is copied before the tasks run', async () => {
  bed.state = 'starting'
  await bed.look()
  assert.equal(bed.told, [])
})

suiteOfCopies(
  'a failed copy is retried at once when its instance is healthy or has stopped',
  async () => {
    bed.settings = { ...bed.settings, snapshot: ['dump'] }
    bed.snapshot = { exitCode: 1, output: 'the database is starting up' }
    bed.isHealthy = false
    await bed.look()
    await bed.look()
    assert.is(bed.ran.length, 1, 'the same failure is not repeated at once')
    bed.isHealthy = true
    await bed.look()
    assert.is(bed.ran.length, 2)
    bed.use(null)
    await bed.look()
    assert.is(bed.volume.copiedAt, bed.now)
  },
)

suiteOfCopies('nothing is copied if the snapshot command of the job fails', async () => {
  bed.settings = { ...bed.settings, snapshot: ['dump', 'all'] }
  bed.snapshot = { exitCode: 3, output: 'some\nno such database\n' }
  await bed.look()
  assert.equal(bed.ran, ['db.0.1/main: dump all'])
  assert.equal(bed.told[0]!.outcome, {
    failure: 'its snapshot command ended with 3: no such database',
  })
  bed.snapshot = { exitCode: 0, output: '' }
  await bed.look()
  assert.is(bed.told.length, 1, 'it is not tried again at once')
  bed.now += minute
  await bed.look()
  assert.ok('archives' in bed.told[1]!.outcome)
})

suiteOfCopies('a stopped job has a copy of its last state, and of what is restored', async () => {
  bed.job = 'stopped'
  bed.use(null)
  await bed.look()
  assert.is(bed.told.length, 1)
  bed.job = 'forgotten'
  await bed.restore('first')
  await bed.look()
  assert.equal(await bed.found(), { restored: 'first' })
})

suiteOfCopies('a restore is copied at once, also if the job runs again by then', async () => {
  await bed.look()
  await bed.restore('first')
  await bed.look()
  assert.equal(await bed.found(), { restored: 'first' })
})

suiteOfCopies(
  'a copy does not count for what a restore or a task has written meanwhile',
  async () => {
    bed.use(null)
    bed.meanwhile = () => bed.restore('first')
    await bed.look()
    assert.equal(bed.told, [])
    bed.meanwhile = async () => {
      const volumes = [{ name: 'data', id: 'a.data', path: '/volumes/data', isUsed: true }]
      await bed.directories.prepare({ allocation: 'db.0.2', task: {} as never, volumes })
      await writeFile(bed.file('new'), 'new')
    }
    await bed.look()
    await bed.look()
    assert.equal(await bed.found(), { new: 'new', restored: 'first' })
  },
)

suiteOfCopies(
  'a snapshot command that hangs holds up no other volume, and is told of',
  async () => {
    const hanging = Promise.withResolvers<ExecResult>()
    bed.snapshot = hanging.promise
    bed.settings = { ...bed.settings, every: '1m', snapshot: ['dump'] }
    const ids = ['c.plain', 'd.plain', 'e.plain']
    for (const id of ids) {
      bed.others.push({ ...bed.volume, id, name: 'plain', state: 'free', allocation: null })
      await mkdir(contentOf(bed.directories.directoryOf(id)), { recursive: true })
    }
    for (const id of ids) await bed.look(id)
    assert.equal(
      bed.told.flatMap(({ volume, outcome }) => ('at' in outcome ? volume : [])).sort(),
      ids,
    )
    bed.now += minute
    await bed.copies.schedule()
    const failure = 'the snapshot takes longer than 1m, and its snapshot command still runs'
    assert.equal(bed.told.at(-1)!.outcome, { failure })
    hanging.resolve({ exitCode: null, output: 'no end' })
    await bed.look()
    assert.equal(bed.told.at(-1)!.outcome, { failure: 'its snapshot command was killed: no end' })
    assert.equal([bed.ran.length, bed.limitMs], [1, 10 * minute])
  },
)

suiteOfCopies('when a copy is due', () => {
  const due = (state: VolumeView['state'], copiedAt: number | null, copies?: number) =>
    isDue({ state, copiedAt }, { ...(copies && { copies }), every: '2m' }, 10 * minute)
  assert.is(due('in-use', null), false, 'the job asks for none')
  assert.is(due('in-use', null, 1), true)
  assert.ok(isDue({ state: 'in-use', copiedAt: null }, { onLost: 'copy' }, minute), 'it needs one')
  assert.is(due('in-use', 9 * minute, 1), false)
  assert.is(due('in-use', 8 * minute, 1), true)
  assert.is(due('free', 9 * minute, 1), true)
  assert.is(due('moving', null, 1), false)
})

suiteOfCopies('a chain begins anew when its changes are more than all files were', () => {
  const chainOf = (...sizes: number[]) => sizes.map((bytes) => ({ sha256: 'a', bytes }))
  const isContinued = (...sizes: number[]) => continued(chainOf(...sizes)).length > 0
  assert.is(isContinued(), false)
  assert.is(isContinued(10, 4, 6), true)
  assert.is(isContinued(10, 4, 7), false)
  assert.is(isContinued(100, ...Array(10).fill(1)), true)
  assert.is(isContinued(100, ...Array(11).fill(1)), false)
})

for (const every of ['10m', '24h'])
  suiteOfCopies(
    `a copy that other nodes have lost is made again, with every: ${every}`,
    async () => {
      bed.settings = { ...bed.settings, every }
      await bed.look()
      await rm(join(bed.folder, 'others', bed.volume.archives[0]!))
      bed.now += 10 * minute
      await bed.look()
      assert.equal(Object.keys(await bed.found()), ['large', 'old'])
    },
  )

suiteOfCopies('no task starts with a damaged copy', async () => {
  await bed.look()
  const archive = join(bed.folder, 'others', bed.volume.archives[0]!)
  await writeFile(archive, (await readFile(archive, 'latin1')).replace('xxxx', 'yyyy'), 'latin1')
  assert.match(await bed.found().then(String, String), 'is damaged on this node')
})

suiteOfCopies(
  'a directory that the snapshot command prepares takes the place of the volume, but no link does',
  async () => {
    const prepared = bed.file('.starling-backup')
    bed.settings = { ...bed.settings, snapshot: ['dump'] }
    await bed.look()
    await mkdir(prepared)
    await writeFile(join(prepared, 'old'), 'consistent')
    bed.now += 10 * minute
    await bed.look()
    assert.equal(await bed.found(), { old: 'consistent' })
    assert.equal(
      [await readdir(bed.file('.')), await bed.directories.list()],
      [['large', 'old'], ['a.data']],
    )
    bed.now += 10 * minute
    await bed.look()
    assert.is((await bed.found()).old, 'old')
    await symlink(bed.folder, prepared)
    assert.is(await bed.copies.prepare(bed.volume, 'aside'), false)
  },
)

const canMount = spawnSync('unshare', ['--mount', 'true']).status === 0
const withMounts = skipIf(!canMount && 'this user cannot mount a directory', suiteOfCopies)

withMounts('a prepared directory is also taken from a volume that is a mounted disk', async () => {
  const content = bed.file('.')
  const prepare = async () => {
    await mkdir(bed.file('.starling-backup'))
    await writeFile(bed.file('.starling-backup/old'), 'consistent')
  }
  bed.settings = { ...bed.settings, snapshot: ['dump'] }
  execFileSync('mount', ['--bind', content, content])
  try {
    await prepare()
    await bed.look()
    assert.not.ok('failure' in bed.told[0]!.outcome)
    assert.equal(await bed.found(), { old: 'consistent' })
    await prepare()
    bed.snapshot = { exitCode: 1, output: '' }
    assert.match(await bed.copies.prepare(bed.volume, 'aside').catch(String), 'ended with 1')
    assert.equal(
      [await readdir(content), await bed.directories.list()],
      [['large', 'old'], ['a.data']],
    )
  } finally {
    execFileSync('umount', [content])
  }
})

suiteOfCopies.run()
