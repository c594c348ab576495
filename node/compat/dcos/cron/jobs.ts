/** What Metronome and Chronos both do with a job: find it by its name, write it, run it, and delete it. */
import { randomUUID } from 'node:crypto'
import type { RunView } from '../../../../protocol/contract/view.ts'
import { requireCovered } from '../../../api/auth/caller.ts'
import type { Note } from '../../shared/conversion.ts'
import { Refusal } from '../../shared/refusal.ts'
import type { Call } from '../http/call.ts'
import { invalidField } from '../http/refusal.ts'
import { batchOf, prepare } from '../store/batch.ts'
import { commit, request } from '../store/commit.ts'
import { planAction, planWrite } from '../store/plan.ts'
import { type Entry, isOfKind, type Site, siteOf } from '../store/site.ts'
import type { Dialect } from '../translate/dialect.ts'
import { idOfName, nameOfId } from '../translate/runs.ts'

/** A native job may have a dot in its name, which is no folder. */
export function idNamed(site: Site, name: string): string {
  const id = idOfName(name)
  if (site.sees(id) && site.view.job(id) !== undefined) return id
  return site.view.jobIds().find((each) => nameOfId(each) === name && site.sees(each)) ?? id
}

/** Returns the job that the path names. */
export function jobIn<T extends object>(call: Call, dialect: Dialect<T>): [Site, Entry<T>] {
  const name = call.params[0]!
  const id = idNamed(siteOf(call), name)
  const site = siteOf(call, id)
  const entry = site.entry(dialect, id)
  if (entry === undefined) throw new Refusal(404, `Job '${name}' does not exist`)
  return [site, entry]
}

export interface Wanted<T> {
  readonly definition: T
  /** The names of the jobs that it follows, and the field that has them. */
  readonly after: { readonly field: string; readonly names: readonly string[] }
  readonly isPaused: boolean
  readonly notes?: readonly Note[]
}

/** `wantedOf` gets the job as it is. Resolves with the job as it has become. */
export async function writeJob<T extends object>(
  call: Call,
  dialect: Dialect<T>,
  name: string,
  wantedOf: (held: Entry<T> | undefined) => Wanted<T>,
): Promise<Entry<T>> {
  const id = idNamed(siteOf(call), name)
  let paused = false
  const { batch, wishes } = await prepare(call, [id], ({ site }) => {
    const { definition, after, isPaused, notes = [] } = wantedOf(site.entry(dialect, id))
    paused = isPaused
    const needs = after.names.map((parent) => parentNamed(site, parent, after.field))
    return [{ id, dialect, definition, notes, needs }]
  })
  await commit(call, [planWrite(batch, wishes[0]!)])
  // A pause names a version of the job, so it is written after that version.
  if (call.backend.view().job(id)?.schedule !== undefined)
    await request(call, { type: 'pause-job', job: id, paused, ifMatch: null, copies: null })
  const written = siteOf(call).entry(dialect, id)
  if (written === undefined)
    throw new Refusal(409, `The job '${name}' was deleted in the meantime.`)
  return written
}

function parentNamed(site: Site, name: string, field: string): string {
  const id = idNamed(site, name)
  requireCovered(site.caller, id)
  const spec = site.view.job(id)?.spec
  if (spec !== undefined && isOfKind('chronos', spec)) return id
  throw invalidField(field, `There is no job ${name}. Add that first.`)
}

/** Returns the jobs in the folders of the caller that run after this one. */
export function followersOf<T extends object>(
  site: Site,
  dialect: Dialect<T>,
  id: string,
): Entry<T>[] {
  const isAfter = (other: string) => site.view.specs(other)!.spec.schedule?.after?.includes(id)
  return site.entries(dialect, site.view.jobIds().filter(isAfter))
}

export function isActive({ state }: RunView): boolean {
  return state === 'pending' || state === 'running'
}

/** Resolves with the id of the run. */
export function startRun(call: Call, job: string): Promise<string> {
  return request(call, { type: 'dispatch-job', job, token: randomUUID(), given: {}, copies: null })
}

/** A run that ends by itself meanwhile cannot be cancelled, and need not be. */
export async function stopRuns(call: Call, runs: readonly RunView[]): Promise<void> {
  for (const { id: job } of runs.filter(isActive))
    await request(call, { type: 'cancel-job', job, ifMatch: null, copies: null }).catch((error) => {
      if (['pending', 'running'].includes(call.backend.view().job(job)?.state ?? '')) throw error
    })
}

export async function deleteJob<T extends object>(call: Call, dialect: Dialect<T>): Promise<void> {
  const [site, entry] = jobIn(call, dialect)
  const runs = site.view.runs(entry.id)
  await commit(call, [planAction(batchOf(call), entry, 'Stop')])
  await stopRuns(call, runs)
}

/** Returns the runs that are still known and have ended, the newest first. A cancelled one counts as failed. */
export function resultsOf(site: Site, id: string) {
  // The runs of a deleted job of the same name may still be known.
  const own = site.view.runs(id).filter(({ begunAt }) => begunAt >= site.bornAt(id))
  const ended = own.filter((run) => !isActive(run) && run.state !== 'skipped')
  const all = ended.map((run) => ({ ...run, endedAt: run.endedAt ?? run.begunAt }))
  const isGood = ({ state }: RunView) => state === 'complete'
  return { all, good: all.filter(isGood), bad: all.filter((run) => !isGood(run)) }
}
