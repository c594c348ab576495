/**
 * The trace of one submit. The agent that has taken the request makes all of its spans, from the times in the
 * records of the instances. So no message between agents carries a trace.
 */
import { randomBytes } from 'node:crypto'
import { millisOf } from '../../../../protocol/base/id.ts'
import type { Reply } from '../../../../protocol/contract/request.ts'
import type { AllocationView, ClusterView, JobView } from '../../../../protocol/contract/view.ts'
import { troubleOf } from '../../../../protocol/records/allocation.ts'
import { hasOnlyRuns } from '../../../../protocol/records/job/job.ts'
import { outletLimits } from '../send/limits.ts'
import type { Attributes, Span } from '../send/otlp.ts'
import type { TraceContext } from './context.ts'

export type TraceView = Pick<ClusterView, 'time' | 'job' | 'allocations' | 'node' | 'why'>

export interface Submit {
  readonly verb: 'submit' | 'scale'
  readonly job: string
  /** These are the cluster's times of the request and of its answer. */
  readonly askedAt: number
  readonly answeredAt: number
  readonly reply: Reply
}

interface Outcome {
  readonly outcome: 'running' | 'accepted' | 'replaced' | 'refused' | 'failed' | 'unfinished'
  readonly error?: string
}

const newId = () => randomBytes(8).toString('hex')

export class Trace {
  isEnded = false
  readonly #context: TraceContext
  readonly #submit: Submit
  readonly #rootId = newId()
  /** These instances have their spans. */
  readonly #told = new Set<string>()
  #lastEnd: number

  constructor(context: TraceContext, submit: Submit) {
    this.#context = context
    this.#submit = submit
    this.#lastEnd = submit.answeredAt
  }

  get job(): string {
    return this.#submit.job
  }

  /** Returns the span of the request itself, which lasts until enough nodes have the job. */
  begin(): Span {
    const { askedAt, answeredAt, reply } = this.#submit
    const attributes = { 'starling.copies': reply.ok ? reply.copies : undefined }
    const error = reply.ok ? undefined : reply.problem.detail
    return this.#span('store', this.#rootId, [askedAt, answeredAt], attributes, error)
  }

  /** Returns the spans that have ended since the last look. With `cutShort` the trace ends now, for that reason. */
  look(view: TraceView, cutShort?: string): Span[] {
    const { verb, job: id, reply, askedAt } = this.#submit
    if (!reply.ok) return [this.#end(view, { outcome: 'refused', error: reply.problem.detail })]
    const job = view.job(id)
    const all = view.allocations({ job: id })
    const own = all.filter(
      ({ body }) =>
        (verb === 'scale' || body.version === reply.version) &&
        millisOf(body.createdStamp) >= askedAt,
    )
    const unfinished = cutShort === undefined ? undefined : ({ outcome: 'unfinished' } as const)
    const outcome = this.#outcomeOf(view, job, all) ?? failureAmong(job!, own) ?? unfinished
    const spans = own.flatMap((each) => this.#spansOf(view, each, outcome !== undefined))
    return outcome === undefined ? spans : [...spans, this.#end(view, outcome, cutShort)]
  }

  #outcomeOf(
    view: TraceView,
    job: JobView | undefined,
    all: AllocationView[],
  ): Outcome | undefined {
    const { verb, reply, askedAt, job: id } = this.#submit
    if (job === undefined || !reply.ok || job.version !== reply.version)
      return { outcome: 'replaced' }
    if (hasOnlyRuns(job.spec)) return { outcome: 'accepted' }
    const { state, reason } = (verb === 'submit' && job.deployment) || job
    if (['failed', 'reverted', 'cancelled', 'skipped'].includes(state))
      return { outcome: 'failed', error: reason ?? job.trouble ?? `it is ${state}` }
    const begun = all.filter((each) => each.isCurrent && hasRun(each))
    const places = begun.map(({ member, body }) =>
      job.spec.type === 'system' ? member : body.slot,
    )
    // Checks can still fail the deployment of instances that run.
    const isOnTrial =
      verb === 'submit' &&
      job.deployment?.state === 'running' &&
      job.spec.tasks.some(({ checks }) => checks.length > 0)
    if (!isOnTrial && Math.max(new Set(places).size, job.complete) >= job.count)
      return { outcome: 'running' }
    if (view.time() - askedAt < outletLimits.traceMs) return undefined
    const why = job.trouble ?? view.why(id)?.note ?? `\`starling why ${id}\` says why`
    return { outcome: 'unfinished', error: `not all instances run after an hour: ${why}` }
  }

  /** An instance has its spans once it runs or has ended, and at the end of the trace in any case. */
  #spansOf(view: TraceView, allocation: AllocationView, isLast: boolean): Span[] {
    const { body, member, state } = allocation
    const isOnItsWay = body.runningSince === null && ['pending', 'starting'].includes(state)
    if (this.#told.has(body.id) || this.#told.size >= outletLimits.tracedInstances) return []
    if (isOnItsWay && !isLast) return []
    this.#told.add(body.id)
    const [asked, admitted] = [this.#submit.askedAt, millisOf(body.createdStamp)]
    // The two times come from different clocks, which agree only within some milliseconds.
    const end = Math.max(admitted, body.runningSince ?? view.time())
    this.#lastEnd = Math.max(this.#lastEnd, end)
    const attributes = {
      'starling.allocation': body.id,
      'starling.slot': body.slot,
      'starling.node': view.node(member)?.body?.name ?? member,
    }
    const why = troubleOf(body) ?? body.reason ?? `it is ${state}`
    const error = body.runningSince === null ? why : undefined
    const instance = this.#span('instance', this.#rootId, [asked, end], attributes, error)
    return [
      instance,
      this.#span('place', instance.spanId, [asked, admitted], attributes),
      this.#span('start', instance.spanId, [admitted, end], attributes, error),
    ]
  }

  #end(view: TraceView, { outcome, error }: Outcome, cutShort?: string): Span {
    const { verb, job, askedAt, reply } = this.#submit
    this.isEnded = true
    const hasOwnEnd = ['running', 'accepted', 'refused'].includes(outcome)
    const attributes = {
      'starling.job': job,
      'starling.version': (reply.ok && reply.version) || undefined,
      'starling.outcome': outcome,
      'starling.reason': outcome === 'unfinished' ? cutShort : undefined,
    }
    const end = hasOwnEnd ? this.#lastEnd : Math.max(this.#lastEnd, view.time())
    const span = this.#span(verb, this.#context.parentId, [askedAt, end], attributes, error)
    return { ...span, spanId: this.#rootId, kind: 'server' }
  }

  #span(
    name: string,
    parentId: string | undefined,
    [start, end]: readonly [number, number],
    attributes: Attributes,
    error?: string,
  ): Span {
    const ids = { ...this.#context, spanId: newId(), parentId }
    const said = error?.slice(0, outletLimits.reasonLength)
    return { ...ids, name, kind: 'internal', start, end, attributes, error: said }
  }
}

/** A service without an earlier version is tried on and on. Its trace ends when a slot has twice failed to start. */
function failureAmong(job: JobView, own: readonly AllocationView[]): Outcome | undefined {
  if (job.spec.type !== 'service') return undefined
  const failed = own.filter(({ state, body }) => state === 'failed' && body.runningSince === null)
  const twice = [...Map.groupBy(failed, ({ body }) => body.slot).values()].find(
    (all) => all.length > 1,
  )
  return twice && { outcome: 'failed', error: twice.at(-1)!.body.reason ?? 'it does not start' }
}

function hasRun({ state, body }: AllocationView): boolean {
  return body.runningSince !== null && (state === 'running' || state === 'complete')
}
