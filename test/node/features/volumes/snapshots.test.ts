/** A snapshot restores to exactly its source. `SEQUENCES=1000` runs more sequences of file operations. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  restoreSnapshot,
  type StoredArchive,
} from '../../../../node/features/volumes/restore-snapshot.ts'
import { readManifest, writeManifest } from '../../../../node/features/volumes/snapshot/manifest.ts'
import { takeSnapshot } from '../../../../node/features/volumes/take-snapshot.ts'
import { describeTree, FileOperations } from './file-operations.ts'

const tests = suite('node/features/volumes/snapshots')
const sequences = Number(process.env.SEQUENCES ?? 40)
const env = { PATH: process.env.PATH, LC_ALL: 'C' }

class Volume {
  readonly folder = mkdtempSync(join(tmpdir(), 'starling-snapshots-'))
  readonly data = join(this.folder, 'data')
  readonly manifest = join(this.folder, 'manifest')
  readonly chain: StoredArchive[] = []

  constructor() {
    mkdirSync(this.data)
  }

  shell(script: string): void {
    execFileSync('sh', ['-ec', script], { cwd: this.data, env })
  }

  /** Returns a time of the file system's clock that is after all changes so far. */
  settle(): number {
    this.shell('cd ..; touch t0 t1; until [ t1 -nt t0 ]; do touch t1; done')
    return statSync(join(this.folder, 't1')).mtimeMs - 0.001
  }

  /** Resolves with the size of the archive. */
  async take(settledAt = 0): Promise<number> {
    const path = join(this.folder, `${this.chain.length}.tar`)
    const base = await readManifest(this.manifest)
    const manifest = await takeSnapshot(path, this.data, { isInUse: false, base, settledAt })
    await writeManifest(this.manifest, manifest)
    this.chain.push({ path, sha256: manifest.chain.at(-1)!.sha256 })
    return manifest.chain.at(-1)!.bytes
  }

  takeAsEarlierRelease(): void {
    const path = join(this.folder, `${this.chain.length}.tar`)
    this.settle()
    this.shell(`tar -cS --format=posix --numeric-owner -g ../index --no-check-device -f ${path} .`)
    this.settle()
    this.chain.push({ path, sha256: hash('sha256', readFileSync(path)) })
  }

  async restore(): Promise<string[]> {
    const target = mkdtempSync(join(this.folder, 'restored-'))
    await restoreSnapshot(target, this.chain)
    return describeTree(target)
  }

  restoreAsEarlierRelease(): string[] {
    const target = mkdtempSync(join(this.folder, 'restored-'))
    for (const { path } of this.chain)
      this.shell(`tar -xp --numeric-owner -g /dev/null -f ${path} -C ${target}`)
    return describeTree(target)
  }
}

let volume: Volume
tests.before.each(() => {
  volume = new Volume()
})
tests.after.each(() => void execFileSync('rm', ['-rf', volume.folder]))

for (let seed = 1; seed <= sequences; seed++)
  tests(`the restore equals the source, also on an earlier release: seed ${seed}`, async () => {
    const operations = new FileOperations(volume.data, seed)
    for (let left = 2 + operations.below(5); left > 0; left--) {
      operations.run(1 + operations.below(12))
      await volume.take(operations.below(3) > 0 ? volume.settle() : 0)
    }
    const source = describeTree(volume.data)
    assert.equal(await volume.restore(), source)
    assert.equal(volume.restoreAsEarlierRelease(), source, 'on an earlier release')
  })

for (const change of [
  'rm -r a; mv b a',
  'rm -r a; mv b a; mv c b',
  'mv a d; mv b a; mv c b',
  'mv a t; mv b a; mv t b',
  'mv a t; mv b a; mv c b; mv t c',
  'mv a/in t; rm -r a; mv t a',
  'mv a t; mkdir a; mv t a/old',
  'mv a d; mv d/in d/out',
  'rm -r a/in; mv b/in a/in',
  'rm file; mv a file',
])
  tests(`a snapshot of an earlier release restores after: ${change}`, async () => {
    volume.shell('for d in a b c a/in b/in c/in; do mkdir $d; echo $d > $d/f; done; touch file')
    volume.takeAsEarlierRelease()
    volume.shell(change)
    volume.takeAsEarlierRelease()
    assert.equal(await volume.restore(), describeTree(volume.data))
    volume.shell('echo later > later')
    volume.takeAsEarlierRelease()
    assert.equal(await volume.restore(), describeTree(volume.data))
  })

tests('an unchanged file is not stored again, and not read again once it has settled', async () => {
  const bytesRead = (): number =>
    Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))![1])
  volume.shell('head -c 9000000 /dev/urandom > large; ln large link')
  assert.ok((await volume.take()) > 9_000_000)
  assert.ok((await volume.take(volume.settle())) < 10_000)
  const before = bytesRead()
  assert.ok((await volume.take()) < 10_000)
  assert.ok(bytesRead() - before < 4_000_000)
  assert.equal(await volume.restore(), describeTree(volume.data))
})

tests('a volume with too many paths gets full snapshots', async () => {
  volume.shell('mkdir a b c; touch d e f')
  await volume.take()
  const base = await readManifest(volume.manifest)
  const path = join(volume.folder, 'full.tar')
  for (const pathsMax of [1, 5]) {
    const { chain, tree } = await takeSnapshot(path, volume.data, {
      isInUse: false,
      base,
      pathsMax,
    })
    assert.equal([chain.length, tree.size], [1, 0])
    volume.chain[0] = { path, sha256: chain[0]!.sha256 }
    assert.equal(await volume.restore(), describeTree(volume.data))
  }
})

tests('a truncated manifest counts as none, and a damaged archive is refused', async () => {
  volume.shell('echo content > file')
  await volume.take()
  await volume.take()
  for (const size of [statSync(volume.manifest).size - 1, 20, 0]) {
    truncateSync(volume.manifest, size)
    assert.is(await readManifest(volume.manifest), undefined)
  }
  volume.shell('sed -i s/content/CONTENT/ ../0.tar')
  assert.match(await volume.restore().catch(String), 'is damaged')
  truncateSync(volume.chain[0]!.path, 2048)
  assert.match(await volume.restore().catch(String), 'is incomplete')
})

tests.run()
