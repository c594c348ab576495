/** `ended`: the instances of a job that ended in the last seven days, and their logs. */

import type { Command } from 'commander'
import { jsonWriter } from '../api/lines/json.ts'
import { type Mark, toText } from '../api/lines/line.ts'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { taskGraphs } from '../client/graphs.ts'
import { LogReader } from '../client/log-reader.ts'
import {
  type Ended,
  type EndedList,
  type EndedUsage,
  endedLimits,
} from '../features/ended/shapes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { printAll } from './logs.ts'
import { jobPath } from './names.ts'
import { stateCell } from './text/colour.ts'
import { warnOfMissing } from './text/missing.ts'
import { table, zonedTime } from './text/table.ts'
import { showGraphs } from './text/usage-graph.ts'
import { readTime } from './time-option.ts'

interface EndedOptions extends CommonOptions {
  readonly search?: string
  readonly until?: string
  readonly node?: string
  readonly graph?: boolean
}

export function addEnded(program: Command): void {
  reading(program, 'ended <job> [allocation]', 'List ended instances, or print their logs')
    .option('--search <text>', 'print the log lines with this text, ignoring case')
    .option('--until <time>', 'only instances that ended until 1d ago, or a timestamp', readTime)
    .option('--node <name>', 'only instances of this node')
    .option('--graph', "draw the allocation's CPU and memory instead of printing its log")
    .act(async (client, job: string, allocation: string | undefined, options: EndedOptions) => {
      const { search, until, node, graph, json } = options
      if (graph && allocation === undefined)
        throw new CommandFailure(
          `--graph needs an allocation. For the whole job, run \`starling top ${job} --since 1d\``,
        )
      const path = `${jobPath(job)}/ended`
      const list = await client.get<EndedList>(path, { until, node })
      warnOfMissing(list.missing)
      if (list.items.length === endedLimits.listed)
        warn(`only the newest ${endedLimits.listed} instances are read: use --until for older ones`)
      if (allocation === undefined && search === undefined)
        return json ? printJson(list) : print(show(job, list.items))
      const chosen = list.items.filter(
        (each) => each.allocation === (allocation ?? each.allocation),
      )
      if (allocation !== undefined && chosen.length === 0)
        throw new CommandFailure(`${allocation} is not among the ended instances of ${job}`)
      if (graph) return await printUsage(client, path, chosen[0]!, options)
      for (const each of chosen.reverse()) await printLog(client, path, each, options)
    })
}

function warn(text: string): void {
  process.stderr.write(`warning: ${printable(text)}\n`)
}

function show(job: string, items: readonly Ended[]): string {
  if (items.length === 0) return `no ended instances of ${job}\n`
  const rows = items.map(({ allocation, version, node, state, endedAt, reason }) => [
    allocation,
    version,
    node,
    stateCell(state),
    zonedTime(endedAt),
    printable(reason ?? ''),
  ])
  return table(['ALLOCATION', 'VERSION', 'NODE', 'STATE', 'ENDED', 'REASON'], rows)
}

async function printUsage(
  client: Client,
  path: string,
  ended: Ended,
  { json }: EndedOptions,
): Promise<void> {
  const { allocation, nodeId: node } = ended
  const usage = await client.get<EndedUsage>(`${path}/${allocation}/usage`, { node })
  if (json) printJson(usage)
  else print(showGraphs(allocation, taskGraphs(usage.samples), []))
}

async function printLog(
  client: Client,
  path: string,
  { allocation, nodeId, tasks }: Ended,
  { search, json }: EndedOptions,
): Promise<void> {
  const marks: Mark[] = tasks.length > 1 ? ['task'] : []
  const prefix = search === undefined ? '' : `${allocation} `
  const toJson = jsonWriter()
  const reader = new LogReader(client, `${path}/${allocation}/logs`, { node: nodeId, search })
  for await (const lines of reader.lines()) {
    const texts = lines.map((line) =>
      json ? toJson(line) : prefix + toText(line, { marks, timestamps: true }),
    )
    await printAll(texts.join(''))
  }
}
