/** The modules of membership, made and tied to each other. Nothing is decided here. */
import type { BigMaps } from '../base/big-map.ts'
import type { Config } from '../base/config.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { Random } from '../base/random.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Exchange } from '../contract/message.ts'
import { Census } from './census.ts'
import { Claims } from './claims.ts'
import { Contacts } from './contacts.ts'
import { DeadMembers } from './dead-members.ts'
import { LinkSet } from './link-set.ts'
import { MemberTable } from './member-table.ts'
import type { Ack } from './message.ts'
import { Neighbourhood } from './neighbourhood.ts'
import { ProbeSchedule } from './probe-schedule.ts'
import { ProbeTimeout } from './probe-timeout.ts'
import { type ExchangeFor, ProbeWriter } from './probe-writer.ts'
import { Probes } from './probes.ts'
import { type MemberRings, ProbeRings } from './ring.ts'
import { Self } from './self.ts'
import { Suspicions } from './suspicions.ts'
import { TableExchange } from './table-exchange.ts'
import { UnconfirmedDeaths } from './unconfirmed-deaths.ts'
import { UnlistedMembers } from './unlisted-members.ts'
import { UpdateQueue, UrgentUpdates } from './update-queue.ts'
import { Watch } from './watch.ts'

export interface MembershipHooks {
  readonly exchangeFor: ExchangeFor
  onExchange(from: MemberId, exchange: Exchange, now: Millis, out: EffectSink): void
  /** `askedAt`: when the probe was sent that it answers; undefined where that is not known any more. */
  onAck(from: MemberId, ack: Ack, askedAt: Millis | undefined, now: Millis, out: EffectSink): void
}

/** The members whose nodes have a record here. */
export interface RecordedMembers {
  has(member: MemberId): boolean
  count(): number
  /** Whether the node is absent, and has neither left nor been forgotten or revoked. */
  isMissing(member: MemberId): boolean
  /** Whether the table has to keep a dead member, because the records alone would say too little about it. */
  needsClaim(member: MemberId): boolean
  /** Its label `site`. */
  siteOf(member: MemberId): string | undefined
}

export interface MembershipInit {
  readonly config: Config
  readonly self: MemberId
  readonly incarnation: number
  readonly random: Random
  readonly hooks: MembershipHooks
  readonly recorded: RecordedMembers
  /** Left out, this member has its own. */
  readonly maps?: BigMaps | undefined
  readonly rings?: (() => MemberRings) | undefined
}

export type MembershipParts = ReturnType<typeof createMembershipParts>

export function createMembershipParts(init: MembershipInit) {
  const { config, self: id, incarnation, random, hooks, recorded, maps } = init
  const self = new Self(id, incarnation)
  const table = new MemberTable(maps)
  const rings = init.rings?.() ?? new ProbeRings(config.ringsMin, config.ringsMax)
  const around = new Neighbourhood(config, id, rings)
  const census: Census = new Census(
    table,
    around,
    (member) => suspicions.isSuspect(member),
    () => suspicions.subjects(),
  )
  const links = new LinkSet()
  const contacts = new Contacts()
  const timeout = new ProbeTimeout(config)
  const suspicions = new Suspicions(init, { around, links, contacts, census, timeout, recorded })
  const updates = new UpdateQueue()
  const writer = new ProbeWriter(self, updates, hooks.exchangeFor)
  const probes = new Probes()
  const unconfirmedDeaths = new UnconfirmedDeaths()
  const watch = new Watch({
    around,
    links,
    contacts,
    probes,
    timeout,
    suspicions,
    unconfirmedDeaths,
    writer,
  })
  const tables = new TableExchange(table, links, self)
  const seeking = { config, self: id, random, census, tables, recorded }
  return {
    self,
    recorded,
    around,
    census,
    links,
    contacts,
    timeout,
    suspicions,
    updates,
    writer,
    probes,
    watch,
    tables,
    deadMembers: new DeadMembers(seeking),
    unlisted: new UnlistedMembers(seeking),
    schedule: new ProbeSchedule(config, id),
    claims: new Claims(census),
    urgent: new UrgentUpdates(),
    unconfirmedDeaths,
  }
}
