/** What this member says of itself: its node's record, written again when it is another than others hold. */

import type { Millis, Stamp } from './base/id.ts'
import { isSameContent, type Value } from './base/value.ts'
import type { EffectSink } from './contract/effect.ts'
import type { Placement } from './placement/placement.ts'
import { kinds } from './records/kinds.ts'
import { type NodeBody, troublesMax, withLabels } from './records/node.ts'
import type { Replica } from './replication/replica.ts'

const behindTrouble =
  'it hears other nodes but does not get their records: compare the MTUs, and see whether it is overloaded'

export interface OwnNodeParts {
  readonly replica: Replica
  readonly placement: Placement
}

export class OwnNode {
  readonly #parts: OwnNodeParts
  readonly #labelsKey: string
  readonly #forgottenKey: string
  /** What the agent says. */
  #own: NodeBody
  /** The same, with the labels that people have changed. */
  #body: NodeBody
  #labels: Value | undefined
  #clockAheadMs: Millis = 0
  #isBehind = false
  /** When an operator has last said that this node is gone for good. */
  #forgottenAt: Stamp = 0

  constructor(parts: OwnNodeParts, body: NodeBody) {
    this.#parts = parts
    this.#own = body
    this.#body = body
    this.#labelsKey = kinds.labels.key(parts.replica.self)
    this.#forgottenKey = kinds.forgotten.key(parts.replica.self)
  }

  change(body: NodeBody, now: Millis, out: EffectSink): void {
    this.#own = body
    this.#refresh(now, out)
  }

  /** Takes over what people have changed. Others read the labels from this node's own record. */
  settle(now: Millis, out: EffectSink): void {
    const { replica } = this.#parts
    const forgottenAt = replica.get(this.#forgottenKey)?.stamp ?? 0
    if (forgottenAt !== this.#forgottenAt) {
      this.#forgottenAt = forgottenAt
      this.write(now)
    }
    const labels = replica.value(this.#labelsKey)
    if (labels === this.#labels && replica.antiEntropy.failures.isBehind === this.#isBehind) return
    this.#labels = labels
    this.#isBehind = replica.antiEntropy.failures.isBehind
    this.#refresh(now, out)
  }

  #refresh(now: Millis, out: EffectSink): void {
    const changes = kinds.labels.read(this.#labels ?? null)?.labels
    this.#body = changes === undefined ? this.#own : withLabels(this.#own, changes)
    this.write(now)
    this.#parts.placement.host.onNodeChanged(this.#body, now, out)
  }

  /** What an earlier life has found out about the machine's clock holds until it is compared again. */
  recallClock(): Millis {
    const { replica } = this.#parts
    const held = replica.value(kinds.node.key(replica.self)) as NodeBody | undefined
    this.#clockAheadMs = held?.clockAheadMs ?? 0
    return this.#clockAheadMs
  }

  /** The clock of the machine is that far ahead of the cluster's time; 0: it is right. */
  setClock(aheadMs: Millis, now: Millis): void {
    this.#clockAheadMs = aheadMs
    this.write(now)
  }

  write(now: Millis): void {
    const { replica } = this.#parts
    const key = kinds.node.key(replica.self)
    const clock = this.#clockAheadMs === 0 ? {} : { clockAheadMs: this.#clockAheadMs }
    const troubles = [behindTrouble, ...(this.#body.troubles ?? [])].slice(0, troublesMax)
    const behind = this.#isBehind && { isBehind: true, troubles }
    const body = { ...this.#body, ...clock, ...behind } as unknown as Value
    const held = replica.value(key)
    // A newer record tells the others that a forgotten node is back, and counts again.
    const isForgotten = this.#forgottenAt > (replica.get(key)?.stamp ?? 0)
    if (held === undefined || isForgotten || !isSameContent(held, body))
      replica.writeOwn(key, body, now)
  }
}
