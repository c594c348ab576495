/**
 * `--wait` for a job: waits until the wanted version of a service has proved itself, or until a batch has ended.
 * Meanwhile it shows what it waits for.
 */

import { answeredReason } from '../../protocol/records/cause.ts'
import { handoffTaskOf, isStuck } from '../../protocol/records/job/handoff.ts'
import { minHealthyMs } from '../../protocol/records/job/update.ts'
import type { Allocation } from '../api/allocations.ts'
import type { Job, Why } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { Downloads } from './downloads.ts'
import { surplusOf } from './handoff.ts'
import { jobPath } from './names.ts'
import { defaultTimeoutMs, waitFor } from './wait.ts'

interface JobWait {
  readonly timeout?: number
  /** It is enough that all slots are healthy, if the roll-out of the newest version goes no further by itself. */
  readonly anyVersion?: boolean
  /** One of the proven instances of a service must pass this test. */
  readonly isRequired?: (allocation: Allocation) => boolean
}

/** Rejects with the exit code of the batch, where a batch fails. */
export async function waitForJob(
  client: Client,
  id: string,
  { timeout: timeoutMs, anyVersion = false, isRequired }: JobWait,
): Promise<void> {
  const { type, version, state } = await client.get<Job>(jobPath(id))
  // Such a job has only runs, and each of them can be waited for.
  if (state === 'ready' || state === 'scheduled' || state === 'paused') return
  const awaited = { client, id, version, anyVersion, isRequired }
  if (type === 'batch') await waitUntilEnded(awaited, timeoutMs)
  else await waitUntilProven(awaited, timeoutMs)
}

interface Awaited {
  readonly client: Client
  readonly id: string
  readonly version: string
  readonly anyVersion: boolean
  readonly isRequired: JobWait['isRequired']
}

async function lookAt({ client, id, version }: Awaited): Promise<Job> {
  const job = await client.get<Job>(jobPath(id))
  if (job.version === version) return job
  throw new CommandFailure(
    `${id} was updated concurrently: version ${job.version} replaced ${version}`,
  )
}

async function waitUntilProven(wanted: Awaited, timeoutMs?: number): Promise<void> {
  const { client, id, anyVersion, isRequired } = wanted
  const begunAt = Date.now()
  const hindrance = new Hindrance(client, id)
  const downloads = new Downloads(client)
  let trouble: string | undefined
  const look = async () => {
    const job = await lookAt(wanted)
    const allocations = await client.list<Allocation>(`${jobPath(id)}/allocations`)
    const failure = anyVersion ? undefined : rolloutFailure(job)
    if (failure !== undefined) throw failure
    const { handoff } = job
    const counted = countProven(job, allocations, anyVersion)
    if (handoff?.count === job.count && isStuck(handoff) && counted >= job.count)
      throw new CommandFailure(`${id} cannot be scaled to ${job.count}: ${handoff.text}`, [
        'the scale-down continues as soon as it can',
        `\`starling scale ${id} ${handoff.slot + 1}\` cancels the scale-down`,
      ])
    const lacksRequired =
      isRequired !== undefined &&
      !allocations.some((each) => each.state === 'running' && each.proven && isRequired(each))
    const proven = lacksRequired ? Math.min(counted, Math.max(0, job.count - 1)) : counted
    const isDone = isUp(job, allocations, proven, Date.now() - begunAt)
    if (isDone && job.type === 'system' && job.count === 0) await requireAllowed(client, id)
    const awaited = allocations.filter(({ current, version }) =>
      anyVersion ? current : version === job.version,
    )
    trouble = isDone
      ? undefined
      : (troubleOf(awaited) ??
        handoff?.text ??
        longerProofOf(job, awaited) ??
        (await downloads.look(job, awaited)) ??
        (await hindrance.look()))
    return {
      text: `${progress(job, proven)}${trouble === undefined ? '' : `; ${trouble}`}`,
      isDone,
    }
  }
  await waitFor(look, timeoutMs ?? defaultTimeoutMs, (passed) => {
    const because = trouble === undefined ? '' : `: ${trouble}`
    return new CommandFailure(
      `${id} is not ready after ${passed}${because}; run \`starling why ${id}\` for details`,
    )
  })
}

async function waitUntilEnded(awaited: Awaited, timeoutMs?: number): Promise<void> {
  const { client, id } = awaited
  const hindrance = new Hindrance(client, id)
  const downloads = new Downloads(client)
  let why: string | undefined
  const look = async () => {
    const job = await lookAt(awaited)
    const { count, running, complete, failed, waiting, reason, spec } = job
    const isSkipped = job.state === 'skipped'
    if (isSkipped) return { text: `${id} was skipped: ${reason}`, isDone: true, isSkipped, ...job }
    const counts = `${running} running, ${waiting} waiting${failed > 0 ? `, ${failed} failed` : ''}`
    const isDone = complete + failed >= count
    const mayHang = waiting > 0 || (running > 0 && spec.tasks.length > 1)
    const isIdle = running === 0 && !isDone
    const all = isIdle ? await client.list<Allocation>(`${jobPath(id)}/allocations`) : []
    const current = all.filter((each) => each.current)
    why =
      troubleOf(current) ??
      (await downloads.look(job, current)) ??
      (mayHang && !isDone ? await hindrance.look() : undefined)
    const text = `${id}: ${complete}/${count} complete, ${counts}${why === undefined ? '' : `; ${why}`}`
    return { text, isDone, isSkipped, failed, reason, spec }
  }
  const { isSkipped, failed, reason, spec } = await waitFor(
    look,
    timeoutMs ?? Infinity,
    (passed) => {
      return new CommandFailure(
        `${id} did not finish after ${passed}${why === undefined ? '' : `: ${why}`}`,
      )
    },
  )
  // What is there for failures has nothing to do if there was none.
  if (isSkipped && spec.after?.when === 'any-failed') return
  if (isSkipped) throw new CommandFailure(`${id} was skipped: ${reason}`)
  if (reason !== undefined)
    throw new CommandFailure(`${id} ended early: ${reason}`, [
      spec.run === undefined
        ? 'submit the job again to continue, if `restart.attempts` allows it'
        : howToRepeat({ id, spec }),
    ])
  if (failed > 0) throw await batchFailure(client, { id, spec })
}

/** What a person can do about a batch that has failed. */
export function howToRepeat({ id, spec }: Pick<Job, 'id' | 'spec'>): string {
  if (spec.run !== undefined) return `\`starling dispatch ${spec.run.job}\` starts another run`
  return (
    'to retry the failed instances, submit the job with more `restart.attempts`; ' +
    `to rerun all instances, run \`starling stop ${id}\` first`
  )
}

/** The exit code is that of the first slot that failed, if its work had one. */
async function batchFailure(
  client: Client,
  job: Pick<Job, 'id' | 'spec'>,
): Promise<CommandFailure> {
  const { id } = job
  const all = await client.list<Allocation>(`${jobPath(id)}/allocations`)
  const allocations = all.filter(({ current }) => current)
  const done = new Set(allocations.flatMap((each) => (each.state === 'complete' ? each.slot : [])))
  const failed = allocations.filter(({ state, slot }) => state === 'failed' && !done.has(slot))
  const first = failed.findLast(({ slot }) => slot === failed[0]!.slot)
  const codes = first?.tasks.flatMap(({ role, exitCode }) =>
    role === 'sidecar' || role === 'last' ? [] : exitCode || [],
  )
  const reason = first?.reason ?? 'unknown reason'
  const isLost = answeredReason('stop', first?.reason, first?.cause)?.code === 'node-lost'
  const advice = isLost
    ? `check ${first?.node} before you retry: the instance may still be running there`
    : `run \`starling logs ${id}\` for the output`
  return new CommandFailure(
    `${id} failed: instance ${first?.slot}: ${reason}`,
    [advice, howToRepeat(job)],
    codes?.find((code) => code > 0 && code < 256),
  )
}

/** How many slots have proved to be healthy, in a version that is right for them. */
export function countProven(job: Job, all: readonly Allocation[], anyVersion: boolean): number {
  const { state = 'successful' } = job.deployment ?? {}
  const stands = anyVersion && ['paused', 'failed'].includes(state)
  const isHeld = job.deployment?.cause?.code === 'rollout-waiting'
  if (!stands && !isHeld && state !== 'awaiting-promotion') return job.proven
  const proven = all.filter((each) => each.state === 'running' && each.proven)
  return new Set(proven.map(({ slot }) => slot)).size
}

/**
 * A node may hear of a system job only after we have asked about it, so for this time at least one instance is
 * expected. Later, no instance at all is right too: there may be no node that the job is meant for.
 */
const systemMs = 3000

function isUp(job: Job, all: readonly Allocation[], proven: number, passedMs: number): boolean {
  const isEarly = job.type === 'system' && passedMs < systemMs
  const wanted = isEarly ? Math.max(1, job.count) : job.count
  const isChanging = all.some(({ state }) => ['pending', 'starting', 'stopping'].includes(state))
  const isHandingOff = handoffTaskOf(job.spec) && (job.handoff ?? surplusOf(job.count, all)[0])
  return job.waiting === 0 && proven >= wanted && !isChanging && !isHandingOff
}

/** It is no success if a system job runs nowhere because the nodes forbid it. */
async function requireAllowed(client: Client, id: string): Promise<void> {
  const { note, cause } = await client.get<Why>(`${jobPath(id)}/why`)
  if (answeredReason('placement', note, cause)?.code === 'policy-refused')
    throw new CommandFailure(`${id} cannot run on any node: ${note}`)
}

function progress(job: Job, proven: number): string {
  const { id, count, healthy, waiting, deployment } = job
  // `proven` may include instances of older versions.
  const updated = Math.min(proven, job.proven)
  const counts = `${updated}/${count} updated, ${healthy} healthy, ${waiting} waiting`
  const isTried = deployment?.state === 'awaiting-promotion'
  if (deployment?.cause?.code === 'rollout-waiting') return `${id}: ${counts}; ${deployment.reason}`
  return `${id}: ${counts}${isTried ? `; \`starling promote ${id}\` continues the rollout` : ''}`
}

/** A version that was given up does not come back by itself. Waiting longer would only delay the news. */
function rolloutFailure(job: Job): CommandFailure | undefined {
  const { id, deployment, quarantine } = job
  // An instance that still runs may prove itself, which ends the quarantine.
  if (quarantine !== undefined && job.live === 0)
    return new CommandFailure(
      `version ${job.version} of ${id} is quarantined: ${quarantine.reason}`,
      [`run \`starling status ${id}\` for details`],
    )
  if (deployment?.state !== 'reverted' && deployment?.state !== 'failed') return undefined
  const { version, reason = 'unknown reason', runs } = deployment
  const now =
    runs === undefined ? 'the previous version keeps running' : `rolled back to version ${runs}`
  return new CommandFailure(`version ${version} of ${id} failed: ${reason}`, [
    `${now}; run \`starling status ${id}\` for details`,
  ])
}

/** What keeps an allocation from running; where there are several such, the newest one. */
function troubleOf(all: readonly Allocation[]): string | undefined {
  const reasons = all.flatMap(({ slot, state, reason, trouble, createdAt }) => {
    const why = state === 'failed' ? reason : trouble
    return why === undefined ? [] : { createdAt, text: `instance ${slot}: ${why.split('\n')[0]}` }
  })
  return reasons.sort((a, b) => b.createdAt - a.createdAt)[0]?.text
}

/** Says why an instance that is healthy does not count after the usual time. */
export function longerProofOf(
  { spec }: Pick<Job, 'spec'>,
  all: readonly Allocation[],
): string | undefined {
  const found = all.find(({ healthy, proven, failures }) => healthy && !proven && failures > 0)
  if (found === undefined) return undefined
  const seconds = minHealthyMs(spec, found.failures) / 1000
  return `instance ${found.slot} failed earlier, so it must stay healthy for ${seconds}s`
}

/** Finds out what a job waits for. That costs the agent a search, so it is asked only every few seconds. */
class Hindrance {
  readonly #client: Client
  readonly #id: string
  #askedAt = Date.now()
  #answer: string | undefined

  constructor(client: Client, id: string) {
    this.#client = client
    this.#id = id
  }

  async look(): Promise<string | undefined> {
    if (Date.now() - this.#askedAt < askEveryMs) return this.#answer
    const why = await this.#client.get<Why>(`${jobPath(this.#id)}/why`)
    this.#askedAt = Date.now()
    // A note without a cause may only be a remark, such as that of an earlier rollback.
    this.#answer = (why.cause ? undefined : missing(why)) ?? why.note
    return this.#answer
  }
}

const askEveryMs = 3000

/** Why no node takes the first slot that waits; undefined where one of them would take it. */
function missing({ slots }: Why): string | undefined {
  const waiting = slots.find(({ state }) => state === 'waiting')
  const refusals = waiting?.candidates.flatMap(({ refusal }) => refusal ?? []) ?? []
  if (waiting === undefined || refusals.length < waiting.candidates.length) return undefined
  return `instance ${waiting.slot} fits on no node (${[...new Set(refusals)].slice(0, 3).join('; ')})`
}
