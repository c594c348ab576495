/** Gives the webhooks of this agent the events that it has to keep, and carries their offers to other agents. */
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { seesEvent } from '../../../api/auth/visible.ts'
import type { AgentEvent, Backend } from '../../../api/backend.ts'
import { nodeName } from '../../../api/find.ts'
import { answerTimeoutMs, askIfThere } from '../../../api/proxy.ts'
import type { WebhookConfig } from '../config.ts'
import type { Surroundings } from '../outlets.ts'
import { identify, idOf, payloadOf } from './event.ts'
import { type Offer, settledShape } from './offer.ts'
import { Senders } from './senders.ts'
import { type OfferAnswer, Webhook } from './webhook.ts'

export class Webhooks {
  readonly all: readonly Webhook[]
  readonly #around: Surroundings
  readonly #senders: Senders

  constructor(configs: readonly WebhookConfig[], around: Surroundings) {
    const { backend, directory, log } = around
    this.#around = around
    this.#senders = new Senders(backend.view)
    this.all = configs.map(
      (config) =>
        new Webhook({
          ...{ config, log, self: backend.self, senders: this.#senders },
          file: join(directory, `webhook-${config.name}.jsonl`),
          now: () => backend.view().time(),
          offer: (to, offered) => offer(backend, to, config.name, offered),
        }),
    )
  }

  /** Must be called when the agent has read its records. */
  begin(): void {
    for (const { id } of this.#around.backend.view().nodes()) this.#senders.note(id)
  }

  notice({ at, notification }: AgentEvent): void {
    const { backend, cluster, node } = this.#around
    const [view, self] = [backend.view(), backend.self]
    const update = notification.type === 'member-changed' ? notification.update : undefined
    if (update !== undefined) this.#senders.note(update.member)
    if (update?.state === 'alive') for (const webhook of this.all) webhook.excuse(update.member)
    const identity = identify(notification, view)
    const part = identity && this.#senders.partIn(identity)
    if (identity === undefined || part === undefined) return
    const nameOf = (member: MemberId) => (member === self ? node : nodeName(view, member))
    const payload = payloadOf(notification, at, { cluster, self, nameOf })
    const id = idOf(cluster, payload.type, identity)
    const awayUntil = (update && view.node(update.member)?.body?.awayUntil) ?? 0
    const excuse = awayUntil > at && { excusedUntil: Math.ceil(awayUntil) }
    const death = update?.state === 'down' && { deathOf: update.member, ...excuse }
    const event = {
      id,
      at: Math.floor(at),
      first: part.first,
      ...death,
      body: JSON.stringify(payload),
    }
    for (const webhook of this.all)
      if (wants(webhook.config, { type: payload.type, ...payload.data }))
        webhook.add(event, part.waitMs)
  }
}

/** A webhook with folders gets what a token for these folders would see. */
function wants({ types, folders }: WebhookConfig, event: { readonly type: string }): boolean {
  const grant = { name: '', role: 'read', folders: folders ?? null, hostAccess: false } as const
  return (types?.some((type) => type === event.type) ?? true) && seesEvent(grant, event)
}

async function offer(
  backend: Backend,
  to: MemberId,
  webhook: string,
  offered: Offer,
): Promise<OfferAnswer> {
  const sent = {
    ...{ method: 'POST', path: `/v1/webhooks/${webhook}/events` },
    headers: { 'content-type': 'application/json' },
    body: Buffer.from(JSON.stringify(offered)),
  }
  try {
    const limits = { connectMs: answerTimeoutMs, answerMs: answerTimeoutMs }
    const answer = await askIfThere(backend, to, sent, limits)
    if (answer === undefined) return 'silent'
    const checked = check(settledShape.schema, await json(answer))
    if (answer.statusCode === 200 && checked.ok) return checked.value.settled
    return answer.statusCode === 404 ? 'unable' : 'silent'
  } catch {
    return 'silent'
  }
}
