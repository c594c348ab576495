/** Chooses items of a backup, and restores them one by one. */

import { setTimeout as sleep } from 'node:timers/promises'
import { isPartOf } from '../../../protocol/records/bundle.ts'
import { folderOf, foldersOf } from '../../../protocol/records/job/job-id.ts'
import type { Job } from '../../api/jobs.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreRefusal, Refusal } from '../../client/failure.ts'
import { documentsFor } from '../../compat/kubernetes/store/restored.ts'
import { format1Prefix } from '../../data/formats/format-1-tasks.ts'
import { isNamedBy, type Restorable } from '../../features/backup/state/items.ts'
import { print } from '../command.ts'
import { jobPath } from '../names.ts'
import { counted } from './contents.ts'
import { type Surroundings, startable } from './startable.ts'

const startMs = 120_000
const pollMs = 500

export interface Selection {
  readonly all: readonly Restorable[]
  readonly chosen: readonly Restorable[]
}

export interface Choice {
  /** Without names, all items are chosen. */
  readonly names: readonly string[]
  readonly batches?: boolean
  readonly newest?: boolean
}

/** An item is refused if `prepare` throws a refusal. The command fails at the end if there are any refusals. */
export async function restoreItems(
  client: Client,
  { all, chosen }: Selection,
  choice: Choice,
  refusals: string[],
  prepare?: (item: Restorable) => Promise<void>,
): Promise<void> {
  const around: Surroundings = {
    saved: new Map(all.filter((each) => each.kind === 'job').map((job) => [job.name, job])),
    stateOf: async (job) => (await findJob(client, job))?.state,
    newest: choice.newest === true,
    batches: choice.batches === true,
  }
  const [restored, kept] = [[] as Restorable[], [] as Restorable[]]
  const restore = async (saved: Restorable): Promise<void> => {
    const { item, notes } = await startable(saved, around)
    await prepare?.(item)
    const answer = await client.post<{ restored: boolean }>('/v1/restore', item)
    if (!answer.restored) return void kept.push(saved)
    restored.push(saved)
    for (const note of notes) print(`${printable(note)}\n`)
  }
  const batches = choice.batches ? chosen.filter(runsOnce) : []
  for (const item of [...chosen.filter((each) => !runsOnce(each)), ...batches]) {
    if (item === batches[0]) await awaitDatabases(client, restored)
    await restore(item).catch((error) =>
      refusals.push(describe(`${item.kind} ${item.name}`, error)),
    )
  }
  print(`restored: ${counted(restored)}\n`)
  if (kept.length > 0) print(`unchanged (already present): ${counted(kept)}\n`)
  const left = chosen.filter((each) => isLeftOut(each, choice)).map(({ name }) => name)
  if (left.length > 0)
    print(`skipped batch jobs (--batches runs them again): ${printable(left.join(', '))}\n`)
  if (refusals.length > 0) throw new CommandFailure('the restore is incomplete', refusals)
}

/** A batch job, such as a migration, may use a service with volumes without naming it in `needs`. */
async function awaitDatabases(client: Client, restored: readonly Restorable[]): Promise<void> {
  const endsAt = performance.now() + startMs
  const isStarting = (job: Job | undefined): boolean =>
    job?.spec.type === 'service' && job.spec.volumes !== undefined && job.healthy < job.count
  for (const { name } of restored.filter((each) => each.kind === 'job' && !each.isWaiting))
    for (let round = 0; isStarting(await findJob(client, name)); round++) {
      if (round === 0) print(`waiting for ${name} to be healthy before batch jobs run\n`)
      if (performance.now() > endsAt) return print(`warning: ${name} is not healthy yet\n`)
      await sleep(pollMs)
    }
}

export function findJob(client: Client, id: string): Promise<Job | undefined> {
  return client.get<Job>(jobPath(id)).catch(ignoreRefusal)
}

function runsOnce(item: Restorable): boolean {
  return item.kind === 'job' && item.runsOnce
}

export function isLeftOut(item: Restorable, { batches }: Choice): boolean {
  return runsOnce(item) && !batches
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
