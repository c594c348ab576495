/** Reads a backup. The cluster gets the files first, so that no task starts without them. */

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { PassThrough, type Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { readEntries } from '../../base/archive/entries.ts'
import { untilDrained } from '../../base/pass-on.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Refusal } from '../../client/failure.ts'
import { format1Prefix } from '../../data/formats/format-1-tasks.ts'
import type { Item } from '../../features/backup/items.ts'
import type { Backup } from '../../features/backup/routes.ts'
import { upload } from '../artifacts/push.ts'
import { print } from '../command.ts'
import { counted, filePrefix, listName } from './contents.ts'

interface Choice {
  /** Without names, all items are chosen. */
  readonly names: readonly string[]
  readonly batches?: boolean
}

const format: Backup['format'] = 'starling-backup/1'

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
  const [restored, kept] = [[] as Item[], [] as Item[]]
  for (const item of items.filter((each) => !isLeftOut(each, choice)))
    await client.ask({ method: 'POST', path: '/v1/restore', body: item }).then(
      ({ body }) => ((body as { restored: boolean }).restored ? restored : kept).push(item),
      (error) => refusals.push(describe(`${item.kind} ${item.name}`, error)),
    )
  print(`restored: ${counted(restored)}\n`)
  if (kept.length > 0) print(`there already, and left as they are: ${counted(kept)}\n`)
  const left = items.filter((each) => isLeftOut(each, choice)).map(({ name }) => name)
  if (left.length > 0)
    print(`left out, because they would run again (--batches): ${printable(left.join(', '))}\n`)
  if (refusals.length > 0) throw new CommandFailure('some of the backup was refused', refusals)
}

function isLeftOut(item: Item, { batches }: Choice): boolean {
  return item.kind === 'job' && item.runsOnce && !batches
}

/** Resolves with the chosen items, once the cluster has their files. */
async function readBackup(client: Client, file: Readable, choice: Choice, refusals: string[]) {
  if (await isJson(file)) return choose(itemsIn(await json(file)), choice)
  let items: Item[] | undefined
  let digests = new Set<string>()
  await readEntries(file, async ({ name, size = 0 }, entry) => {
    const sha256 = name.slice(filePrefix.length)
    if (items === undefined) {
      items = choose(itemsIn(name === listName ? await json(entry) : undefined), choice)
      // No agent has checked the items yet, so nothing is assumed about their form.
      const wanted = JSON.stringify(items.filter((each) => !isLeftOut(each, choice)))
      digests = new Set(wanted.match(/\b[0-9a-f]{64}\b/g))
    } else if (name.startsWith(filePrefix) && digests.has(sha256))
      await give(client, { sha256, size }, entry).catch((error) =>
        refusals.push(describe(`file ${sha256}`, error)),
      )
  })
  return items ?? itemsIn(undefined)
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

function choose(items: readonly Item[], { names }: Choice): Item[] {
  const covers = (given: string, { kind, name }: Item) =>
    given.endsWith('/') ? `${name}${kind === 'quota' ? '/' : ''}`.startsWith(given) : name === given
  const unknown = names.filter((given) => !items.some((item) => covers(given, item)))
  if (unknown.length > 0)
    throw new CommandFailure(
      `the backup has no ${unknown.join(' and no ')}; \`tar -xOf FILE ${listName}\` shows what it has`,
    )
  const chosen = items.filter(
    (item) => names.length === 0 || names.some((given) => covers(given, item)),
  )
  if (!chosen.some(({ kind }) => kind === 'job')) return chosen
  // Without these documents, a job of format 1 would get other arguments.
  const isOfFormat1 = ({ kind, name }: Item): boolean =>
    kind === 'document' && name.startsWith(format1Prefix)
  return [...new Set([...items.filter(isOfFormat1), ...chosen])]
}

/** Throws the error again if it is no refusal. */
function describe(what: string, error: unknown): string {
  if (!(error instanceof Refusal)) throw error
  return printable([what, error.message, ...error.details].join(': '))
}
