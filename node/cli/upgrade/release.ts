/** Reads a release in a directory of this machine, and gives its files to the cluster. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import {
  filesIn,
  type ReleaseFile,
  releaseDirectory,
  sumsName,
} from '../../features/upgrade/release.ts'
import { digestOf, pushFile } from '../artifacts/push.ts'

export type LocalFile = ReleaseFile & { readonly path: string }

export async function readRelease(from: string, version: string): Promise<LocalFile[]> {
  const directory = releaseDirectory(from)
  const sums = await readFile(join(directory, sumsName), 'utf8').catch(() => {
    throw new CommandFailure(
      `${join(directory, sumsName)} cannot be read: --from takes the directory or the URL of a release`,
    )
  })
  const files = filesIn(sums, version)
  if (typeof files === 'string') throw new CommandFailure(`${directory} ${files}`)
  return files.map((file) => ({ ...file, path: join(directory, file.name) }))
}

export async function pushRelease(client: Client, files: readonly LocalFile[]): Promise<void> {
  for (const { path, sha256 } of files) {
    if ((await digestOf(path)) !== sha256)
      throw new CommandFailure(`${path} does not match its checksum in ${sumsName}: copy it again`)
    process.stderr.write(`uploading ${path}\n`)
    await pushFile(client, path, {})
  }
}
