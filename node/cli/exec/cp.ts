/** `cp`: copies files and directories from and to a running task, wherever that runs. */
import type { IncomingMessage } from 'node:http'
import { constants } from 'node:os'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { type Command, InvalidArgumentError } from 'commander'
import type { Allocation } from '../../api/allocations.ts'
import { FilesFailure } from '../../base/archive/failure.ts'
import { nameOf, packFiles } from '../../base/archive/pack.ts'
import type { FilesReport } from '../../base/archive/task.ts'
import { unpackFiles } from '../../base/archive/unpack.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Ended } from '../../client/failure.ts'
import { type CommonOptions, talking } from '../command.ts'
import { pathOf } from '../names.ts'
import { findInstance } from './instance.ts'

interface CopyOptions extends CommonOptions {
  task?: string
}

const help = `
One of the two is in a task: JOB:PATH is in the first healthy instance, JOB#2:PATH in instance 2, and ALLOCATION:PATH in
that allocation. A relative path begins in the directory of the task. As with cp -r, directories are copied with all
that is in them, and go into the target if that is a directory.

More examples:
  starling cp notes.txt web:                   into the directory of the task
  starling cp web#2:/var/log ./logs            becomes ./logs, or ./logs/log if ./logs is there already
  starling cp web:data - | tar -t              - writes a tar archive, or reads one
  starling cp ./a:b web:/tmp                   a file of this machine with a : in its name`

export function addCopy(program: Command): void {
  talking(program, 'cp <source> <target>', 'Copy files to or from a running task')
    .option('--task <name>', 'the task (default: the first one)')
    .addHelpText('after', help)
    .act(async (client, source: string, target: string, options: CopyOptions) => {
      const [from, to] = [readPlace(source), readPlace(target)]
      if (from !== undefined && to === undefined) await download(client, from, target, options)
      else if (from === undefined && to !== undefined) await upload(client, source, to, options)
      else throw new InvalidArgumentError(from === undefined ? noTask : twoTasks)
    })
}

const noTask = 'the source or the destination must be in a task, such as web:/data'
const twoTasks =
  'the source and the destination cannot both be in a task; ' +
  'between tasks: `starling cp A:PATH - | starling cp - B:PATH`'

interface Place {
  readonly target: string
  readonly slot: number | undefined
  readonly path: string
}

/** Undefined for a file of this machine. */
function readPlace(text: string): Place | undefined {
  const [, target, slot, path] = /^([^./#:][^#:]*)(?:#([0-9]{1,9}))?:(.*)$/s.exec(text) ?? []
  if (target === undefined) return undefined
  return { target, slot: slot === undefined ? undefined : Number(slot), path: path || '.' }
}

async function upload(
  client: Client,
  source: string,
  { target, slot, path }: Place,
  { task }: CopyOptions,
): Promise<void> {
  const { id } = await findInstance(client, target, slot)
  const told = new LeftOut()
  const isStream = source === '-'
  const archive = isStream ? process.stdin : packFiles(source, (what) => told.addOne(what))
  await send(client, id, { path, task, as: isStream ? 'into' : 'cp' }, archive, told)
}

/** Copies a file or a directory of this machine into a task. `name` is its path there, from the task's directory on. */
export async function copyAs(
  client: Client,
  { allocation, task }: { readonly allocation: string; readonly task: string },
  source: string,
  name: string,
): Promise<void> {
  const told = new LeftOut()
  const archive = packFiles(source, (what) => told.addOne(what), name)
  await send(client, allocation, { path: '.', task, as: 'into' }, archive, told)
}

async function send(
  client: Client,
  allocation: string,
  query: { readonly path: string; readonly task: string | undefined; readonly as: 'into' | 'cp' },
  archive: Readable,
  told: LeftOut,
): Promise<void> {
  const path = `${pathOf('allocations', allocation)}/files`
  const ask = { method: 'PUT', path, query, archive } as const
  try {
    told.add((await client.ask(ask)).body as FilesReport)
  } catch (error) {
    throw explain(error)
  } finally {
    // Otherwise this process would wait for the rest of it.
    archive.destroy()
  }
  told.complain()
}

async function download(
  client: Client,
  { target: job, slot, path }: Place,
  target: string,
  { task }: CopyOptions,
): Promise<void> {
  const { id } = await findInstance(client, job, slot)
  const before = await client.get<Allocation>(pathOf('allocations', id))
  const query = { path, task }
  const answer = await client.open({ path: `${pathOf('allocations', id)}/files`, query })
  tidyAfterSignals(answer)
  const told = new LeftOut()
  const leaveOut = (what: string) => told.addOne(what)
  try {
    if (target === '-') await pipeline(answer, process.stdout, { end: false })
    else await unpackFiles(answer, { target, as: 'cp', name: nameOf(path), leaveOut })
  } catch (error) {
    if (answer.complete || error instanceof FilesFailure || error instanceof Ended)
      throw explain(error)
    throw new CommandFailure(`${await whyBroken(client, before)} before the copy was complete`)
  }
  const { 'x-starling-left-out': said } = answer.trailers
  if (said !== undefined) told.add(JSON.parse(Buffer.from(said, 'base64').toString()))
  told.complain()
}

/** A file that is not complete does not stay. */
function tidyAfterSignals(answer: IncomingMessage): void {
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => answer.destroy(new Ended(128 + constants.signals[signal])))
}

function explain(error: unknown): unknown {
  return error instanceof FilesFailure ? new CommandFailure(error.message) : error
}

/** An agent hears within a second or so that a task of another node has ended. */
const hearsWithinMs = 3000

/** The archive has no room for the reason, so it follows from how the task is now. */
async function whyBroken(client: Client, before: Allocation): Promise<string> {
  const lives = ({ state, tasks }: Allocation) =>
    `${state} ${tasks.map(({ state, restarts }) => `${state} ${restarts}`)}`
  const deadline = performance.now() + hearsWithinMs
  while (performance.now() < deadline) {
    const now = await client.get<Allocation>(pathOf('allocations', before.id)).catch(() => before)
    if (now.state === 'lost') return `node ${now.node} was lost`
    if (lives(now) !== lives(before)) return `the task has ended`
    await delay(200)
  }
  return `the connection to node ${before.node} was lost`
}

/** What could not be copied, while all else was. */
class LeftOut {
  #count = 0
  readonly #told: string[] = []

  add({ leftOut, left }: FilesReport): void {
    this.#count += leftOut
    this.#told.push(...left.slice(0, 20 - this.#told.length).map(printable))
  }

  addOne(what: string): void {
    this.add({ leftOut: 1, left: [what] })
  }

  /** The exit code says that something is missing, as that of `cp` does. */
  complain(): void {
    if (this.#count === 0) return
    const more = this.#count - this.#told.length
    const details = more > 0 ? [...this.#told, `and ${more} more`] : this.#told
    throw new CommandFailure(`${this.#count} of the files could not be copied`, details)
  }
}
