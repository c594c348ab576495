/** `backups verify`: downloads and decrypts a whole backup, and unpacks each volume into a temporary directory. */
import { createHash } from 'node:crypto'
import { mkdir, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { check } from '../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { printable } from '../../base/printable.ts'
import { CommandFailure, describeIssue } from '../../client/failure.ts'
import { nameOfVolume, type SavedVolume } from '../../features/backup/bucket/index-file.ts'
import { filesOf, type Restorable, specsOf } from '../../features/backup/state/items.ts'
import { run, unpackInto } from '../../features/volumes/archive.ts'
import { print, printJson } from '../command.ts'
import { counted } from './contents.ts'
import type { OpenBackup } from './open-bucket.ts'

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export async function verify(backup: OpenBackup, isJson: boolean): Promise<void> {
  const { index, listed } = backup
  const problems =
    listed.state === 'complete' ? [] : ['the backup is partial', ...(index.problems ?? [])]
  const note = (subject: string) => (error: Error) => problems.push(`${subject}: ${error.message}`)
  problems.push(...index.items.flatMap(problemsOf))
  const files = filesOf(
    index.items.filter((item) => problemsOf(item).length === 0),
    false,
  )
  for (const { sha256, job } of files)
    await verifyFile(backup, sha256).catch(note(`file ${sha256} of the job ${job}`))
  for (const volume of index.volumes)
    await verifyVolume(backup, volume).catch(note(`volume ${nameOfVolume(volume)}`))
  if (isJson) printJson({ id: index.id, problems })
  if (problems.length > 0)
    throw new CommandFailure(
      `the backup ${index.id} failed verification`,
      problems.map((each) => printable(each)),
    )
  const volumes = index.volumes.map(() => ({ kind: 'volume' }))
  if (!isJson) print(`verified ${index.id}: ${counted([...index.items, ...files, ...volumes])}\n`)
}

function problemsOf(item: Restorable): string[] {
  return specsOf(item).flatMap((spec) => {
    const checked = check(submittedJobSchema, spec)
    return checked.ok
      ? []
      : checked.issues.map((issue) => `job ${item.name}: ${describeIssue(issue)}`)
  })
}

async function verifyFile({ index, read }: OpenBackup, sha256: string): Promise<void> {
  const file = index.files.find((each) => each.sha256 === sha256)
  if (file === undefined) throw new Error('it is not in this backup')
  const hash = createHash('sha256')
  for await (const bytes of read(file.blob)) hash.update(bytes)
  if (hash.digest('hex') !== sha256) throw new Error('its content does not match its digest')
}

async function verifyVolume({ read }: OpenBackup, { blob }: SavedVolume): Promise<void> {
  if (blob === undefined) throw new Error('it is not in this backup')
  // The archive sets the mode of the inner directory. The outer one keeps other users out.
  const outer = await mkdtemp(join(tmpdir(), 'starling-verify-'))
  const content = read(blob)
  let received: NodeJS.Signals | undefined
  // A signal ends the command only after the decrypted data is removed.
  const interrupt = (signal: NodeJS.Signals): void => {
    received = signal
    content.destroy()
  }
  for (const signal of signals) process.on(signal, interrupt)
  try {
    await mkdir(join(outer, 'data'))
    await unpackInto(join(outer, 'data'), content)
  } finally {
    await run(['chmod', '-R', 'u+rwX', outer], 1).ended.catch(() => undefined)
    await run(['rm', '-rf', outer], 0).ended.finally(() => {
      for (const signal of signals) process.off(signal, interrupt)
      if (received !== undefined) process.kill(process.pid, received)
    })
  }
}
