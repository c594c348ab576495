/**
 * A process that packs or unpacks for an agent, with the rights of the task's user, so that a copy reaches no more than
 * `exec` does. Archives are also parsed here, and not in the memory of the agent. They go through the standard input or
 * output, and the last line of the standard error is a report.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { createReadStream, createWriteStream, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract } from './extract.ts'
import { failureOf } from './failure.ts'
import { packFiles } from './pack.ts'
import { type Owner, readdress } from './readdress.ts'
import { whileThereIsRoom } from './room.ts'
import type { FilesReport, FilesTask } from './task.ts'
import { unpackFiles } from './unpack.ts'

/**
 * How much is told of what was left out. It goes into a header, for which there are 16 KiB, and in base64 8 KiB take
 * 11. Names may be long, and there may be any number of them.
 */
const toldBytes = 8192

const task = JSON.parse(process.argv[2]!) as FilesTask
const left: string[] = []
let leftOut = 0
let told = 0

function leaveOut(what: string): void {
  leftOut++
  told += Buffer.byteLength(JSON.stringify(what)) + 1
  if (told < toldBytes && left.length < 20) left.push(what)
}

/** All modules are loaded by now, which another user may not be able to read. */
function become({ uid, gid }: Owner): void {
  process.setgroups!([])
  process.setgid!(gid)
  process.setuid!(uid)
}

async function perform(): Promise<void> {
  if (task.within) process.chdir(task.within.directory)
  if (task.do === 'pack') await pipeline(packFiles(task.path, leaveOut), process.stdout)
  else if (task.do === 'unpack') {
    await unpackFiles(process.stdin, { target: task.path, as: task.as, leaveOut })
  } else if (task.do === 'extract') {
    for (const { archive, path } of task.archives) {
      await extract(archive, path, leaveOut)
      process.stdout.write('.')
    }
  } else await readdressAll(task.directory, task.name, task.owner)
}

/** Nothing of an archive that breaks off goes on, so it is kept on the disk until it is complete. */
async function readdressAll(directory: string, name: string | null, owner: Owner): Promise<void> {
  const path = join(directory, `copy-${randomBytes(6).toString('hex')}`)
  const file = createWriteStream(path, { flags: 'wx+', mode: 0o600, autoClose: false })
  await new Promise((resolve, reject) => file.once('open', resolve).once('error', reject))
  // It goes away with this process, whatever ends that.
  unlinkSync(path)
  const { fd } = file as unknown as { fd: number }
  const room = new PassThrough()
  const kept = pipeline(room, (archive) => whileThereIsRoom(archive, directory), file)
  await Promise.all([kept, readdress(process.stdin, room, { name, owner })])
  await pipeline(createReadStream('', { fd, start: 0, autoClose: false }), process.stdout)
}

const [mounting, ...words] = task.within?.mounting ?? []
if (mounting !== undefined) execFileSync(mounting, words, { stdio: 'ignore' })
if (task.user !== null) become(task.user)
const failure = await perform().then(
  () => undefined,
  (error) => failureOf(error, 'the archive'),
)
const report: FilesReport = {
  leftOut,
  left,
  ...(failure && { failure: { code: failure.code, message: failure.message } }),
}
process.stderr.write(`${JSON.stringify(report)}\n`, () => process.exit(failure ? 1 : 0))
