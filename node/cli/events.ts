/**
 * `events`: the stored events, or a stream of new ones that resumes after a lost connection.
 * `failures` counts how often tasks have failed.
 */

import type { IncomingMessage } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import type { Command } from 'commander'
import type { PublicEvent } from '../api/cluster/event-feed.ts'
import type { Failures } from '../api/cluster/failure-counts.ts'
import { printable } from '../base/printable.ts'
import type { Client } from '../client/client.ts'
import { describeEvent } from '../client/event-words.ts'
import { CommandFailure, ignoreStatus, Unauthorized } from '../client/failure.ts'
import { describeGap, lastLinesOf } from '../client/history-words.ts'
import type { Query } from '../client/requests.ts'
import { readEvents } from '../client/streams.ts'
import type { History } from '../features/history/shapes.ts'
import { type CommonOptions, clientOf, print, printJson, reading, readNumber } from './command.ts'
import { showFailureCounts } from './text/failure-counts.ts'
import { clockTime } from './text/table.ts'
import { readTime } from './time-option.ts'

interface EventsOptions extends CommonOptions {
  follow?: boolean
  tail: number | undefined
  since?: string
  until?: string
  problems?: boolean
  job?: string
  node?: string
  type?: string
}

const retryMs = 1000
/** An agent that is restarted is back sooner. */
const awayMaxMs = 60_000

export function addEvents(program: Command): void {
  reading(program, 'events', 'Print the cluster events of the last seven days')
    .option('-f, --follow', 'stream new events')
    .option(
      '-n, --tail <number>',
      'the number of past events to print; --since raises the default to 1024',
      readNumber,
      100,
    )
    .option('--since <time>', 'only since this time, or this long ago, such as 12h', readTime)
    .option('--until <time>', 'only until this time, or this long ago', readTime)
    .option('--problems', 'only failures and warnings')
    .option('--job <job>', 'only of this job, or of a folder such as shop/')
    .option('--node <node>', 'only of this node')
    .option('--type <type>', 'only of this type')
    .action((options: EventsOptions, command: Command) => {
      const wantsAll =
        options.since !== undefined && command.getOptionValueSource('tail') === 'default'
      return showEvents(
        clientOf(options, command),
        wantsAll ? { ...options, tail: undefined } : options,
      )
    })
  reading(program, 'failures', 'Count the task failures in each half hour')
    .option(
      '--since <time>',
      'since this time, or this long ago (default: 24h, at most 7d)',
      readTime,
    )
    .act(async (client, options: CommonOptions & { since?: string }) => {
      const failures = await client.get<Failures>('/v1/failures', {
        since: options.since,
      })
      if (options.json) printJson(failures)
      else print(showFailureCounts(failures, Date.now()))
    })
}

async function showEvents(client: Client, options: EventsOptions): Promise<void> {
  const { follow = false, tail, since, until, problems, job, node, type } = options
  const format = options.json ? toJsonLine : toLine
  const needsHistory = (since ?? until ?? problems) !== undefined || type === 'task-failed'
  const flags = '--since, --until, --problems or --type task-failed'
  if (follow && needsHistory) throw new CommandFailure(`--follow cannot be combined with ${flags}`)
  const history = follow
    ? undefined
    : await readHistory(client, { since, until, problems, tail, job, node, type })
  if (history !== undefined) {
    print(history.items.map(format).join(''))
    for (const note of notesOn(history, options)) process.stderr.write(`note: ${note}\n`)
    return
  }
  if (needsHistory)
    throw new CommandFailure(`this agent stores no events; upgrade it to use ${flags}`)
  await stream(client, { follow, tail, job, node, type }, follow, format)
}

/** Resolves with undefined if the agent is too old to have a history. */
async function readHistory(client: Client, query: Query): Promise<History | undefined> {
  return await client.get<History>('/v1/history', query).catch(ignoreStatus(404))
}

/** Without a range of time, nobody has asked about the time before the first event. */
function notesOn(
  { items, gaps, hasOlder }: History,
  { since, until, job, node }: EventsOptions,
): string[] {
  const hasRange = (since ?? until) !== undefined
  const [first] = items
  const notes = gaps
    .filter(({ from }) => hasRange || (first !== undefined && from >= first.at))
    .map(({ from, to, code }) => `${clockTime(from)} to ${clockTime(to)}: ${describeGap(code)}`)
  if (hasOlder && hasRange && first !== undefined)
    notes.push(
      `there are older events: add --until ${new Date(first.at).toISOString()} to see them`,
    )
  const names = [job && `job ${job}`, node && `node ${node}`].filter(Boolean)
  if (first === undefined && names.length > 0)
    notes.push(`no events match; check the name of ${printable(names.join(' and of '))}`)
  return notes
}

async function stream(
  client: Client,
  query: Query,
  follow: boolean,
  format: (event: PublicEvent) => string,
): Promise<void> {
  let lastId: string | undefined
  let lostAt: number | undefined
  const mayTryOn = () => lostAt !== undefined && performance.now() - lostAt < awayMaxMs
  do {
    const headers = lastId === undefined ? {} : { 'last-event-id': lastId }
    try {
      const answer = await client.open({ path: '/v1/events', query, headers })
      for await (const event of eventsUntilLost(answer)) {
        lastId = event.id ?? lastId
        print(format(event))
      }
      lostAt = performance.now()
    } catch (error) {
      if (error instanceof Unauthorized || !mayTryOn()) throw error
    }
    if (follow) await delay(retryMs)
  } while (follow)
}

async function* eventsUntilLost(answer: IncomingMessage): AsyncGenerator<PublicEvent> {
  try {
    yield* readEvents(answer)
  } catch {
    // The connection broke. Who follows the events asks again.
  }
}

/** One event a line, for `jq` and its like. */
function toJsonLine(event: PublicEvent): string {
  return `${JSON.stringify(event)}\n`
}

function toLine(event: PublicEvent): string {
  const { at, type } = event
  const time = at === undefined ? ' '.repeat(19) : clockTime(at)
  const lines = lastLinesOf(event).map(
    (line) => `    | ${printable(line.replaceAll('\t', '  '))}\n`,
  )
  return `${time}  ${type.padEnd(typeWidth)}  ${printable(sentence(event))}\n${lines.join('')}`
}

/** The length of `allocation-changed`, the longest type that is usual. */
const typeWidth = 18

/** An event of an unknown type is shown field by field. */
function sentence(event: PublicEvent): string {
  const words = describeEvent(event, 'exact')
  if (words !== undefined) return `${words.subject} ${words.text}`
  const { id: _id, at: _at, nodeId: _nodeId, type: _type, ...fields } = event
  return fieldByField(fields)
}

function fieldByField(fields: { readonly [name: string]: unknown }): string {
  const said = Object.entries(fields).filter(([, value]) => value !== null)
  return said.map(([name, value]) => `${name}=${plain(value)}`).join(' ')
}

function plain(value: unknown): string {
  return typeof value === 'string' && !/[\s"]/.test(value) ? value : JSON.stringify(value)
}
