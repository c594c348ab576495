/** Waits until what a command has asked for is done, and shows in one line how far it is. */

import { setTimeout as delay } from 'node:timers/promises'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { parseDurationUs } from '../../protocol/base/quantity.ts'
import { jobOfRun } from '../../protocol/records/job/job-id.ts'
import type { Allocation } from '../api/allocations.ts'
import type { Node } from '../api/nodes.ts'
import type { Volume } from '../api/volumes.ts'
import { named } from '../base/named.ts'
import type { Client } from '../client/client.ts'
import { isUnavailable } from '../client/failover.ts'
import { CommandFailure } from '../client/failure.ts'
import { compactDuration, counted } from '../client/units.ts'
import { pathOf } from './names.ts'
import { hasEnded } from './ps.ts'

export interface WaitOptions {
  wait?: boolean
  /** Milliseconds. The default depends on what is waited for. */
  timeout?: number
}

export const defaultTimeoutMs = 300_000

/** Adds `--wait` and `--timeout` to a verb whose effect takes time. */
export function addWaiting<C extends Command>(command: C, what: string): C {
  return command
    .option('--wait', what)
    .addOption(
      new Option(
        '--timeout <duration>',
        'how long to wait, such as 30s (default: 5m; no limit for a batch job)',
      ).argParser(readDuration),
    )
}

function readDuration(text: string): number {
  const us = parseDurationUs(text)
  if (us !== undefined) return Math.ceil(us / 1000)
  throw new InvalidArgumentError('must be a duration such as 30s or 5m.')
}

const pollIntervalMs = 250
const silenceMaxMs = 30_000

/** Waits until nothing runs of the deleted jobs, nor of their runs. `name` is what the user has called them. */
export async function waitUntilStopped(
  client: Client,
  name: string,
  jobs: readonly string[],
  timeoutMs = defaultTimeoutMs,
): Promise<void> {
  const isDeleted = ({ job }: Allocation) => jobs.includes(job) || jobs.includes(jobOfRun(job))
  const query = jobs.length === 1 ? { job: jobs[0]! } : {}
  const look = async () => {
    const all = (await client.list<Allocation>('/v1/allocations', query)).filter(isDeleted)
    const left = all.filter((each) => !hasEnded(each))
    // Tasks go on without their agent, which stops them once it is back.
    const lost = new Set(all.flatMap(({ state, node }) => (state === 'lost' ? [node] : [])))
    const beyond = lost.size === 0 ? '' : `; state unknown on ${named([...lost])} (unreachable)`
    return {
      text: `${name}: ${counted(left.length, 'instance')} remaining${beyond}`,
      isDone: left.length === 0,
    }
  }
  await waitFor(look, timeoutMs, (passed) => {
    return new CommandFailure(`timed out after ${passed} waiting for ${name} to stop`)
  })
}

/** Waits until nothing is left on the node, and no volume is on its way to another one. */
export async function waitUntilDrained(
  client: Client,
  node: string,
  timeoutMs = defaultTimeoutMs,
): Promise<void> {
  let jobs: string[] = []
  let shared: Volume[] = []
  const { name } = await client.get<Node>(pathOf('nodes', node))
  const look = async () => {
    const all = await client.list<Allocation>('/v1/allocations', { node })
    const left = all.filter((each) => !hasEnded(each))
    jobs = [...new Set(left.map(({ job }) => job))]
    const of = jobs.length === 0 ? '' : ` (${named(jobs)})`
    const volumes = await client.list<Volume>('/v1/volumes')
    shared = volumes.filter(
      (each) => each.node === name && each.isShared && each.state === 'in-use',
    )
    const moving = volumes.filter((each) => each.node === name && each.state === 'moving')
    const kept = volumes.filter((each) => each.node === name && each.state === 'free').length
    const data = kept === 0 ? '' : `; volumes remaining: ${kept} (see \`starling volumes\`)`
    if (left.length + moving.length === 0) return { text: `${node}: drained${data}`, isDone: true }
    const waiting = left.find((each) => each.handoff)
    const handoff = waiting === undefined ? '' : `; ${waiting.id}: ${waiting.stage}`
    const copied = moving.length === 0 ? '' : `; volumes being copied: ${moving.length}`
    return {
      text: `${node}: ${counted(left.length, 'instance')} remaining${of}${copied}${handoff}`,
      isDone: false,
    }
  }
  await waitFor(look, timeoutMs, (passed) => {
    const failure = `${node} is not drained after ${passed}: still running ${named(jobs)}`
    return new CommandFailure(failure, [
      ...shared.map(whySharedStays),
      `run \`starling why ${jobs[0]}\` for details`,
      `\`starling drain ${node} --move-volumes\` also moves instances with volumes`,
      `\`starling drain ${node} --deadline 1m\` stops the remaining instances after a minute`,
    ])
  })
}

export function whySharedStays({ job, name }: Volume): string {
  return `the shared volume ${name} of ${job} moves only while nothing uses it: scale its jobs to 0 until it has moved`
}

export interface Look {
  readonly text: string
  readonly isDone: boolean
}

/**
 * Looks again and again until all is done, and resolves with the last look. An agent that does not answer for a
 * moment is waited for, since it may be replaced by a new version.
 */
export async function waitFor<L extends Look>(
  look: () => Promise<L>,
  timeoutMs: number,
  failure: (passed: string) => CommandFailure,
  afterCtrlC = 'stopped waiting; the operation continues',
): Promise<L> {
  const line = new LiveLine()
  const interrupt = () => {
    line.end()
    process.stderr.write(`${afterCtrlC}\n`)
    process.exit(interruptedCode)
  }
  process.once('SIGINT', interrupt)
  try {
    return await watch(patiently(look), line, timeoutMs, failure)
  } finally {
    line.end()
    process.off('SIGINT', interrupt)
  }
}

/** What shells make of a program that SIGINT has ended. */
const interruptedCode = 130

async function watch<L extends Look>(
  steady: () => Promise<L | undefined>,
  line: LiveLine,
  timeoutMs: number,
  failure: (passed: string) => CommandFailure,
): Promise<L> {
  const begun = Date.now()
  while (true) {
    const seen = await steady()
    if (seen === undefined) {
      line.show('the agent is not responding; retrying')
      await delay(pollIntervalMs)
      continue
    }
    const passed = compactDuration(Date.now() - begun)
    line.show(`${seen.text}${line.isLive ? `, ${passed}` : ''}`)
    if (seen.isDone) return seen
    if (Date.now() - begun > timeoutMs) throw failure(passed)
    await delay(pollIntervalMs)
  }
}

/** The look, which resolves with undefined while nobody answers. After half a minute of that it rejects. */
function patiently<L>(look: () => Promise<L>): () => Promise<L | undefined> {
  let answeredAt: number | undefined
  return async () => {
    try {
      const seen = await look()
      answeredAt = Date.now()
      return seen
    } catch (error) {
      const isPatient = answeredAt !== undefined && Date.now() - answeredAt < silenceMaxMs
      if (isUnavailable(error) && isPatient) return undefined
      throw error
    }
  }
}

/**
 * A line that is written over on a terminal; elsewhere each change is a line. It goes to standard error, since it is
 * not a result of the command.
 */
class LiveLine {
  readonly isLive = process.stderr.isTTY === true
  #shown = ''

  show(text: string): void {
    if (text === this.#shown) return
    this.#shown = text
    process.stderr.write(this.isLive ? `\r\u001b[2K${text}` : `${text}\n`)
  }

  end(): void {
    if (this.isLive && this.#shown !== '') process.stderr.write('\n')
  }
}
