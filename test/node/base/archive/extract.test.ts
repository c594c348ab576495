/** Archives that a job has named, in all their forms, and what tasks get of them. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  appendFileSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32, deflateRawSync, zstdCompressSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { extract } from '../../../../node/base/archive/extract.ts'
import { isUnchanged, shareFiles, summarize } from '../../../../node/base/archive/share.ts'
import { skipIf } from '../../../skip.ts'

const extracting = suite('extract')
const directory = mkdtempSync(join(tmpdir(), 'starling-extract-'))
const [source, target, archive] = ['source', 'target', 'archive'].map((name) =>
  join(directory, name),
)

extracting.before.each(() => {
  for (const each of [source!, target!]) {
    rmSync(each, { recursive: true, force: true })
    mkdirSync(each)
  }
})
extracting.after(() => rmSync(directory, { recursive: true }))

interface Packed {
  readonly name: string
  readonly content?: string | Buffer
  readonly mode?: number
}

/** Node.js can neither read nor write zip files. */
function zipOf(entries: readonly Packed[]): Buffer {
  const [files, list]: [Buffer[], Buffer[]] = [[], []]
  let offset = 0
  for (const { name, content = '', mode = 0o100644 } of entries) {
    const packed = deflateRawSync(content)
    const common = Buffer.alloc(26)
    common.writeUInt16LE(20, 0)
    common.writeUInt16LE(8, 4)
    common.writeUInt16LE(0x21, 8)
    common.writeUInt32LE(crc32(content), 10)
    common.writeUInt32LE(packed.length, 14)
    common.writeUInt32LE(content.length, 18)
    common.writeUInt16LE(name.length, 22)
    const file = Buffer.concat([Buffer.from('PK\x03\x04'), common, Buffer.from(name), packed])
    const rest = Buffer.alloc(14)
    rest.writeUInt32LE((mode << 16) >>> 0, 6)
    rest.writeUInt32LE(offset, 10)
    const made = Buffer.from([20, 3])
    list.push(Buffer.concat([Buffer.from('PK\x01\x02'), made, common, rest, Buffer.from(name)]))
    files.push(file)
    offset += file.length
  }
  const end = Buffer.alloc(22)
  end.write('PK\x05\x06')
  end.writeUInt16LE(entries.length, 8)
  end.writeUInt16LE(entries.length, 10)
  end.writeUInt32LE(Buffer.concat(list).length, 12)
  end.writeUInt32LE(offset, 16)
  return Buffer.concat([...files, ...list, end])
}

const extractHere = () => extract(archive!, target!, (what) => assert.unreachable(what))

extracting('a package of conda, in which the files are packed once more', async () => {
  mkdirSync(join(source!, 'bin'))
  writeFileSync(join(source!, 'bin/tool'), 'a program')
  const inner = zstdCompressSync(execFileSync('tar', ['-C', source!, '-c', 'bin']))
  const names = ['metadata.json', 'pkg-tool-1.0.tar.zst', 'info-tool-1.0.tar.zst']
  writeFileSync(archive!, zipOf(names.map((name) => ({ name, content: inner }))))
  await extractHere()
  assert.equal(readdirSync(target!), ['bin'])
  assert.is(readFileSync(join(target!, 'bin/tool'), 'utf8'), 'a program')
})

const whyNo = (program: string) =>
  spawnSync(program, ['--help']).error !== undefined && `there is no ${program}`
const programs = { z: 'gzip', J: 'xz', j: 'bzip2', '-zstd': 'zstd' }
for (const [option, program] of Object.entries({ '-plain': 'tar', ...programs }))
  skipIf(whyNo(program), extracting)(`an archive of ${program}`, async () => {
    mkdirSync(join(source!, 'bin'))
    writeFileSync(join(source!, 'bin/run'), '#!/bin/sh\n', { mode: 0o755 })
    symlinkSync('../bin/run', join(source!, 'bin/link'))
    const packing = option === '-plain' ? 'c' : `c${option.startsWith('-') ? '' : option}`
    const long = option === '-zstd' ? ['--zstd'] : []
    execFileSync('tar', [`-${packing}f`, archive!, ...long, '-C', source!, '.'], {
      stdio: 'pipe',
    })
    await extractHere()
    assert.is(statSync(join(target!, 'bin/run')).mode & 0o777, 0o755)
    assert.is(readlinkSync(join(target!, 'bin/link')), '../bin/run')
  })

extracting('a zip file keeps programs and links', async () => {
  const entries = [
    { name: 'a/', mode: 0o40755 },
    { name: 'a/run', content: 'x'.repeat(1000), mode: 0o100755 },
    { name: 'b/link', content: '../a/run', mode: 0o120777 },
  ]
  writeFileSync(archive!, zipOf(entries))
  await extractHere()
  assert.is(readFileSync(join(target!, 'b/link'), 'utf8'), 'x'.repeat(1000))
  assert.is(statSync(join(target!, 'a/run')).mode & 0o777, 0o755)
})

extracting('broken content that nobody reads in a zip file does not end the process', async () => {
  const broken = (name: string) => {
    const others = Array.from({ length: 20 }, (_, i) => ({ name: `file-${i}`, content: 'x' }))
    const zip = zipOf([{ name }, ...others])
    // Deflate has no block of this type.
    zip[30 + name.length] = 0x07
    return zip
  }
  writeFileSync(archive!, broken('file'))
  assert.match(String(await extractHere().catch(String)), 'invalid block type')
  writeFileSync(archive!, broken('directory/'))
  await extractHere()
  assert.is(readFileSync(join(target!, 'file-19'), 'utf8'), 'x')
})

extracting('a link may leave a directory of the archive, if it stays in the archive', async () => {
  const entries = [
    { name: './up', content: 'lib/../bin/tool', mode: 0o120777 },
    { name: 'lib/deep/link', content: '../deep/../../bin/./tool', mode: 0o120777 },
    { name: 'bin/tool', content: 'a program' },
  ]
  writeFileSync(archive!, zipOf(entries))
  await extractHere()
  for (const link of ['up', 'lib/deep/link'])
    assert.is(readFileSync(join(target!, link), 'utf8'), 'a program')
})

const hostile: { readonly [what: string]: readonly Packed[] } = {
  'a name that leads out': [{ name: '../new', content: 'x' }],
  'an absolute link': [{ name: 'link', content: '/etc', mode: 0o120777 }],
  'a link that leads out': [{ name: 'a/link', content: '../../source', mode: 0o120777 }],
  'a link that leads out by another link': [
    { name: 'a/b/up', content: '../..', mode: 0o120777 },
    { name: 'link', content: 'a/b/up/../source', mode: 0o120777 },
  ],
  'a link that leads out by a link above it': [
    { name: 'a/b/up', content: '../..', mode: 0o120777 },
    { name: 'a/b/c/', mode: 0o40755 },
    { name: 'link', content: 'a/b/up/a/../../source', mode: 0o120777 },
  ],
  'a link that leads out by what another archive may bring': [
    { name: 'link', content: 'a/b/../../source', mode: 0o120777 },
  ],
  'a link that leads out and back': [{ name: 'a/link', content: '../../target/a', mode: 0o120777 }],
}
for (const [what, entries] of Object.entries(hostile))
  extracting(`${what} is refused`, async () => {
    writeFileSync(archive!, zipOf(entries))
    const failure = await extractHere().catch(String)
    assert.match(String(failure), /outside of it|invalid relative path/)
    assert.equal(readdirSync(directory).sort(), ['archive', 'source', 'target'])
  })

const large = 'x'.repeat(1024 * 1024)

extracting('tasks share large files, and have small ones of their own', async () => {
  writeFileSync(join(source!, 'library'), large)
  writeFileSync(join(source!, 'settings'), 'a=1', { mode: 0o444 })
  const summary = await summarize(source!)
  const place = { directory: target!, place: 'lib/' }
  await shareFiles(source!, place, undefined)
  assert.is(statSync(join(target!, 'lib/library')).ino, statSync(join(source!, 'library')).ino)
  appendFileSync(join(target!, 'lib/settings'), '\nb=2')
  await shareFiles(source!, place, undefined)
  const settings = readFileSync(join(target!, 'lib/settings'), 'utf8')
  assert.is(settings, 'a=1\nb=2', 'a restart keeps what the task has changed')
  assert.is(readFileSync(join(source!, 'settings'), 'utf8'), 'a=1')
  assert.ok(await isUnchanged(source!, summary))
  execFileSync('chmod', ['u+w', join(target!, 'lib/library')])
  appendFileSync(join(target!, 'lib/library'), 'y')
  assert.not.ok(await isUnchanged(source!, summary), 'others do not get what one has changed')
})

extracting('a link that a task has left leads nowhere when it starts again', async () => {
  const outside = join(directory, 'target', 'outside')
  mkdirSync(outside)
  mkdirSync(join(target!, 'work'))
  writeFileSync(join(source!, 'file'), 'x')
  symlinkSync(outside, join(target!, 'work/lib'))
  symlinkSync(join(outside, 'new'), join(target!, 'work/file'))
  const work = join(target!, 'work')
  const through = shareFiles(source!, { directory: work, place: 'lib' }, undefined)
  assert.match(String(await through.catch(String)), /lib is not a directory/)
  await shareFiles(source!, { directory: work, place: '.' }, undefined)
  assert.equal(readdirSync(outside), [])
  assert.ok(lstatSync(join(work, 'file')).isSymbolicLink())
})

extracting.run()
