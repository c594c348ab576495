/**
 * `events`: what has happened of late, and what happens now. After a lost connection it goes on where it was.
 * `failures` counts how often tasks have failed.
 */

import type { IncomingMessage } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import type { Command } from 'commander'
import { isPreemption } from '../../protocol/placement/job/stop-reasons.ts'
import type { PublicEvent } from '../api/cluster/event-feed.ts'
import type { Failures } from '../api/cluster/failure-counts.ts'
import { clockTrouble } from '../base/clock-trouble.ts'
import type { Client, Query } from '../client/client.ts'
import { Unauthorized } from '../client/failure.ts'
import { eventWords } from '../features/rebalance/words.ts'
import { type CommonOptions, clientOf, print, printJson, reading, readNumber } from './command.ts'
import { showFailureCounts } from './text/failure-counts.ts'
import { clockTime, duration } from './text/table.ts'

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
      for await (const event of readEvents(answer)) {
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

/** Reads the events of an answer. A frame ends with an empty line, and only its data is used. */
async function* readEvents(answer: IncomingMessage): AsyncGenerator<PublicEvent> {
  answer.setEncoding('utf8')
  let rest = ''
  try {
    for await (const chunk of answer) {
      const frames = (rest + chunk).split('\n\n')
      rest = frames.pop() ?? ''
      for (const frame of frames) {
        const data = frame.split('\n').find((line) => line.startsWith('data: '))
        if (data !== undefined) yield JSON.parse(data.slice('data: '.length))
      }
    }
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
  return `${time}  ${type.padEnd(typeWidth)}  ${sentence(event)}\n`
}

/** The length of `allocation-changed`, the longest type that is usual. */
const typeWidth = 18

/** What happened, in words. An event of a type that is not known here is shown field by field. */
function sentence({ id: _, at: __, nodeId: ___, type, ...fields }: PublicEvent): string {
  const said = (name: string) => String(fields[name] ?? '')
  const because = fields.reason ? `: ${said('reason')}` : ''
  switch (type) {
    case 'member-changed':
      return `${said('node')} is ${said('state')}${fields.previous ? `, was ${said('previous')}` : ''}`
    case 'job-changed':
      if (fields.reason) return `${said('job')} scaled to ${said('count')}${because}`
      return `${said('job')} ${said('change')} at ${said('node')}`
    case 'secret-changed':
      return `${said('secret')} ${said('change')} at ${said('node')}`
    case 'variable-changed':
      return `${said('variable')} ${said('change')} at ${said('node')}`
    case 'job-conflict':
      return `${said('job')} was changed twice at once: ${said('winner')} won over ${said('loser')}`
    case 'deployment-changed':
      return `${said('job')} version ${said('version')} ${isNow(said('state'))}${because}`
    case 'allocation-changed': {
      if (isPreemption(fields))
        return `${said('allocation')} on ${said('node')} was ${said('reason')}`
      const health =
        fields.state === 'running' ? (fields.healthy ? ', healthy' : ', not healthy') : ''
      return `${said('allocation')} ${isNow(said('state'))}${health} on ${said('node')}${because}`
    }
    case 'slot-waiting':
      return `${said('job')} slot ${said('slot')} waits${because}`
    case 'volume-replaced': {
      const age = fields.copyAgeMs as number | null
      const began = age === null ? 'an empty volume' : `a copy that was ${duration(age)} old`
      const where = `goes on at ${said('node')} with ${began}`
      return `${said('job')} slot ${said('slot')} has lost ${said('previous')}, and ${where}`
    }
    case 'volume-left-behind': {
      const kept = `has left ${said('volume')} behind on ${said('node')}`
      const why = 'it may have writes that its copy lacks, and stays until you delete it'
      return `${said('job')} slot ${said('slot')} ${kept}: ${why}`
    }
    case 'rebalance-changed':
      return `${fields.isAutomatic ? 'the automatic' : 'the'} rebalance ${eventWords(fields)}`
    case 'address-changed':
      return said('reason')
    case 'task-condition':
    case 'node-condition': {
      const task = fields.task ? `${said('allocation')}/${said('task')} on ` : ''
      return `${task}${said('node')}: ${said('code')}${fields.isActive ? because : ' is over'}`
    }
    case 'node-address-changed':
      return `${said('node')} is at ${said('address')}, was at ${said('previous')}`
    case 'clock-changed':
      return `${said('node')}: ${clockTrouble(Number(fields.aheadMs)) ?? 'its clock is right again'}`
    default:
      return fieldByField(fields)
  }
}

function isNow(state: string): string {
  return state === 'failed' ? 'has failed' : `is ${state}`
}

function fieldByField(fields: { readonly [name: string]: unknown }): string {
  const said = Object.entries(fields).filter(([, value]) => value !== null)
  return said.map(([name, value]) => `${name}=${plain(value)}`).join(' ')
}

function plain(value: unknown): string {
  return typeof value === 'string' && !/[\s"]/.test(value) ? value : JSON.stringify(value)
}
