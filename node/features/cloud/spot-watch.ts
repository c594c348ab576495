/**
 * Drains a spot machine when its cloud announces the end. A machine that was only stopped may come back with its disk,
 * and is then taken into use again. A file in the data directory remembers that no person has asked for the drain.
 */

import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Logger } from '../../base/logger.ts'
import type { Spot } from './cloud.ts'

export interface SpotWatchInit {
  readonly spot: Spot
  readonly data: string
  readonly agent: { view(): ClusterView; request(command: Command): Promise<Reply> }
  readonly logger: Pick<Logger, 'info' | 'warn'>
}

/** The shortest notice is 30 s. The metadata service is on the machine's own host, so a look costs little. */
const resyncMs = 2000
/** What has not moved is stopped so long before the end, which leaves it the usual ten seconds of grace. */
const marginMs = 15_000
const drainPollMs = 100

export class SpotWatch {
  readonly controller = new Controller({
    name: 'spot-drain',
    startDelayMs: resyncMs,
    resyncMs,
    backoff: { firstMs: resyncMs, maxMs: resyncMs },
    reconcile: () => this.reconcile(),
  })
  readonly #init: SpotWatchInit
  readonly #note: string
  /** This agent has drained the node for the present notice. If a person ends that drain, it stays ended. */
  #hasDrained = false

  constructor(init: SpotWatchInit) {
    this.#init = init
    this.#note = join(init.data, 'spot-drain')
  }

  get isReclaimed(): boolean {
    return this.#hasDrained
  }

  async reconcile(): Promise<void> {
    if (await this.#init.spot.isEnding()) await this.#drain()
    else await this.#comeBack()
  }

  /** On GCE the notice is the shutdown itself, so systemd stops the agent before its next poll. */
  async finishDrain(signal: AbortSignal): Promise<void> {
    this.controller.enqueue()
    await this.controller.idle()
    const { agent } = this.#init
    while (this.#hasDrained && !signal.aborted) {
      const node = agent.view().node(agent.view().self)
      if (!node?.draining || node.instances === 0) return
      await sleep(drainPollMs)
    }
  }

  async #drain(): Promise<void> {
    if (this.#hasDrained) return
    const { spot, agent, logger } = this.#init
    const view = agent.view()
    const { draining, cordoned } = view.node(view.self) ?? {}
    await this.#setDrain({ draining: true, deadlineMs: spot.noticeMs - marginMs })
    this.#hasDrained = true
    logger.warn(
      `the cloud reclaims this spot machine within ${spot.noticeMs / 1000} s, so it drains`,
    )
    if (!draining && !cordoned) writeFileSync(this.#note, '')
  }

  async #comeBack(): Promise<void> {
    this.#hasDrained = false
    if (!existsSync(this.#note)) return
    await this.#setDrain({ draining: false })
    rmSync(this.#note)
    this.#init.logger.info('this spot machine is back, and is schedulable again')
  }

  async #setDrain(drain: { draining: boolean; deadlineMs?: number }): Promise<void> {
    const { agent } = this.#init
    const member = agent.view().self
    const reply = await agent.request({ type: 'drain-node', member, ...drain, copies: null })
    if (!reply.ok) throw new Error(reply.problem.detail)
  }
}
