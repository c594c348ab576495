/** Chooses items of a backup, and restores them one by one. */

import { isPartOf } from '../../../protocol/records/bundle.ts'
import { folderOf, foldersOf } from '../../../protocol/records/job/job-id.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Refusal } from '../../client/failure.ts'
import { documentsFor } from '../../compat/kubernetes/store/restored.ts'
import { format1Prefix } from '../../data/formats/format-1-tasks.ts'
import { isNamedBy, type Restorable } from '../../features/backup/state/items.ts'
import { print } from '../command.ts'
import { counted } from './contents.ts'

export interface Choice {
  /** Without names, all items are chosen. */
  readonly names: readonly string[]
  readonly batches?: boolean
}

/** An item is refused if `prepare` throws a refusal. The command fails at the end if there are any refusals. */
export async function restoreItems(
  client: Client,
  items: readonly Restorable[],
  choice: Choice,
  refusals: string[],
  prepare?: (item: Restorable) => Promise<void>,
): Promise<void> {
  const restore = async (item: Restorable) => {
    await prepare?.(item)
    return client.ask({ method: 'POST', path: '/v1/restore', body: item })
  }
  const [restored, kept] = [[] as Restorable[], [] as Restorable[]]
  for (const item of items.filter((each) => !isLeftOut(each, choice)))
    await restore(item).then(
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

export function isLeftOut(item: Restorable, { batches }: Choice): boolean {
  return item.kind === 'job' && item.runsOnce && !batches
}

/** `lister` is the command that shows what the backup has. */
export function choose(
  items: readonly Restorable[],
  { names }: Choice,
  lister: string,
  jobsOfVolumes: readonly string[] = [],
): Restorable[] {
  const covers = (given: string, { kind, name }: Restorable) =>
    given.endsWith('/')
      ? `${name}${kind === 'quota' ? '/' : ''}`.startsWith(given)
      : name === given || (kind !== 'job' && isPartOf(given, name))
  const unknown = names.filter(
    (given) =>
      !items.some((item) => covers(given, item)) &&
      documentsFor(items, (place) => isNamedBy(given, place)).length === 0 &&
      !jobsOfVolumes.some((job) => isNamedBy(given, job)),
  )
  if (unknown.length > 0)
    throw new CommandFailure(
      `the backup has no ${unknown.join(' and no ')}; ${lister} shows what it has`,
    )
  const named = items.filter(
    (item) => names.length === 0 || names.some((given) => covers(given, item)),
  )
  const objects = documentsFor(items, (place) => names.some((given) => isNamedBy(given, place)))
  const chosen = [...new Set([...objects, ...named])]
  if (!chosen.some(({ kind }) => kind === 'job')) return chosen
  // Without these documents, a job of format 1 would get other arguments.
  const isOfFormat1 = ({ kind, name }: Restorable): boolean =>
    kind === 'document' && name.startsWith(format1Prefix)
  // A job must not come back without what restricts its connections.
  const jobs = chosen.flatMap(({ kind, name }) => (kind === 'job' ? [name] : []))
  const [own, outer] = [new Set(jobs.map(folderOf)), new Set(jobs.flatMap(foldersOf))]
  const restricts = ({ kind, name }: Restorable): boolean =>
    kind === 'isolation' ? outer.has(name) : kind === 'networkPolicy' && own.has(folderOf(name))
  return [...new Set([...items.filter(isOfFormat1), ...items.filter(restricts), ...chosen])]
}

/** Throws the error again if it is no refusal. */
export function describe(what: string, error: unknown): string {
  if (!(error instanceof Refusal)) throw error
  return printable(
    [what, error.message, ...error.details.filter((line) => !error.message.includes(line))].join(
      ': ',
    ),
  )
}
