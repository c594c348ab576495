/**
 * The offers of one stream. An offer locks nothing, so other frameworks and jobs may take its room, and then it is
 * rescinded. The offers of one framework never overlap, and together they are within its quota.
 */
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { NodeView } from '../contract/view.ts'
import { add, noResources, type Resources } from '../records/job/resources.ts'
import { frameworkLimits, frameworkTimes } from './limits.ts'
import type { Framework } from './records.ts'
import { contains, isEnough, least, lessened, type Room, type Rooms, without } from './room.ts'

export interface Offer extends Room {
  readonly id: string
  readonly member: MemberId
  readonly role: string
  /** These are the ids of the framework's own executors on the member. */
  readonly executors?: readonly string[]
}

/** Says whether the framework has any use for this. */
export type Wishes = (role: string, node: NodeView, room: Room) => boolean

interface Filter {
  readonly role: string
  readonly refused: Room
  readonly until: Millis
}

export class Offers {
  wishes: Wishes = () => true
  /** Says whether the framework's token allows what is reserved for this role. */
  reaches: (role: string) => boolean = () => true
  readonly #stream: string
  readonly #open = new Map<string, Offer>()
  /** An answer may cross the news that its offer is rescinded. It is taken as long as its tasks fit. */
  readonly #rescinded = new Map<MemberId, Offer[]>()
  readonly #filters = new Map<MemberId, Filter[]>()
  #suppressed = new Set<string>()
  #made = 0
  #dueAt: Millis = 0

  constructor(stream: string) {
    this.#stream = stream
  }

  get open(): Offer[] {
    return [...this.#open.values()]
  }

  /** Returns the offer, which is used up then. It is undefined if there is no such offer. */
  take(id: string): Offer | undefined {
    const open = this.#open.get(id)
    if (this.#open.delete(id)) return open
    for (const offers of this.#rescinded.values()) {
      const at = offers.findIndex((offer) => offer.id === id)
      if (at >= 0) return offers.splice(at, 1)[0]
    }
    return undefined
  }

  /** The member is not offered to the role until then, unless it has more than what was refused. */
  refuse({ member, role }: Pick<Offer, 'member' | 'role'>, refused: Room, until: Millis): void {
    const filters = [...(this.#filters.get(member) ?? []), { role, refused, until }]
    this.#filters.set(member, filters.slice(-frameworkLimits.offersPerMember))
  }

  suppress(roles: readonly string[]): void {
    for (const role of roles) this.#suppressed.add(role)
  }

  revive(roles: readonly string[]): void {
    this.#suppressed = new Set([...this.#suppressed].filter((role) => !roles.includes(role)))
    for (const [member, filters] of this.#filters)
      this.#filters.set(
        member,
        filters.filter(({ role }) => !roles.includes(role)),
      )
  }

  isSuppressed(role: string): boolean {
    return this.#suppressed.has(role)
  }

  isDue(now: Millis): boolean {
    return now >= this.#dueAt
  }

  look(framework: Framework, rooms: Rooms, now: Millis): { rescinded: Offer[]; made: Offer[] } {
    this.#dueAt = now + frameworkTimes.allocationMs
    for (const kept of [this.#filters, this.#rescinded])
      for (const member of kept.keys()) if (!rooms.nodes.has(member)) kept.delete(member)
    const allowed = rooms.leftTo(framework.folder)
    const rescinded = this.#rescind(framework, rooms, allowed)
    const offered = this.open.map(({ resources }) => resources).reduce(add, noResources)
    return { rescinded, made: this.#make(framework, rooms, lessened(allowed, offered), now) }
  }

  #rescind({ roles }: Framework, rooms: Rooms, allowed: Resources): Offer[] {
    const left = new Map<MemberId, Room>()
    return this.open.filter((offer) => {
      const { id, member, role, resources } = offer
      const room = left.get(member) ?? rooms.of(member)
      if (room && contains(room, offer) && isEnough(allowed, resources) && roles.includes(role)) {
        left.set(member, without(room, offer))
        allowed = lessened(allowed, resources)
        return false
      }
      this.#open.delete(id)
      const earlier = this.#rescinded.get(member) ?? []
      if (roles.includes(role))
        this.#rescinded.set(member, [...earlier, offer].slice(-frameworkLimits.offersPerMember))
      return true
    })
  }

  #make(framework: Framework, rooms: Rooms, allowed: Resources, now: Millis): Offer[] {
    const roles = framework.roles.filter((role) => !this.#suppressed.has(role))
    if (roles.length === 0) return []
    if (!framework.capabilities.includes('GPU_RESOURCES')) allowed = { ...allowed, gpu: 0 }
    const open = Map.groupBy(this.open, ({ member }) => member)
    const made: Offer[] = []
    // Frameworks begin at different members, so they seldom want the same room, and a small quota gets around.
    const turn = hashText(this.#stream, this.#made)
    for (const node of rotated([...rooms.nodes.values()], turn)) {
      const [member, held] = [node.id, open.get(node.id) ?? []]
      const whole = held.length < frameworkLimits.offersPerMember && rooms.of(member)
      if (!whole) continue
      const free = held.reduce(without, whole)
      const within = { ...free, resources: least(free.resources, allowed) }
      const role = rotated(roles, turn + made.length).find((each) => {
        const room = this.#roomFor(each, within)
        if (!room.reserved && !isWorthOffering(room.resources, held.length > 0)) return false
        return !this.#isRefused(member, each, room, now) && this.wishes(each, node, room)
      })
      if (role === undefined) continue
      const room = this.#roomFor(role, within)
      const offer = { ...room, id: `${this.#stream}-O${this.#made++}`, member, role }
      this.#open.set(offer.id, offer)
      allowed = lessened(allowed, room.resources)
      if (made.push(offer) === frameworkLimits.offersPerEvent) break
    }
    return made
  }

  /** What is reserved for a role is also for those below it. */
  #roomFor(role: string, { reserved: all = [], ...room }: Room): Room {
    const reserved = all.filter(
      ({ owner }) => `${role}/`.startsWith(`${owner.role}/`) && this.reaches(owner.role),
    )
    return reserved.length === 0 ? room : { ...room, reserved }
  }

  #isRefused(member: MemberId, role: string, room: Room, now: Millis): boolean {
    const filters = this.#filters.get(member) ?? []
    return filters.some(
      (each) => each.role === role && now < each.until && contains(each.refused, room),
    )
  }
}

/** One of the two is of use to a framework that holds another offer of the member. */
function isWorthOffering({ cpu, memory }: Resources, holdsOther: boolean): boolean {
  const hasCpu = cpu >= frameworkLimits.offeredCpuMin
  const hasMemory = memory >= frameworkLimits.offeredMemoryMin
  return holdsOther ? hasCpu || hasMemory : hasCpu && hasMemory
}

function rotated<T>(list: readonly T[], turn: number): T[] {
  const at = turn % Math.max(1, list.length)
  return [...list.slice(at), ...list.slice(0, at)]
}
