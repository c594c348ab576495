/** Decides what happens to each request, and watches those that are under way. */

import { remembered } from '../../../../protocol/base/remembered.ts'
import type { Meters } from '../../autoscale/traffic/meters.ts'
import { keyOf } from '../../discovery/balancer.ts'
import { type IsLost, SilenceWatch } from '../../discovery/silence.ts'
import type { Instance } from '../../discovery/table.ts'
import { ingressLimits } from '../table/limits.ts'
import { dotSegment, evadesGuard, findRule, guardsFor, hostIn } from '../table/match.ts'
import type { RoutingTable, Rule } from '../table/table.ts'
import { Access } from './access.ts'
import { seeThroughProxies } from './client-addresses.ts'
import type { Exchange, Headers } from './exchange.ts'
import { Instances } from './instances.ts'
import { Passage, type Surroundings } from './passage.ts'
import { answer, type Refusal, refuse } from './refusals.ts'

export interface RouterInit {
  /** Where requests are redirected to that need TLS. */
  readonly tlsPort: number
  /** Gets a line of JSON for each request that has ended. */
  readonly log?: ((line: string) => void) | undefined
  readonly meters?: Meters
  readonly trustedProxies?: readonly string[] | undefined
}

type Outcome = Pick<Passage, 'status'> &
  Partial<Pick<Passage, 'begunAt' | 'bytes' | 'attempts' | 'instance' | 'problem'>>

const checkMs = 250
/** If an instance is silent for so long, somebody looks whether its machine lives. */
const suspiciousMs = 300
const properAuthority = /^([\w.-]+|\[[\da-f:.]+\])(:\d*)?$/i
const challenge = /^\/\.well-known\/acme-challenge\/([\w-]{1,256})$/
const placeOfRule = remembered(({ host, path }: Rule) => host + path)

export class Router implements Surroundings {
  readonly instances = new Instances()
  readonly access = new Access()
  readonly #init: RouterInit
  /**
   * It is no set, because a set replaces its table often, and the old tables keep requests that have ended from being
   * collected young. A sixth of all that was allocated then went to the old generation.
   */
  readonly #open: Passage[] = []
  /** How many requests are under way, by host and path. */
  readonly #loads = new Map<string, number>()
  #table: RoutingTable | undefined
  #byHost = new Map<string, Rule[]>()
  #guardedHosts = new Set<string>()
  #thumbprint = ''
  #acmeHosts = new Set<string>()
  readonly #silence = new SilenceWatch({
    connected: async () => this.#silentInstances(),
    onLost: (isLost) => this.#endTo(isLost),
    onChanged: () => this.#follow(),
  })

  constructor(init: RouterInit) {
    this.#init = init
    setInterval(() => this.#checkTimes(performance.now()), checkMs).unref()
  }

  /** `thumbprint` is that of the cluster's account for ACME, or empty. */
  update(table: RoutingTable, thumbprint: string): void {
    this.#thumbprint = thumbprint
    this.#table = table
    this.#byHost = Map.groupBy(table.rules, ({ host }) => host)
    this.#guardedHosts = new Set(table.rules.flatMap(({ host, guards }) => (guards ? host : [])))
    this.#acmeHosts = new Set(table.secureHosts.flatMap(({ host, isAcme }) => (isAcme ? host : [])))
    this.#silence.update(table)
    this.#follow()
  }

  serve(exchange: Exchange): void {
    if (this.#init.trustedProxies) seeThroughProxies(exchange, this.#init.trustedProxies)
    const { authority, url, isSecure } = exchange
    const [host, path] = [hostIn(authority), pathIn(url)]
    if (!properAuthority.test(authority) || path[0] !== '/' || dotSegment.test(path))
      return void this.#refuse(exchange, 'malformed')
    const proof = this.#proofFor(host, path)
    if (proof !== undefined)
      return void this.#note(exchange, { status: answer(exchange, 200, proof) })
    const rule = findRule(this.#byHost, host, path)
    if (rule === undefined)
      this.#refuse(exchange, this.#table?.isPartial ? 'catching-up' : 'no-route')
    else if (rule.needsTls && !isSecure) this.#redirect(exchange, host)
    else if (!this.#guardedHosts.has(rule.host)) this.#pass(exchange, rule)
    else if (evadesGuard(this.#byHost.get(rule.host)!, rule, path))
      this.#refuse(exchange, 'ambiguous-path')
    else this.#admit(exchange, rule, path).catch(() => exchange.abort())
  }

  async #admit(exchange: Exchange, rule: Rule, path: string): Promise<void> {
    const guards = guardsFor(this.#byHost.get(rule.host)!, rule, path)
    if (guards.length === 0) return this.#pass(exchange, rule)
    let hasLeft = false
    exchange.onClose(() => {
      hasLeft = true
    })
    const denial = await this.access.check(exchange, rule.host, guards)
    if (hasLeft) return
    if (denial === undefined) return this.#pass(exchange, this.present(rule) ?? rule)
    if ('refusal' in denial) return this.#refuse(exchange, denial.refusal, denial.headers)
    exchange.body?.resume()
    this.#note(exchange, { status: answer(exchange, denial.status, denial.body, denial.headers) })
  }

  present({ host, path, isExact }: Rule): Rule | undefined {
    return this.#byHost.get(host)?.find((each) => each.path === path && each.isExact === isExact)
  }

  onOver(passage: Passage): void {
    const last = this.#open.pop()!
    last.index = passage.index
    if (last !== passage) this.#open[last.index] = last
    if (passage.meter !== undefined) passage.meter.open--
    const key = placeOfRule(passage.rule)
    const left = this.#loads.get(key)! - 1
    if (left === 0) this.#loads.delete(key)
    else this.#loads.set(key, left)
    this.#note(passage.exchange, passage)
  }

  #pass(exchange: Exchange, rule: Rule): void {
    const key = placeOfRule(rule)
    const load = this.#loads.get(key) ?? 0
    const isBusy =
      this.#open.length >= ingressLimits.requests || load >= ingressLimits.requestsPerRule
    const isTooLarge =
      Number(exchange.headers['content-length']) > (rule.maxBodyBytes ?? Number.POSITIVE_INFINITY)
    const refusal = isTooLarge
      ? 'too-large'
      : rule.targets.length === 0 && !rule.metered?.waitMs
        ? 'no-instance'
        : isBusy && 'busy'
    const meter = rule.metered && this.#init.meters?.of(rule.metered)
    if (meter !== undefined) meter.requests++
    if (refusal) return void this.#refuse(exchange, refusal)
    const passage = new Passage(exchange, rule, this)
    passage.meter = meter
    if (meter !== undefined) meter.open++
    this.#loads.set(key, load + 1)
    passage.index = this.#open.push(passage) - 1
    passage.begin()
  }

  /** Each ingress can answer the challenge of an order that another one has made (RFC 8555, 8.3). */
  #proofFor(host: string, path: string): string | undefined {
    const thumbprint = this.#thumbprint
    const token = thumbprint && this.#acmeHosts.has(host) && challenge.exec(path)?.[1]
    // The challenge of another ACME client has its own route.
    const isOurs = token && !this.#byHost.get(host)?.some((rule) => rule.path === path)
    return isOurs ? `${token}.${thumbprint}` : undefined
  }

  #redirect(exchange: Exchange, host: string): void {
    const { tlsPort } = this.#init
    const location = `https://${host}${tlsPort === 443 ? '' : `:${tlsPort}`}${exchange.url}`
    exchange.body?.resume()
    this.#note(exchange, { status: answer(exchange, 308, '', { location }) })
  }

  #refuse(exchange: Exchange, problem: Refusal, headers?: Headers): void {
    exchange.body?.resume()
    this.#note(exchange, { status: refuse(exchange, problem, headers), problem })
  }

  /** The query is left out, since it often has a secret in it. */
  #note({ client, method, authority, url }: Exchange, outcome: Outcome): void {
    if (this.#init.log === undefined) return
    const { status, begunAt, bytes = 0, attempts, instance, problem } = outcome
    const ms = begunAt === undefined ? 0 : Math.round(performance.now() - begunAt)
    const entry = {
      at: Date.now() - ms,
      client,
      method,
      host: authority.slice(0, 256),
      path: pathIn(url).slice(0, 512),
      status,
      bytes,
      ms,
      instance: instance && keyOf(instance),
      attempts,
      problem,
    }
    this.#init.log(`${JSON.stringify(entry)}\n`)
  }

  #follow(): void {
    const { rules, nodes } = this.#table!
    this.instances.update({ rules, nodes: this.#silence.mark(nodes) })
  }

  #endTo(isLost: IsLost): void {
    for (const passage of [...this.#open])
      if (passage.instance && isLost(passage.instance)) passage.loseInstance()
  }

  #checkTimes(now: number): void {
    for (const passage of [...this.#open]) passage.checkTime(now)
  }

  #silentInstances(): Instance[] {
    const since = performance.now() - suspiciousMs
    return this.#open.flatMap(({ activeAt, instance }) =>
      instance && activeAt < since ? instance : [],
    )
  }
}

function pathIn(url: string): string {
  const query = url.indexOf('?')
  return query < 0 ? url : url.slice(0, query)
}
