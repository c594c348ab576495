/** `volumes` and `volume`: where the data of the slots is, and how it is moved, archived and deleted. */

import { open } from 'node:fs/promises'
import { pipeline as connect, type Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { Argument, type Command, InvalidArgumentError } from 'commander'
import { rollbackReason } from '../../protocol/records/volume.ts'
import type { Allocation } from '../api/allocations.ts'
import type { Job } from '../api/jobs.ts'
import type { Volume } from '../api/volumes.ts'
import { writeWholeFile } from '../base/whole-file.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure, ignoreStatus } from '../client/failure.ts'
import { compactDuration } from '../client/units.ts'
import { type CommonOptions, clientOf, print, printJson, reading, talking } from './command.ts'
import { requireConsent } from './confirm.ts'
import { jobPath, pathOf, readFolder } from './names.ts'
import { table } from './text/table.ts'
import { fullNameOf, isCurrent, requireVolume, volumesNamed } from './volume-names.ts'
import { addWaiting, defaultTimeoutMs, type WaitOptions, waitFor } from './wait.ts'
import { waitForJob } from './wait-job.ts'

interface VolumeOptions extends CommonOptions, WaitOptions {
  readonly force?: boolean
  readonly yes?: boolean
}

const help = `
  move ID NODE      stops its instance, and starts it on that node with its data
  give ID JOB       reassigns an unused volume to the same instance index of that job
  archive ID FILE   writes its data to a tar archive, with gzip for .gz and .tgz; - is standard output
  restore ID FILE   replaces the data of an unused volume with a tar archive
  recover ID        after a loss or rollback of its data: verifies the newest snapshot, and starts from it
  accept ID         after a rollback of its disk: continues with the old data
  delete ID         deletes it with its data

An id changes when the volume moves. Except for delete, the job can stand in its place: db, db/0 or db/0:data.
An archive of a volume in use may be inconsistent. For a database, use \`starling backups\`.`

export function addVolumes(program: Command): void {
  reading(program, 'volumes [jobs]', 'List persistent volumes').act(
    async (client, of: string | undefined, options: CommonOptions) => {
      const query = of?.endsWith('/') ? { folder: readFolder(of) } : { job: of }
      const items = await client.list<Volume>('/v1/volumes', query)
      return options.json ? printJson({ items }) : print(showVolumes(items))
    },
  )
  const volume = talking(
    program,
    'volume',
    'Move, reassign, archive, restore, recover, accept or delete a volume',
  )
    .addArgument(new Argument('<action>').choices(Object.keys(actions)))
    .argument('<id>', 'as `starling volumes` shows it, or JOB[/INDEX][:NAME]')
    .argument('[to]', 'the node, the job or the file')
    .option(
      '--force',
      'delete it even if its node is unreachable and may still use it; or archive an old copy',
    )
    .option('-y, --yes', 'delete, restore or accept it without confirmation')
    .addHelpText('after', help)
  addWaiting(volume, 'wait until the move or recovery is done and the service is healthy').action(
    async (action: Action, id: string, to: string | undefined, options: VolumeOptions, command) => {
      if ((to === undefined) !== ['delete', 'recover', 'accept'].includes(action))
        throw new InvalidArgumentError(`write \`starling volume ${usage[action]}\``)
      const client = clientOf(options, command)
      await actions[action](client, await volumeFor(action, id, client), to ?? '', options)
    },
  )
}

async function volumeFor(action: Action, word: string, client: Client): Promise<Volume> {
  const found = requireVolume(word, await client.list<Volume>('/v1/volumes'))
  // Whoever tidies up after a move means the old copy, and the name of the job means the other one.
  if (action === 'delete' && found.id !== word) {
    const list = `starling volumes ${found.job}`
    throw new CommandFailure(`a volume is deleted only by its id, which \`${list}\` shows`)
  }
  return found
}

type Act = (client: Client, volume: Volume, to: string, options: VolumeOptions) => Promise<void>

const actions = { move, give, archive, restore, recover, delete: remove, accept } satisfies {
  [name: string]: Act
}
type Action = keyof typeof actions
const usage: { readonly [action in Action]: string } = {
  move: 'move ID NODE',
  give: 'give ID JOB',
  archive: 'archive ID FILE',
  restore: 'restore ID FILE',
  recover: 'recover ID',
  delete: 'delete ID',
  accept: 'accept ID',
}

async function move(
  client: Client,
  moved: Volume,
  to: string,
  options: VolumeOptions,
): Promise<void> {
  const { id, job } = moved
  await client.post(`${pathOf('volumes', id)}/move`, { to })
  if (!options.wait)
    return print(
      `moving ${id} to ${to}, where it gets a new id; \`starling volumes\` shows the progress\n`,
    )
  const look = async () => {
    const all = await client.list<Volume>('/v1/volumes', { job })
    const volume = all.find((each) => each.id === id)
    if (volume?.moveFailure)
      throw new CommandFailure(`cannot move ${id} from ${volume.node}: ${volume.moveFailure}`)
    const next = volumesNamed(fullNameOf(moved), all).find((each) => each.nodeId !== moved.nodeId)
    if (volume === undefined && next === undefined)
      throw new CommandFailure(`${id} was deleted meanwhile`)
    const isDone = next !== undefined && (volume === undefined || volume.state === 'left-behind')
    return { text: `${id}: ${isDone ? 'moved' : volume?.state}`, isDone, next }
  }
  const { next } = await waitFor(look, options.timeout ?? movingMs, (passed) => {
    const advice = ['`starling volumes` shows where it is']
    return new CommandFailure(`${id} has not moved after ${passed}`, advice)
  })
  print(`${fullNameOf(moved)} moved to ${next!.node} as ${next!.id}\n`)
  print(`old copy kept on ${moved.node}: \`starling volume delete ${id}\` removes it\n`)
  if (moved.state === 'in-use' && (await client.get<Job>(jobPath(job))).type === 'service')
    await waitForJob(client, job, { ...options, anyVersion: true })
}

/** A volume may be large. */
const movingMs = 24 * 3600_000

async function give(client: Client, { id }: Volume, job: string): Promise<void> {
  await client.post(`${pathOf('volumes', id)}/give`, { job })
  print(`${id} reassigned to ${job}\n`)
}

async function archive(
  client: Client,
  { id, state }: Volume,
  to: string,
  { force }: VolumeOptions,
): Promise<void> {
  if (state === 'in-use')
    process.stderr.write(
      `warning: ${id} is in use, so a database in the archive may be inconsistent\n`,
    )
  async function* content() {
    const answer = await client.open({ path: `${pathOf('volumes', id)}/archive`, query: { force } })
    try {
      yield* /\.t?gz$/.test(to) ? connect(answer, createGzip(), () => undefined) : answer
    } catch (error) {
      throw new CommandFailure(
        `the archive of ${id} was interrupted (${(error as Error).message}): try again`,
      )
    }
  }
  if (to === '-') return await pipeline(content, process.stdout, { end: false })
  await writeWholeFile(to, content()).catch((error: Error) => {
    if (error instanceof CommandFailure) throw error
    throw new CommandFailure(`${to} cannot be written: ${error.message}`)
  })
}

async function restore(
  client: Client,
  volume: Volume,
  from: string,
  { yes }: VolumeOptions,
): Promise<void> {
  const { id } = volume
  const archive = from === '-' ? process.stdin : await openFile(from)
  try {
    if (!yes) await agreeToLose(volume, `Replace it with the contents of ${from}?`)
    await client.ask({ method: 'PUT', path: `${pathOf('volumes', id)}/archive`, archive })
  } finally {
    archive.destroy()
  }
  print(`${fullNameOf(volume)} restored from ${from}\n`)
}

async function openFile(path: string): Promise<Readable> {
  const file = await open(path).catch((error: Error) => {
    throw new CommandFailure(`${path} cannot be read: ${error.message}`)
  })
  return file.createReadStream()
}

async function agreeToLose(volume: Volume, question: string): Promise<void> {
  const { id, job, slot, isOfNode, node, used } = volume
  const owner = isOfNode ? job : `${job}/${slot}`
  const effect = `All data in ${id} of ${owner} on ${node} will be lost: ${used} MiB.\n`
  await requireConsent(effect, question)
}

async function recover(
  client: Client,
  lost: Volume,
  _: string,
  options: VolumeOptions,
): Promise<void> {
  const { id, job, slot, copiedAt } = lost
  await client.post(`${pathOf('volumes', id)}/recover`)
  print(`recovering ${fullNameOf(lost)} from its newest snapshot\n`)
  if (copiedAt !== null)
    print(
      `the snapshot is intact and ${compactDuration(Date.now() - copiedAt)} old: later writes are lost\n`,
    )
  if (!lost.isNodeHere)
    print(`if ${lost.node} comes back, it keeps ${id} with those writes until you delete it\n`)
  const all = await client.list<Volume>('/v1/volumes', { job })
  const isAwaited = (each: Volume) =>
    each.id !== id &&
    each.slot === slot &&
    (!each.isNodeHere || each.isRolledBack) &&
    isCurrent(each) &&
    !each.isOfNode
  const others = all.filter(isAwaited).map((each) => each.id)
  if (others.length > 0) {
    const rest = `the instance still waits for ${others.join(', ')}: recover or delete that, too`
    if (options.wait) throw new CommandFailure(rest)
    return print(`${rest}\n`)
  }
  if (options.wait) await waitForRecovery(client, lost, options)
}

async function accept(
  client: Client,
  { id, isRolledBack }: Volume,
  _: string,
  { yes }: VolumeOptions,
): Promise<void> {
  const effect = `${id} will keep its old data, and its next snapshot will replace any newer one.\n`
  if (isRolledBack && !yes) await requireConsent(effect, 'Accept the old data?')
  await client.post(`${pathOf('volumes', id)}/accept`)
  print(`${id} accepted with its old data\n`)
}

async function waitForRecovery(client: Client, lost: Volume, options: WaitOptions): Promise<void> {
  const { id, job, slot } = lost
  const found = await client.get<Job>(jobPath(job)).catch(ignoreStatus(404))
  if (found === undefined || slot >= found.count)
    return print(`the instance is not running: the snapshot will be restored when ${job} starts\n`)
  const look = async () => {
    const all = await client.list<Volume>('/v1/volumes', { job })
    const next = volumesNamed(fullNameOf(lost), all).find((each) => each.id !== id)
    const text =
      next === undefined ? 'waiting for a node' : `recovered on ${next.node} as ${next.id}`
    return { text: `${id}: ${text}`, isDone: next !== undefined, next }
  }
  const { next } = await waitFor(look, options.timeout ?? defaultTimeoutMs, (passed) => {
    const advice = [`\`starling why ${job}\` shows what it waits for`]
    return new CommandFailure(`the instance of ${id} has no node after ${passed}`, advice)
  })
  // If the lost node returns, its instance counts as healthy until it learns of the recovery.
  const isRequired = (each: Allocation): boolean =>
    each.id !== lost.allocation &&
    each.nodeId === next!.nodeId &&
    (lost.isOfNode || each.slot === slot)
  await waitForJob(client, job, { ...options, anyVersion: true, isRequired })
}

async function remove(
  client: Client,
  volume: Volume,
  _: string,
  { force, yes }: VolumeOptions,
): Promise<void> {
  const { id } = volume
  if (!yes) await agreeToLose(volume, 'Delete it?')
  const query = { force }
  await client.delete(pathOf('volumes', id), query)
  print(`${id} deleted\n`)
}

function showVolumes(volumes: readonly Volume[]): string {
  if (volumes.length === 0) return 'no volumes\n'
  const rows = volumes.map((volume) => [
    volume.id,
    volume.isOfNode ? `${volume.job} (any)` : `${volume.job}/${volume.slot}`,
    volume.name,
    `${volume.used}/${volume.size} MiB`,
    volume.isNodeHere ? volume.node : `${volume.node} (gone)`,
    volume.movesTo === null || volume.state === 'left-behind'
      ? volume.state
      : `${volume.state}, to ${volume.movesTo}`,
    volume.copiedAt === null ? '-' : `${compactDuration(Date.now() - volume.copiedAt)} ago`,
  ])
  const notes = volumes.map((volume) => notesOn(volume, volumes))
  const heads = ['VOLUME', 'INSTANCE', 'NAME', 'SIZE', 'NODE', 'STATE', 'SNAPSHOT']
  return table(heads, rows) + notes.join('')
}

function notesOn(volume: Volume, all: readonly Volume[]): string {
  const { id, size, used, moveFailure, copyFailure } = volume
  return [
    moveFailure === null ? '' : `${id} was not moved: ${moveFailure}\n`,
    copyFailure === null || !isCurrent(volume)
      ? ''
      : `the snapshot of ${id} failed: ${copyFailure}\n`,
    volume.isRolledBack ? `${rollbackReason(id, volume.copiedAt !== null).message}\n` : '',
    lossText(volume, all),
    size > 0 && used > size
      ? `${id} exceeds its size, and uses disk space that is reserved for others\n`
      : '',
  ].join('')
}

/** What is missing in a volume that has taken the place of another one, as long as that is there. */
function lossText({ id, follows }: Volume, all: readonly Volume[]): string {
  if (!all.some((each) => each.id === follows?.volume && each.state !== 'deleted')) return ''
  const { volume, node, at, copiedAt } = follows!
  const began =
    copiedAt === null ? 'empty' : `with a snapshot that was ${compactDuration(at - copiedAt)} old`
  const where = `later writes are in ${volume} on ${node} until you delete it`
  return `${id} started ${began}, because ${volume} was lost: ${where}\n`
}
