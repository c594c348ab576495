/** Reads a backup. The cluster gets the files first, so that no task starts without them. */

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { PassThrough, type Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { readEntries } from '../../base/archive/entries.ts'
import { untilDrained } from '../../base/pass-on.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Refusal } from '../../client/failure.ts'
import type { Item } from '../../features/backup/state/items.ts'
import type { Backup } from '../../features/backup/state/routes.ts'
import { upload } from '../artifacts/push.ts'
import { filePrefix, listName } from './contents.ts'
import {
  type Choice,
  choose,
  describe,
  isLeftOut,
  restoreItems,
  type Selection,
} from './restore-items.ts'

const format: Backup['format'] = 'starling-backup/1'
const lister = `\`tar -xOf FILE ${listName}\``

/** What is refused does not hold up the rest. */
export async function restoreFrom(client: Client, path: string, choice: Choice): Promise<void> {
  const refusals: string[] = []
  const items = await readBackup(client, createReadStream(path), choice, refusals).catch(
    (error) => {
      if (error instanceof CommandFailure) throw error
      const message = `${path} is not a complete file of \`starling backup\`, so no job is restored`
      throw new CommandFailure(message, [error.message])
    },
  )
  await restoreItems(client, items, choice, refusals)
}

/** Resolves with the chosen items, once the cluster has their files. */
async function readBackup(client: Client, file: Readable, choice: Choice, refusals: string[]) {
  if (await isJson(file)) return select(await json(file), choice)
  let items: Selection | undefined
  let digests = new Set<string>()
  await readEntries(file, async ({ name, size = 0 }, entry) => {
    const sha256 = name.slice(filePrefix.length)
    if (items === undefined) {
      items = select(name === listName ? await json(entry) : undefined, choice)
      // No agent has checked the items yet, so nothing is assumed about their form.
      const wanted = JSON.stringify(items.chosen.filter((each) => !isLeftOut(each, choice)))
      digests = new Set(wanted.match(/\b[0-9a-f]{64}\b/g))
    } else if (name.startsWith(filePrefix) && digests.has(sha256))
      await give(client, { sha256, size }, entry).catch((error) =>
        refusals.push(describe(`file ${sha256}`, error)),
      )
  })
  return items ?? select(undefined, choice)
}

function select(list: unknown, choice: Choice): Selection {
  const all = itemsIn(list)
  return { all, chosen: choose(all, choice, lister) }
}

/** All of the entry is read, also if the agent answers early because it has the file already or refuses it. */
async function give(client: Client, file: { sha256: string; size: number }, entry: Readable) {
  const content = new PassThrough()
  const copy = async () => {
    const hash = createHash('sha256')
    for await (const bytes of entry) {
      hash.update(bytes)
      if (content.writable && !content.write(bytes)) await untilDrained(content)
    }
    // An entry ends without an error when its archive breaks off, and the agent would wait for the rest.
    if (hash.digest('hex') !== file.sha256)
      throw new Refusal('it is damaged in the backup: push it again, or restore another backup', [])
    content.end()
  }
  const copied = copy().catch((error) => content.destroy(error))
  try {
    await upload(client, { ...file, content })
  } finally {
    content.destroy()
    await copied
  }
}

/** The list alone is a backup, too, though one without files. */
async function isJson(file: Readable): Promise<boolean> {
  await once(file, 'readable')
  const first: Buffer | null = file.read(1)
  if (first === null) throw new Error('it is empty')
  file.unshift(first)
  return first.toString() === '{'
}

function itemsIn(list: unknown): readonly Item[] {
  const backup = list as Partial<Backup> | null | undefined
  if (backup?.format === format && Array.isArray(backup.items)) return backup.items
  throw new Error(`it does not begin with a ${listName} of the format ${format}`)
}
