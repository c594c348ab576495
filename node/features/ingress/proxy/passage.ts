/**
 * One request on its way through the proxy. It goes to the next instance if one takes no connection. If an instance
 * hangs up before it answers, only an idempotent request is sent again (RFC 9110, 9.2.2).
 */
import type { Duplex } from 'node:stream'
import type { Meter } from '../../autoscale/traffic/meters.ts'
import { keyOf } from '../../discovery/balancer.ts'
import type { Instance } from '../../discovery/table.ts'
import { ingressLimits } from '../table/limits.ts'
import type { Rule } from '../table/table.ts'
import type { Exchange, Headers } from './exchange.ts'
import { headersForInstance, passedOn, urlForInstance } from './headers.ts'
import type { Instances } from './instances.ts'
import { type Refusal, refuse } from './refusals.ts'
import { RequestBody } from './request-body.ts'
import { tunnel } from './tunnel.ts'
import type { AnswerListener, Failure } from './upstream.ts'

export interface Surroundings {
  readonly instances: Instances
  /** Returns the rule for the same host and path in the present table. */
  present(rule: Rule): Rule | undefined
  onOver(passage: Passage): void
}

const idempotent = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE'])
/** When no instance has taken a connection, all are tried again after this time. */
const againMs = 100

export class Passage implements AnswerListener {
  readonly exchange: Exchange
  readonly rule: Rule
  readonly begunAt = performance.now()
  /** When something last came from either side. */
  activeAt = this.begunAt
  /** The last one that was tried. */
  instance: Instance | undefined
  /** It is 0 until the answer begins. */
  status = 0
  bytes = 0
  attempts = 0
  problem: Refusal | undefined
  /** The router notes here where it is in the list of those that are open. */
  index = 0
  /** The router counts it here, if the count of a job follows these requests. */
  meter: Meter | undefined
  readonly #around: Surroundings
  readonly #body: RequestBody | undefined
  #tried: string[] = []
  #retries = 0
  /** Ends what is under way with an instance. */
  #release: (() => void) | undefined
  #isOver = false

  constructor(exchange: Exchange, rule: Rule, around: Surroundings) {
    this.exchange = exchange
    this.rule = rule
    this.#around = around
    this.#body = exchange.body && new RequestBody(exchange.body, (bytes) => this.#mayGoOn(bytes))
  }

  begin(): void {
    this.exchange.onClose(() => this.#finish())
    this.#attempt(this.rule)
  }

  /** Must be called a few times a second. */
  checkTime(now: number): void {
    const { timeoutMs } = this.rule
    const limitMs = this.status === 0 ? timeoutMs : Math.max(timeoutMs, ingressLimits.idleMs)
    if (now - this.activeAt <= limitMs) return
    if (this.status === 0 && this.instance !== undefined)
      this.#around.instances.renew(this.instance)
    this.#giveUp('timeout')
  }

  /** The node of its instance is gone. */
  loseInstance(): void {
    if (this.#release === undefined) return
    this.#around.instances.renew(this.instance!)
    this.onFailure('broken')
  }

  onHead(status: number, headers: Headers, isEnd: boolean): void {
    this.activeAt = performance.now()
    try {
      this.exchange.respond(status, passedOn(headers), isEnd)
    } catch {
      this.#giveUp('broken')
      return
    }
    this.status = status
    if (isEnd) this.#leaveInstance()
  }

  onData(chunk: Buffer, resume: () => void): boolean {
    this.activeAt = performance.now()
    this.bytes += chunk.length
    return this.exchange.write(chunk, resume)
  }

  onEnd(trailers: Headers | undefined): void {
    this.#leaveInstance()
    try {
      this.exchange.end(trailers && passedOn(trailers))
    } catch {
      this.#giveUp('broken')
    }
  }

  onUpgrade(headers: Headers, socket: Duplex): void {
    this.status = 101
    const release = this.#release
    this.#release = () => {
      release?.()
      socket.destroy()
    }
    tunnel(this.exchange.upgraded!, socket, passedOn(headers), (bytes) => {
      this.activeAt = performance.now()
      this.bytes += bytes
    })
  }

  onFailure(failure: Failure): void {
    this.#release?.()
    this.#release = undefined
    this.#body?.hold()
    if (failure === 'unreachable') this.#around.instances.balancer.distrust(this.instance!)
    else this.#retries++
    const isHarmless = failure !== 'broken' || idempotent.has(this.exchange.method)
    const canRepeat =
      this.status === 0 && this.#body?.isWhole !== false && this.#retries <= ingressLimits.retries
    if (isHarmless && canRepeat) this.#attemptAgain()
    else this.#giveUp('broken')
  }

  #attemptAgain(): void {
    if (this.#isOver || this.status !== 0) return
    const rule = this.#around.present(this.rule)
    const mayWait = performance.now() - this.begunAt < (rule?.metered?.waitMs ?? 0)
    if (rule === undefined || (rule.targets.length === 0 && !mayWait)) this.#giveUp('no-instance')
    else this.#attempt(rule)
  }

  #attempt(rule: Rule): void {
    const { instances } = this.#around
    const { method, url, authority, client, upgraded } = this.exchange
    const instance = instances.choose(rule, client, this.#tried)
    if (instance === undefined) return void this.#wait(rule)
    this.instance = instance
    this.attempts++
    this.#tried.push(keyOf(instance))
    const isWebSocket = upgraded !== undefined
    const headers = headersForInstance(this.exchange, rule)
    const request = {
      method,
      url: urlForInstance(url, rule),
      authority,
      headers,
      body: this.#body,
      isWebSocket,
    }
    const discount = instances.balancer.count(instance)
    const cancel = instances
      .upstreamOf(instance, isWebSocket ? 'http1' : rule.protocol)
      .send(request, this)
    this.#release = () => {
      cancel()
      discount()
    }
  }

  /** An instance may be listed before it listens, its successor is not known here yet, or its job is being woken. */
  #wait({ metered }: Rule): void {
    const [now, wakeMs] = [performance.now(), metered?.waitMs ?? 0]
    this.#tried = []
    if (wakeMs > 0) this.activeAt = now
    if (now - this.begunAt > ingressLimits.patienceMs + wakeMs) this.#giveUp('unreachable')
    else setTimeout(() => this.#attemptAgain(), againMs)
  }

  #mayGoOn(bytes: number): boolean {
    this.activeAt = performance.now()
    const isAllowed = bytes <= (this.rule.maxBodyBytes ?? bytes)
    if (!isAllowed) this.#giveUp('too-large')
    return isAllowed
  }

  #giveUp(problem: Refusal): void {
    this.problem ??= problem
    this.#leaveInstance()
    if (this.status === 0) this.status = refuse(this.exchange, problem)
    else this.exchange.abort()
  }

  #leaveInstance(): void {
    const release = this.#release
    this.#release = undefined
    release?.()
    this.#body?.discard()
  }

  #finish(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#leaveInstance()
    this.#around.onOver(this)
  }
}
