/**
 * Keeps two relays for a node that cannot be dialled: a direct link to each, and a reservation there. A relay that is
 * lost stays in the node's record until another has replaced it, because it is often back in a moment.
 */
import type { Connection } from '@libp2p/interface'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { weightOf } from '../../../../protocol/base/owner.ts'
import { siteOf } from '../../../../protocol/records/node.ts'
import { relayLimits } from '../../../base/limits.ts'
import { within } from '../../../base/within.ts'
import type { KnownNode } from '../network.ts'
import { backOffMs, timing } from '../wire/timing.ts'

/** Relays whose latencies differ by less are equally near. Then a hash decides, which spreads the load. */
const latencyStepMs = 20

export interface OwnRelaysInit {
  readonly self: MemberId
  /** The relays of the agent's last run. */
  readonly named: readonly MemberId[]
  nodes(): readonly KnownNode[]
  /** False also if the member is down. */
  offersRelay(member: MemberId): boolean
  /** Returns the direct connection to the member, if it answers. */
  answering(member: MemberId): Connection | undefined
  /** Connects directly. Resolves with the round-trip time in milliseconds. */
  measure(member: MemberId): Promise<number>
  reserve(connection: Connection): Promise<void>
  onChanged(): void
}

interface Reservation {
  readonly connection: Connection
  readonly renewAt: number
}

export class OwnRelays {
  readonly #init: OwnRelaysInit
  readonly #reservations = new Map<MemberId, Reservation>()
  /** Members that could not be reached, or have declined. */
  readonly #failed = new Map<MemberId, { readonly count: number; readonly until: number }>()
  #named: readonly MemberId[]
  #isSeeking = false
  #seekAt = 0

  constructor(init: OwnRelaysInit) {
    this.#init = init
    this.#named = init.named
  }

  /** The relays for the node's record. */
  get named(): readonly MemberId[] {
    return this.#named
  }

  /** The relays that work now. */
  get working(): MemberId[] {
    return this.#named.filter((relay) => this.#isWorking(relay))
  }

  onMembersChanged(): void {
    this.#seekAt = 0
  }

  /** A relay that is back is tried at once. */
  onLinkOpened(member: MemberId): void {
    this.#failed.delete(member)
    this.#seekAt = 0
  }

  look(now: number): void {
    if (this.#isSeeking) return
    const isDue = (relay: MemberId): boolean => !this.#isSound(relay, now)
    const isShort = this.#named.length < relayLimits.relays && now >= this.#seekAt
    if (!isShort && !this.#named.some(isDue)) return
    this.#isSeeking = true
    this.#seekAt = now + timing.stableMs
    void this.#seek(now).finally(() => {
      this.#isSeeking = false
    })
  }

  #isWorking(relay: MemberId): boolean {
    const connection = this.#reservations.get(relay)?.connection
    return connection !== undefined && connection === this.#init.answering(relay)
  }

  #isSound(relay: MemberId, now: number): boolean {
    if (!this.#isWorking(relay) || !this.#init.offersRelay(relay)) return false
    return now < this.#reservations.get(relay)!.renewAt
  }

  async #seek(now: number): Promise<void> {
    const sound = this.#named.filter((relay) => this.#isSound(relay, now))
    // A reservation on a new connection to the same relay changes no record, so that comes first.
    const linked = this.#named.filter(
      (relay) => !sound.includes(relay) && this.#init.answering(relay) && this.#mayTry(relay, now),
    )
    for (const relay of linked) if (await this.#reserve(relay)) sound.push(relay)
    const nearest = sound.length < relayLimits.relays ? await this.#nearest(sound, now) : []
    for (const relay of nearest)
      if (sound.length < relayLimits.relays && (await this.#reserve(relay))) sound.push(relay)
    this.#name(sound)
  }

  #mayTry(relay: MemberId, now: number): boolean {
    return this.#init.offersRelay(relay) && now >= (this.#failed.get(relay)?.until ?? 0)
  }

  /** Measures a few candidates. One that is slow to connect may be chosen in a later round. */
  async #nearest(taken: readonly MemberId[], now: number): Promise<MemberId[]> {
    const { self, nodes, measure } = this.#init
    const all = nodes()
    for (const member of this.#failed.keys())
      if (!this.#init.offersRelay(member)) this.#failed.delete(member)
    const site = siteOf(all.find(({ id }) => id === self)?.body)
    const candidates = all
      .filter(({ id }) => id !== self && !taken.includes(id) && this.#mayTry(id, now))
      .map(({ id, body }) => ({
        id,
        isFar: Number(site === undefined || siteOf(body) !== site),
        weight: weightOf(self, id),
        steps: Number.POSITIVE_INFINITY,
      }))
      .sort((a, b) => a.isFar - b.isFar || a.weight - b.weight)
      .slice(0, relayLimits.candidates)
    const measured = candidates.map(async (each) => {
      const ms = await measure(each.id).catch((error) => {
        this.#onFailed(each.id)
        throw error
      })
      each.steps = Math.floor(ms / latencyStepMs)
    })
    // On a slow link every candidate takes long, so the time counts from the first answer.
    await Promise.any(measured).catch(() => undefined)
    await within(Promise.allSettled(measured), timing.measureRelaysMs, () =>
      this.onMembersChanged(),
    )
    return candidates
      .filter(({ steps }) => Number.isFinite(steps))
      .sort((a, b) => a.isFar - b.isFar || a.steps - b.steps || a.weight - b.weight)
      .map(({ id }) => id)
  }

  async #reserve(relay: MemberId): Promise<boolean> {
    const connection = this.#init.answering(relay)
    if (connection === undefined) return false
    try {
      await this.#init.reserve(connection)
    } catch {
      this.#onFailed(relay)
      return false
    }
    this.#failed.delete(relay)
    const renewAt = performance.now() + timing.reservationMs / 4
    this.#reservations.set(relay, { connection, renewAt })
    return true
  }

  #onFailed(member: MemberId): void {
    const count = this.#failed.get(member)?.count ?? 0
    const pauseMs = backOffMs(count, { minMs: timing.sweepMs, maxMs: timing.undialableMs })
    this.#failed.set(member, { count: count + 1, until: performance.now() + pauseMs })
    this.onMembersChanged()
  }

  /** Former relays fill the places that are left, while they offer to relay or are all that works. */
  #name(sound: readonly MemberId[]): void {
    const isOfUse = (relay: MemberId): boolean =>
      this.#init.offersRelay(relay) || (sound.length === 0 && this.#isWorking(relay))
    const former = this.#named.filter((relay) => !sound.includes(relay) && isOfUse(relay))
    const named = [...sound, ...former].slice(0, relayLimits.relays)
    for (const relay of this.#reservations.keys())
      if (!named.includes(relay)) this.#reservations.delete(relay)
    const isSame = (relay: MemberId): boolean => this.#named.includes(relay)
    if (named.length !== this.#named.length || !named.every(isSame)) this.#named = named
    this.#init.onChanged()
  }
}
