/**
 * `events`: what has happened of late, and what happens now. After a lost connection it goes on where it was.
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
import { Unauthorized } from '../client/failure.ts'
import type { Query } from '../client/requests.ts'
import { readEvents } from '../client/streams.ts'
import { type CommonOptions, clientOf, print, printJson, reading, readNumber } from './command.ts'
import { showFailureCounts } from './text/failure-counts.ts'
import { clockTime } from './text/table.ts'

interface EventsOptions extends CommonOptions {
  follow?: boolean
  tail: number
  job?: string
  node?: string
  type?: string
}

const retryMs = 1000
/** An agent that is restarted is back sooner. */
const awayMaxMs = 60_000

export function addEvents(program: Command): void {
  reading(program, 'events', 'Print recent cluster events')
    .option('-f, --follow', 'stream new events')
    .option('-n, --tail <number>', 'the number of past events to print', readNumber, 100)
    .option('--job <job>', 'only of this job')
    .option('--node <node>', 'only of this node')
    .option('--type <type>', 'only of this type')
    .action(async (options: EventsOptions, command: Command) => {
      const { follow = false, tail, job, node, type, json = false } = options
      const query = { follow, tail, job, node, type }
      await show(clientOf(options, command), query, follow, json ? toJsonLine : toLine)
    })
  reading(program, 'failures', 'Count the task failures of the last 24 hours').action(
    async (options: CommonOptions, command: Command) => {
      const failures = await clientOf(options, command).get<Failures>('/v1/failures')
      if (options.json) printJson(failures)
      else print(showFailureCounts(failures, Date.now()))
    },
  )
}

async function show(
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
  return `${time}  ${type.padEnd(typeWidth)}  ${printable(sentence(event))}\n`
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
