/** This node's range of virtual IPs. It is stored in the node's own record. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { AddressRange, cidrs, usualRange } from '../../../protocol/discovery/address-range.ts'
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { storedNode } from '../../data/data-directory.ts'
import {
  type Choice,
  choiceAtStart,
  choiceOf,
  describeChoice,
  leaderOf,
  type Voice,
} from './agreement.ts'
import { chooseRange, overlapsAny } from './choice.ts'
import { readMachineUse } from './machine-use.ts'

const followMaxMs = 20_000
const followPollMs = 50

export class ServiceRange {
  readonly controller = new Controller({
    name: 'service-range',
    afterChangeMs: 0,
    resyncMs: 5000,
    isNeeded: () => this.#source === 'proposal',
    reconcile: () => this.#reconcile(),
  })
  onMoved: (() => void) | undefined
  readonly #context: Context
  readonly #meshCidr: string | undefined
  readonly #isNew: boolean
  #range: AddressRange
  #source: Choice['source']
  #opening: Promise<void> | undefined

  constructor(context: Context, flag: string | undefined, meshCidr: string | undefined) {
    const { directory } = context
    const { cidr, source } = choiceAtStart(flag, storedNode(directory))
    this.#context = context
    this.#meshCidr = meshCidr
    this.#isNew = flag === undefined && directory.entries.length === 0
    this.#range = new AddressRange(cidr)
    this.#source = source
  }

  get current(): AddressRange {
    return this.#range
  }

  /** Resolves when a new node has made its proposal. */
  open(): Promise<void> {
    this.#opening ??= this.#propose()
    return this.#opening
  }

  describe(): ReturnType<typeof describeChoice> {
    return describeChoice({ cidr: this.#range.cidr, source: this.#source })
  }

  /**
   * Takes the range of a backup. Resolves with false if the range stays as it is. It waits for the other nodes to
   * follow, because a node that hears of a job first would keep its own range for ever.
   */
  async restore(cidr: string): Promise<boolean> {
    if (this.#source !== 'proposal' || !cidrs.includes(cidr) || !this.#suitsMesh(cidr)) return false
    this.#take({ cidr, source: 'final' })
    const endsAt = performance.now() + followMaxMs
    while (!this.#isFollowed() && performance.now() < endsAt) await sleep(followPollMs)
    return true
  }

  #isFollowed(): boolean {
    return this.#context
      .view()
      .nodeBriefs()
      .every(({ state, body }) => {
        if (!isPresent(state)) return true
        if (!body) return false
        const { cidr, source } = choiceOf(body)
        return source !== 'proposal' || cidr === this.#range.cidr
      })
  }

  #reconcile(): void {
    if (this.#source !== 'proposal') return
    const { self, isReady } = this.#context
    const view = this.#context.view()
    const voices = view.nodeBriefs().flatMap(({ id, state, body }): Voice[] => {
      if (!body || !isPresent(state)) return []
      const choice = choiceOf(id === self ? this.describe() : body)
      return [{ ...choice, id, joins: body.joins === true }]
    })
    const hasJobs = view.jobIds().length > 0
    const suitable = voices.filter(({ cidr }) => cidrs.includes(cidr) && this.#suitsMesh(cidr))
    const leader = leaderOf(suitable, hasJobs)
    if (leader === undefined) return
    const isInformed = voices.length > 1 ? view.apartMs() < Infinity : !leader.joins
    const isFinal = hasJobs && isReady() && isInformed
    this.#take({ cidr: leader.cidr, source: isFinal ? 'final' : 'proposal' })
  }

  #suitsMesh(cidr: string): boolean {
    const mesh = this.#context.view().meshSetting()
    return !mesh?.isOn || !overlapsAny(cidr, [mesh.cidr])
  }

  async #propose(): Promise<void> {
    if (!this.#isNew) return
    const taken = this.#meshCidr === undefined ? [] : [this.#meshCidr]
    const cidr = chooseRange(usualRange.cidr, await readMachineUse(), taken)
    this.#range = new AddressRange(cidr)
    if (cidr !== usualRange.cidr)
      this.#context.logger.info(
        `${usualRange.cidr} is in use here, so this node proposes ${cidr} for services`,
      )
  }

  #take({ cidr, source }: Choice): void {
    const hasMoved = cidr !== this.#range.cidr
    if (!hasMoved && source === this.#source) return
    this.#source = source
    if (hasMoved) this.#range = new AddressRange(cidr)
    this.#context.onChanged()
    if (!hasMoved) return
    this.#context.logger.info(`using the cluster's service range, ${cidr}`)
    this.onMoved?.()
  }
}
