/** Writes a backup. The files of jobs pass through the agent that is asked, which gets them from whoever has them. */
import { createHash } from 'node:crypto'
import { TarWriter } from '../../base/archive/tar.ts'
import { printable } from '../../base/printable.ts'
import { writeWholeFile } from '../../base/whole-file.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Refusal } from '../../client/failure.ts'
import { sizeHeader } from '../../features/artifacts/peers.ts'
import { filesOf, type NamedFile } from '../../features/backup/state/items.ts'
import type { Backup } from '../../features/backup/state/routes.ts'
import { counted, filePrefix, listName } from './contents.ts'

/** A file that cannot be had does not keep the rest from being saved, but the command fails then. */
export async function save(client: Client, path: string, { downloads = false }): Promise<void> {
  const backup = await client.get<Backup>('/v1/backup')
  const files = filesOf(backup.items, downloads)
  const archive = new TarWriter()
  const bytes = archive.out
  const [lacking] = await Promise.all([
    fill(archive, client, backup, files).catch((error) => {
      bytes.destroy(error)
      return []
    }),
    writeWholeFile(path, bytes),
  ]).catch((error) => {
    bytes.destroy()
    const reason = error.code === 'ENOENT' ? 'no such directory' : error.message
    throw new CommandFailure(`cannot write the backup to ${path}: ${reason}`)
  })
  if (backup.warning) process.stderr.write(`warning: ${printable(backup.warning)}\n`)
  if (lacking.length > 0)
    throw new CommandFailure(`the backup in ${path} lacks files that jobs need`, lacking)
  process.stderr.write(
    `${counted([...backup.items, ...files])} saved in ${path}. Back up volumes separately, and also the ` +
      'cluster key, which decrypts the secrets.\n',
  )
}

/** Resolves with a line for each file that the archive lacks. */
async function fill(
  archive: TarWriter,
  client: Client,
  backup: Backup,
  files: readonly NamedFile[],
) {
  const list = Buffer.from(`${JSON.stringify(backup)}\n`)
  await archive.add({ name: listName, size: list.length, mode: 0o600 }, [list])
  const lacking: string[] = []
  for (const { sha256, job } of files) {
    const reason = await addFile(archive, client, sha256)
    if (reason !== undefined) lacking.push(printable(`job ${job}: ${reason}`))
  }
  archive.finish()
  return lacking
}

/** Resolves with the reason if the file cannot be had. Rejects if it breaks off, because the archive is spoilt then. */
async function addFile(
  archive: TarWriter,
  client: Client,
  sha256: string,
): Promise<string | undefined> {
  const path = `/v1/artifacts/${sha256}/fetch`
  const answer = await client
    .open({ method: 'POST', path, body: { effort: 'anywhere' } })
    .catch((error) => (error instanceof Refusal ? error.message : Promise.reject(error)))
  if (typeof answer === 'string') return answer
  const size = Number(answer.headers[sizeHeader])
  if (Number.isNaN(size)) {
    answer.destroy()
    return `the file ${sha256} is still being downloaded: try again later`
  }
  const hash = createHash('sha256')
  const content = answer.map((part: Buffer) => {
    hash.update(part)
    return part
  })
  await archive.add({ name: filePrefix + sha256, size, mode: 0o600 }, content).catch(() => {
    answer.destroy()
    throw new Error(`the file ${sha256} was interrupted: try again`)
  })
  if (hash.digest('hex') === sha256) return undefined
  return `this agent's copy of the file ${sha256} is damaged: ask another agent with --api`
}
