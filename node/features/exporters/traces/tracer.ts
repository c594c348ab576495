/** Follows the submits that this agent takes until their jobs run, and sends the spans by OTLP. */
import type { Command, Reply } from '../../../../protocol/contract/request.ts'
import type { TraceHeaders } from '../../../api/backend.ts'
import { version } from '../../../base/version.ts'
import type { Surroundings } from '../outlets.ts'
import { outletLimits } from '../send/limits.ts'
import { encodeSpans, otlpHeaders, rejectionIn, type Span } from '../send/otlp.ts'
import { Poster, type Receiver } from '../send/post.ts'
import { type Outlet, pause, sendBatch, Tally } from '../send/tally.ts'
import { contextOf } from './context.ts'
import { type Submit, Trace } from './trace.ts'

const sendPauseMs = 250

export class Tracer implements Outlet {
  readonly tally: Tally
  readonly #around: Surroundings
  readonly #poster: Poster
  readonly #open = new Set<Trace>()
  readonly #spans: Span[] = []
  #sending = 0

  constructor(receiver: Receiver, around: Surroundings) {
    this.tally = new Tally('traces', around.log)
    this.#around = around
    this.#poster = new Poster(receiver, rejectionIn)
  }

  get waiting(): number {
    return this.#spans.length + this.#sending
  }

  get isDrained(): boolean {
    return this.waiting === 0
  }

  /** Carries out the command by `perform`, and begins a trace if it submits or scales a job. */
  async request(command: Command, headers: TraceHeaders, perform: () => Promise<Reply>) {
    const subject = subjectOf(command)
    const context = subject && contextOf(headers)
    if (subject === undefined || context === undefined) return await perform()
    const now = () => Math.floor(this.#around.backend.view().time())
    const askedAt = now()
    const reply = await perform()
    const trace = new Trace(context, { ...subject, askedAt, answeredAt: now(), reply })
    this.#keep([trace.begin()])
    this.#open.add(trace)
    const isTooMany = this.#open.size > outletLimits.openTraces
    this.#look(trace, isTooMany ? 'the agent is already tracing too many submissions' : undefined)
    return reply
  }

  finish(): void {
    for (const trace of this.#open)
      this.#look(trace, 'the agent that received the request is stopping')
  }

  reconcile(): void {
    for (const trace of this.#open) this.#look(trace)
  }

  async run(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      if (this.#spans.length > 0) await this.#send(stop)
      await pause(sendPauseMs, stop)
    }
    this.#poster.close()
  }

  #look(trace: Trace, cutShort?: string): void {
    if (!this.#around.backend.interests.knows({ job: trace.job }) && cutShort === undefined) return
    this.#keep(trace.look(this.#around.backend.view(), cutShort))
    if (trace.isEnded) this.#open.delete(trace)
  }

  #keep(spans: readonly Span[]): void {
    if (this.#spans.length + spans.length <= outletLimits.spans) this.#spans.push(...spans)
    else
      this.tally.drop(spans.length, `new spans, because ${this.#spans.length} are already queued`)
  }

  async #send(stop: AbortSignal): Promise<void> {
    const { cluster, node } = this.#around
    const attributes = {
      ...{ 'service.name': 'starling', 'service.version': version },
      ...{ 'host.name': node, 'starling.cluster': cluster },
    }
    const items = this.#spans.splice(0, outletLimits.spansPerRequest)
    const bytes = encodeSpans({ attributes, items })
    this.#sending = items.length
    await sendBatch(
      this.tally,
      items.length,
      () => this.#poster.post(bytes, otlpHeaders, stop),
      stop,
    )
    this.#sending = 0
  }
}

function subjectOf(command: Command): Pick<Submit, 'verb' | 'job'> | undefined {
  if (command.type === 'scale-job') return { verb: 'scale', job: command.job.slice(0, 256) }
  if (command.type !== 'submit-job') return undefined
  // The core has not checked the job yet.
  const id = (command.spec as { readonly id?: unknown } | null)?.id
  return { verb: 'submit', job: typeof id === 'string' ? id.slice(0, 256) : '' }
}
