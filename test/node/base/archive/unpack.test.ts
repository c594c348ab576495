/** Archives of somebody hostile, and others that are not as they should be. */
import { execFileSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { type Headers, pack } from 'tar-stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FilesFailure } from '../../../../node/base/archive/failure.ts'
import { packFiles } from '../../../../node/base/archive/pack.ts'
import { readdress } from '../../../../node/base/archive/readdress.ts'
import { type Unpacking, unpackFiles } from '../../../../node/base/archive/unpack.ts'

const unpack = suite('unpack')
const directory = mkdtempSync(join(tmpdir(), 'starling-unpack-'))
const [target, outside] = [join(directory, 'target'), join(directory, 'outside')]

unpack.before.each(() => {
  for (const each of [target, outside]) {
    rmSync(each, { recursive: true, force: true })
    mkdirSync(each)
  }
  writeFileSync(join(outside, 'secret'), 'secret')
  symlinkSync(outside, join(target, 'there-before'))
})

unpack.after(() => rmSync(directory, { recursive: true }))

type Entry = [name: string, content: string, header?: Partial<Headers>]

const linkTo = (name: string, linkname: string): Entry => [name, '', { type: 'symlink', linkname }]
const sharing = (name: string, linkname: string): Entry => [name, '', { type: 'link', linkname }]

function archiveOf(entries: readonly Entry[]): Promise<Buffer> {
  const archive = pack()
  for (const [name, content, header] of entries) archive.entry({ name, ...header }, content)
  archive.finalize()
  return buffer(archive)
}

async function put(archive: Buffer, wishes: Partial<Unpacking> = {}): Promise<string[]> {
  const left: string[] = []
  const leaveOut = (what: string) => left.push(what)
  await unpackFiles(Readable.from([archive]), { target, as: 'into', leaveOut, ...wishes })
  return left
}

const hostile: { readonly [what: string]: Entry[] } = {
  'a name that leads up': [['../outside/new', 'x']],
  'a name that leads up on a way round': [['a/../../outside/new', 'x']],
  'an absolute name': [[join(outside, 'new'), 'x']],
  'a file behind a link that came before': [linkTo('link', outside), ['link/new', 'x']],
  'a directory behind a link': [linkTo('link', outside), ['link/new/', '', { type: 'directory' }]],
  'a directory in the place of a link': [
    linkTo('link', outside),
    ['link', '', { type: 'directory' }],
    ['link/new', 'x'],
  ],
  'a file behind a link that was there before': [['there-before/new', 'x']],
  'a share of a file behind a link': [sharing('mine', 'there-before/secret')],
  'a share of a file outside': [sharing('mine', '../outside/secret')],
  'a share of a link to a file outside': [
    linkTo('link', join(outside, 'secret')),
    sharing('mine', 'link'),
  ],
}

for (const [what, entries] of Object.entries(hostile))
  unpack(`${what} is refused`, async () => {
    const failure = await put(await archiveOf(entries)).catch((error: unknown) => error)
    assert.instance(failure, FilesFailure)
    assert.equal(readdirSync(outside), ['secret'])
    assert.not(readdirSync(target).includes('mine'))
  })

unpack('a link that is the copied thing itself leads nowhere', async () => {
  const copy = { as: 'cp', name: 'logs' } as const
  const inside: Entry = ['logs/new', 'x']
  const came = put(await archiveOf([linkTo('logs', outside), inside]), copy)
  assert.match((await came.catch(String)) as string, /logs is not a directory/)
  const folder: Entry = ['logs/', '', { type: 'directory' }]
  const wasThere = put(await archiveOf([folder, inside]), copy)
  assert.match((await wasThere.catch(String)) as string, /a directory cannot replace it/)
  assert.equal(readdirSync(outside), ['secret'])
  await put(await archiveOf([folder, inside]), { as: 'cp', target: join(target, 'logs') })
  assert.equal(readdirSync(join(outside, 'logs')), ['new'], 'what the user names may be a link')
})

unpack('a file takes the place of a link, and does not go where that leads', async () => {
  const link = linkTo('link', join(outside, 'secret'))
  await put(await archiveOf([link, ['link', 'new']]))
  assert.is(readFileSync(join(target, 'link'), 'utf8'), 'new')
  assert.is(readFileSync(join(outside, 'secret'), 'utf8'), 'secret')
})

unpack('what is copied has the name that was asked for, whatever the archive says', async () => {
  const notes = { as: 'cp', name: 'notes' } as const
  await put(await archiveOf([['.bashrc', 'x']]), notes)
  assert.equal(readdirSync(target).sort(), ['notes', 'there-before'])
  const two = put(
    await archiveOf([
      ['notes', 'y'],
      ['.bashrc', 'x'],
    ]),
    notes,
  )
  assert.match(
    (await two.catch(String)) as string,
    /has .bashrc outside the path that is being copied/,
  )
  assert.equal(readdirSync(target).sort(), ['notes', 'there-before'])
})

unpack('a file of the user’s own that is a link stays one', async () => {
  symlinkSync('../outside/secret', join(target, 'link'))
  await put(await archiveOf([['a', 'new']]), { as: 'cp', target: join(target, 'link') })
  assert.is(readFileSync(join(outside, 'secret'), 'utf8'), 'new')
})

unpack('nobody gets a program that runs with the rights of the one who copied it', async () => {
  await put(await archiveOf([['program', 'x', { mode: 0o6755 }]]))
  assert.is(statSync(join(target, 'program')).mode & 0o7777, 0o755)
})

unpack('an archive that breaks off leaves no half of a file', async () => {
  for (const size of [100_000, 1_000_000]) {
    const whole = await archiveOf([
      ['one', '1'],
      ['two', 'x'.repeat(size)],
    ])
    const half = whole.subarray(0, size / 2)
    const broken = new PassThrough()
    broken.write(half)
    const left = unpackFiles(broken, { target, as: 'into', leaveOut: () => undefined })
    // A large file is there before it is complete, under another name.
    const awaited = size === 1_000_000 ? 3 : 2
    while (readdirSync(target).length < awaited) await new Promise(setImmediate)
    broken.destroy(new Error('gone'))
    assert.match((await left.catch(String)) as string, /gone/)
    assert.equal(readdirSync(target).sort(), ['one', 'there-before'])
    assert.match((await put(half).catch(String)) as string, /end of data/)
    assert.equal(readdirSync(target).sort(), ['one', 'there-before'])
  }
})

unpack('a file of the kernel comes whole, although it says that it is empty', async () => {
  const archive = await buffer(packFiles('/proc/self/status', () => undefined))
  await put(archive, { as: 'into' })
  assert.match(readFileSync(join(target, 'status'), 'utf8'), /^Name:.*\n(.*\n)*Pid:/)
})

/** An archive of a directory whose largest file is cut while it is packed. */
async function archiveWithCut(): Promise<{ archive: Readable; told: string[] }> {
  for (const name of ['a', 'log', 'z']) writeFileSync(join(outside, name), 'new')
  truncateSync(join(outside, 'log'), 3_000_000)
  const told: string[] = []
  const archive = packFiles(outside, (what) => told.push(what))
  // All else together is smaller than that, and of the large file only the beginning has room in the buffers.
  while (archive.readableLength < 100_000) await new Promise(setImmediate)
  truncateSync(join(outside, 'log'), 1000)
  return { archive, told }
}

unpack('a file that is cut meanwhile does not take the place of an earlier copy', async () => {
  const { archive, told } = await archiveWithCut()
  mkdirSync(join(target, 'outside'))
  writeFileSync(join(target, 'outside/log'), 'old')
  await unpackFiles(archive, { target, as: 'cp', leaveOut: (what) => told.push(what) })
  const contents = readdirSync(join(target, 'outside'))
    .sort()
    .map((name) => `${name} ${readFileSync(join(target, 'outside', name), 'utf8').slice(0, 9)}`)
  assert.equal(contents, ['a new', 'log old', 'secret secret', 'z new'])
  assert.equal(told, [`${join(outside, 'log')}: it was truncated while it was copied`])
})

unpack('an engine, which would give it the name, gets nothing then', async () => {
  const { archive } = await archiveWithCut()
  const address = { name: null, owner: { uid: 0, gid: 0 } }
  const sent = readdress(archive, new PassThrough().resume(), address)
  assert.match(
    (await sent.catch(String)) as string,
    /outside\/log was truncated while it was copied/,
  )
})

unpack('a file of the kernel, which is shorter than it says, comes as it is', async () => {
  const source = '/sys/devices/system/cpu/online'
  await unpackFiles(packFiles(source, assert.unreachable), {
    target,
    as: 'cp',
    leaveOut: assert.unreachable,
  })
  assert.is(readFileSync(join(target, 'online'), 'utf8'), readFileSync(source, 'utf8'))
})

unpack(
  'shares become files, devices are left out, and holes are not taken for content',
  async () => {
    const pipe: Entry = ['pipe', '', { type: 'fifo' }]
    const left = await put(await archiveOf([['a/one', '1'], sharing('two', 'a/one'), pipe]))
    assert.is(readFileSync(join(target, 'two'), 'utf8'), '1')
    assert.match(left.join(), /pipe: it is a device, a pipe or of an unknown type/)
    const script = 'truncate -s 1M sparse; echo x >>sparse; tar --sparse --format=posix -c sparse'
    const sparse = execFileSync('sh', ['-c', script], { cwd: outside })
    assert.match((await put(sparse).catch(String)) as string, /create it without --sparse/)
  },
)

unpack('numbers that a header has no room for are in the archive all the same', async () => {
  writeFileSync(join(outside, 'old'), 'x')
  execFileSync('touch', ['-d', '1950-01-01', join(outside, 'old')])
  const archive = new PassThrough()
  const owner = { uid: 1_000_680_000, gid: 300_000 }
  const packed = packFiles(join(outside, 'old'), () => undefined)
  const [tar] = await Promise.all([
    buffer(archive),
    readdress(packed, archive, { name: 'new', owner }),
  ])
  const listed = execFileSync('tar', ['--numeric-owner', '-tv'], { input: tar, encoding: 'utf8' })
  assert.match(listed, /^-rw-r--r-- 1000680000\/300000 +1 1970-01-01 .* new\n$/)
})

unpack.run()
