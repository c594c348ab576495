/** `logs`: what one allocation has written, or all instances of a job, in the order of time. */

import { once } from 'node:events'
import type { Command } from 'commander'
import type { Job } from '../api/jobs.ts'
import { jsonWriter } from '../api/lines/json.ts'
import { toText } from '../api/lines/line.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { LogReader } from '../client/log-reader.ts'
import {
  type CommonOptions,
  clientOf,
  collect,
  readArgument,
  reading,
  readNumber,
} from './command.ts'
import { jobPath, pathOf, readFolder } from './names.ts'
import { paint } from './text/colour.ts'
import { readTime } from './time-option.ts'

interface LogsOptions extends CommonOptions {
  follow?: boolean
  tail?: number
  since?: string
  timestamps?: boolean
  stdout?: boolean
  stderr?: boolean
  stream?: string
  task?: string[]
}

export function addLogs(program: Command): void {
  reading(program, 'logs <target> [slot]', 'Print the logs of a job, instance or folder')
    .option('-f, --follow', 'stream new output, including that of new instances')
    .option('-n, --tail <lines>', 'the number of last lines of each instance', readNumber)
    .option('--since <time>', 'only output since a duration such as 10m, or a timestamp', readTime)
    .option('-t, --timestamps', 'begin each line with its time')
    .option('--stdout', 'only stdout')
    .option('--stderr', 'only stderr')
    .option('--stream <stream>', 'select stdout, stderr or both')
    .option('--task <name>', 'only this task; may be repeated', collect)
    .action(async (target: string, slotText: string | undefined, ...rest) => {
      const [options, command] = rest as [LogsOptions, Command]
      const slot = slotText === undefined ? undefined : readArgument('the instance index', slotText)
      const print = target.endsWith('/') ? showFolder : show
      await print(clientOf(options, command), target, slot, options)
    })
}

/** Each followed job takes a connection, and an agent has 1,024 for all its clients. */
const followedJobsMax = 64

/** Prints one job after the other. If it follows them, their lines come as they are written. */
async function showFolder(
  client: Client,
  folder: string,
  slot: number | undefined,
  options: LogsOptions,
) {
  const ids = (await client.list<Job>('/v1/jobs', { folder: readFolder(folder) })).map(
    ({ id }) => id,
  )
  if (ids.length === 0) throw new CommandFailure(`no jobs in ${folder}`)
  if (options.follow && ids.length > followedJobsMax)
    throw new CommandFailure(
      `${folder} has ${ids.length} jobs, and at most ${followedJobsMax} are followed at once`,
    )
  const width = Math.max(...ids.map(({ length }) => length))
  const showOne = (id: string) =>
    show(client, id, slot, options, paint(`${id.padEnd(width)} | `, 'grey'))
  if (options.follow) await Promise.all(ids.map(showOne))
  else for (const id of ids) await showOne(id).catch(unlessNeverRun)
}

/** Such a job has no output, and must not hide that of the others. */
function unlessNeverRun(error: Error): void {
  if (!(error instanceof CommandFailure && error.answer?.cause?.code === 'never-ran')) throw error
}

async function show(
  client: Client,
  target: string,
  slot: number | undefined,
  options: LogsOptions,
  prefix = '',
): Promise<void> {
  const { follow = false, tail, since, timestamps = false, json = false } = options
  const task = options.task?.join()
  const stream =
    options.stdout === options.stderr ? options.stream : options.stdout ? 'stdout' : 'stderr'
  // An id of an allocation ends with a slot and eight digits.
  const isAllocation = /\.[0-9]+\.[0-9a-f]{8}$/.test(target)
  const path = isAllocation ? pathOf('allocations', target) : jobPath(target)
  const query = { task, follow, tail, since, stream, slot, format: 'json' }
  const missing: string[] = []
  const toJson = jsonWriter()
  const reader = new LogReader(client, `${path}/logs`, query)
  for await (const lines of reader.lines()) {
    const form = { marks: reader.marks, timestamps, paint: (label: string) => paint(label, 'grey') }
    const shown = lines.filter(
      ({ stream }) => stream !== 'notice' || follow || process.stdout.isTTY,
    )
    await printAll(
      shown.map((line) => (json ? toJson(line) : prefix + toText(line, form))).join(''),
    )
    for (const { stream, node, slot, text } of lines)
      if (stream === 'notice') missing.push(`instance ${slot} on ${node}: ${text}`)
  }
  if (missing.length > 0 && !follow) throw new CommandFailure('some lines are missing', missing)
}

/** Waits for a slow reader of the output, so that the agents wait, too. */
export async function printAll(text: string): Promise<void> {
  if (!process.stdout.write(text)) await once(process.stdout, 'drain')
}
