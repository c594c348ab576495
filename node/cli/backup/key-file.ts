/** The key of backups in a bucket. The file has the format of `age-keygen`, and agents get only its public half. */
import { existsSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { decodeText } from '../../base/decode-text.ts'
import { writeWholeFile } from '../../base/whole-file.ts'
import { CommandFailure } from '../../client/failure.ts'

const bytesMax = 64 * 1024

export async function readIdentities(path: string): Promise<string[]> {
  const read = async (): Promise<string> =>
    (await stat(path)).size > bytesMax ? '' : decodeText(await readFile(path))
  const text = await read().catch((error: Error) => {
    throw new CommandFailure(`the key ${path} cannot be read: ${error.message}`)
  })
  const identities = text.match(/AGE-SECRET-KEY-[A-Z0-9-]+/g) ?? []
  const checked = await Promise.allSettled(identities.map((each) => identityToRecipient(each)))
  if (checked.length > 0 && checked.every(({ status }) => status === 'fulfilled')) return identities
  throw new CommandFailure(`${path} is not a backup key: it has no valid line AGE-SECRET-KEY-1…`)
}

/** Returns the public key. If the file does not exist, it is created. */
export async function recipientOf(path: string): Promise<string> {
  if (!existsSync(path)) {
    const content = `# The key of Starling's backups\n${await generateX25519Identity()}\n`
    await writeWholeFile(path, content).catch((error: Error) => {
      throw new CommandFailure(`the key ${path} cannot be created: ${error.message}`)
    })
    process.stderr.write(
      `created the key ${path}. Keep it outside the cluster: no backup can be read without it.\n`,
    )
  }
  return identityToRecipient((await readIdentities(path))[0]!)
}
