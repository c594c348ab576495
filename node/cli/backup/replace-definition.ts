/** The definition of a job, from which a restore starts it again. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../../client/client.ts'
import type { JobItem, Restorable } from '../../features/backup/state/items.ts'
import type { Backup } from '../../features/backup/state/routes.ts'
import { findStopped } from '../packages/installed.ts'
import { findJob } from './restore-items.ts'
import { startable } from './startable.ts'

export interface Definition {
  readonly item: Restorable
  readonly isRunning: boolean
  readonly notes: readonly string[]
  /** The cluster remembers a stopped job for only an hour, so this file outlasts a restore that is killed. */
  readonly file: string
  removeFile(): Promise<void>
}

/** Undefined for an unknown job, and for a batch job, which would run again. */
export async function saveDefinition(client: Client, id: string): Promise<Definition | undefined> {
  const state = await client.get<Backup>('/v1/backup')
  const jobs = state.items.filter((each) => each.kind === 'job')
  const running = jobs.find(({ name }) => name === id)
  const found = running ? await withDigests(client, running) : await stoppedItem(client, id)
  if (found === undefined || found.runsOnce) return undefined
  const { item, notes } = await startable(found, {
    saved: new Map(),
    stateOf: async (job) => (await findJob(client, job))?.state,
    newest: false,
    batches: true,
  })
  const directory = await mkdtemp(join(tmpdir(), 'starling-restore-'))
  const file = join(directory, 'job.json')
  await writeFile(file, JSON.stringify({ ...state, items: [item] }))
  return {
    item,
    isRunning: running !== undefined,
    notes: found.stable ? [`${id} will start with its last stable version`] : notes,
    file,
    removeFile: () => rm(directory, { recursive: true }),
  }
}

/** A tag may have moved since the job was submitted. */
async function withDigests(client: Client, item: JobItem): Promise<JobItem> {
  if (item.images !== undefined || item.stable !== undefined) return item
  const job = await findJob(client, item.name)
  const images = job?.deployment?.state === 'reverted' ? undefined : job?.images
  return images === undefined ? item : { ...item, images }
}

async function stoppedItem(client: Client, name: string): Promise<JobItem | undefined> {
  const spec = (await findStopped(client, name))?.spec
  return spec && { kind: 'job', name, spec, runsOnce: spec.type === 'batch', isPaused: false }
}
