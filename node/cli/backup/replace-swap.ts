/** Stops a job, gives it the staged volumes, and starts it. This only reassigns volumes, so it can be undone. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Volume } from '../../api/volumes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreStatus } from '../../client/failure.ts'
import type { Restorable } from '../../features/backup/state/items.ts'
import { jobPath, pathOf } from '../names.ts'
import { type Replacement, volumesOf } from './replace-plan.ts'

export interface Swap extends Replacement {
  readonly staged: readonly Volume[]
  /** The owner of the previous volumes from now on. */
  readonly previous: string
  /** Undefined if there is no job to stop and start. */
  readonly definition: Restorable | undefined
  readonly wasRunning: boolean
  readonly timeoutMs: number
}

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const pollMs = 200

/** A signal undoes the swap, and a second one ends the program. */
export async function swapVolumes(client: Client, swap: Swap): Promise<void> {
  const { job, kept, lost, staged, previous } = swap
  const interruption = new AbortController()
  const interrupt = (): void => interruption.abort(new CommandFailure('interrupted'))
  const given: Volume[] = []
  const reassign = async (volumes: readonly Volume[], owner: string): Promise<void> => {
    for (const volume of volumes) {
      interruption.signal.throwIfAborted()
      given.unshift(volume)
      await give(client, swap, volume, owner).catch((error: CommandFailure) => {
        // A refused request has changed nothing.
        if (error.status !== undefined && error.status < 500) given.shift()
        throw error
      })
    }
  }
  for (const signal of signals) process.once(signal, interrupt)
  try {
    await stop(client, swap, interruption.signal)
    await reassign(kept, previous)
    for (const { id } of lost) await client.delete(pathOf('volumes', id), { force: true })
    await reassign(staged, job)
    await start(client, swap)
  } catch (error) {
    const outcome = await undo(client, swap, given).then(
      () => [`${job} has its previous data${swap.wasRunning ? ', and was started again' : ''}`],
      (cause: Error) => [
        `it could not be undone: ${cause.message}`,
        `the previous data is in the volumes of ${job} or ${previous}`,
        'run the same command again before you start the job',
      ],
    )
    throw new CommandFailure(`restore of ${job} failed: ${(error as Error).message}`, outcome)
  } finally {
    for (const signal of signals) process.off(signal, interrupt)
  }
}

async function stop(client: Client, swap: Swap, signal: AbortSignal): Promise<void> {
  if (swap.wasRunning) await client.delete(jobPath(swap.job)).catch(ignoreStatus(404))
  const endsAt = performance.now() + swap.timeoutMs
  while (true) {
    const held = await requireSameVolumes(client, swap)
    const busy = held.find(({ allocation, isNodeHere }) => isNodeHere && allocation !== null)
    signal.throwIfAborted()
    if (busy === undefined) return
    if (performance.now() > endsAt) throw new CommandFailure(`volume ${busy.id} is still in use`)
    await sleep(pollMs)
  }
}

export async function requireSameVolumes(
  client: Client,
  { job, kept, lost }: Replacement,
): Promise<Volume[]> {
  const held = await volumesOf(client, job)
  const keyOf = (all: readonly Volume[]): string =>
    String(all.map(({ id, isNodeHere }) => `${id} ${isNodeHere}`).sort())
  if (keyOf(held) === keyOf([...kept, ...lost])) return held
  throw new CommandFailure(`the volumes of ${job} or their nodes changed during the restore`)
}

async function give(client: Client, swap: Swap, volume: Volume, job: string): Promise<void> {
  const query = swap.isSystem || volume.isOfNode ? { perNode: true } : {}
  await client.post(`${pathOf('volumes', volume.id)}/give`, { job }, query)
}

async function start(client: Client, { definition }: Swap): Promise<void> {
  if (definition !== undefined) await client.post('/v1/restore', definition)
}

/** It also takes back a request that got no answer, which a node might otherwise carry out later. */
async function undo(client: Client, swap: Swap, given: readonly Volume[]): Promise<void> {
  for (const volume of given) await give(client, swap, volume, volume.job)
  const held = await volumesOf(client, swap.job)
  const gone = swap.lost.find(({ id }) => !held.some((each) => each.id === id))
  if (gone !== undefined) throw new CommandFailure(`--force has deleted volume ${gone.id}`)
  for (const { id } of swap.staged)
    await client.delete(pathOf('volumes', id), { force: true }).catch(ignoreStatus(404))
  if (swap.wasRunning) await start(client, swap)
}
