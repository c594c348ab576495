/**
 * A data directory remembers its cluster. With the key of another one, its agent would join that cluster and bring all
 * its jobs along: what was deleted in one of the two would vanish in the other, too.
 *
 * The name of a cluster is in its key file, and stays the same when the key is replaced.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { AgentError } from '../../base/errors.ts'

export async function requireOwnCluster(
  directory: string,
  { cluster, keyFile }: { readonly cluster: string; readonly keyFile: string },
): Promise<void> {
  const file = join(directory, 'cluster')
  const own = await readFile(file, 'utf8').catch((error) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
  // A crash may have left an empty file.
  if (own === undefined || own.trim() === '') return await writeFile(file, `${cluster}\n`)
  if (own.trim() === cluster) return
  throw new AgentError(
    'other-cluster',
    `the data directory ${directory} belongs to cluster ${own.trim()}, and the key file ${keyFile} to cluster ` +
      `${cluster}. Give the key file of ${own.trim()} with --key, or an empty directory with --data. ` +
      'To replace the key of a cluster, use `starling keyring rotate`',
  )
}
