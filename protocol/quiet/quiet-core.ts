/**
 * The core of a simulated member, one of thousands. While the member only sends and gets probes and acks that bring
 * nothing new, a row of numbers has its state, and its steps are made there (quiet-steps.ts). Everything else is a step
 * of the full core, which first gets back what the row has. The effects and their order are the same as those of the
 * full core alone: the tests in test/sim/quiet/ compare them.
 */
import { isDue } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { Effect, EffectSink } from '../contract/effect.ts'
import type { Event } from '../contract/event.ts'
import type { Message } from '../contract/message.ts'
import type { ClusterView } from '../contract/view.ts'
import { type Core, type CoreInit, MemberCore } from '../core.ts'
import type { SharedMemory } from '../parts.ts'
import { PostponedDeaths } from './postponed-deaths.ts'
import { isExchange, isQuietExchange } from './quiet-messages.ts'
import { QuietRow, type RowPlace } from './quiet-row.ts'
import { column, none } from './quiet-rows.ts'
import { quietStateOf } from './quiet-state.ts'
import { QuietSteps } from './quiet-steps.ts'
import { ReplicaHistory } from './replica-history.ts'
import type { SharedDeaths } from './shared-deaths.ts'

export interface SimulatedInit extends CoreInit {
  readonly shared?: SharedMemory
  /** The core begins with all that this other one knows, as if its journal had told it. */
  readonly like?: MemberCore | undefined
}

export interface QuietPlace extends RowPlace {
  /** Left out, the member postpones no deaths. */
  readonly deaths?: SharedDeaths | undefined
}

/** The core of a simulated member without a row: it makes every step itself, as that of an agent. */
export function createFullCore(init: SimulatedInit): MemberCore {
  const core = new MemberCore(init, init.shared)
  if (init.like !== undefined) core.adopt(init.like)
  return core
}

export function createQuietCore(init: SimulatedInit, place: QuietPlace): Core {
  return new QuietCore(init, place)
}

class QuietCore implements Core {
  readonly #full: MemberCore
  readonly #row: QuietRow
  readonly #deaths: PostponedDeaths
  readonly #steps: QuietSteps
  /** The position of the replica's log, and the version of the availability table, when the row last took over. */
  #position = 0
  #availabilityVersion = 0
  readonly #history = new ReplicaHistory()
  /** When the full core made its last step. */
  #now: Millis = 0

  constructor(init: SimulatedInit, place: QuietPlace) {
    this.#full = createFullCore(init)
    const { parts } = this.#full
    this.#row = new QuietRow(place, parts.membership.parts)
    this.#deaths = new PostponedDeaths(init.self, parts, this.#row, place.deaths)
    this.#steps = new QuietSteps(parts, this.#row, this.#deaths)
  }

  step(event: Event, now: Millis): Effect[] {
    const effects: Effect[] = []
    this.stepInto(event, now, effects)
    return effects
  }

  stepInto(event: Event, driverNow: Millis, sink: EffectSink): void {
    if (this.#row.isQuiet && this.#steps.step(event, driverNow, sink)) return
    this.#now = this.#full.parts.timekeeper.read(driverNow)
    this.#handBack(event, this.#now)
    this.#full.stepInto(event, driverNow, sink)
    this.#takeOver(event, this.#now)
  }

  deadline(): Millis | undefined {
    if (!this.#row.isQuiet) return this.#full.deadline()
    const at = this.#row.deadline
    return at === Number.POSITIVE_INFINITY ? undefined : at
  }

  hasCompared(): boolean {
    return this.#full.hasCompared()
  }

  view(): ClusterView {
    if (!this.#deaths.isEmpty) {
      this.#row.handBack()
      this.#deaths.apply()
      this.#takeOver(tick, this.#now)
    }
    return this.#full.view()
  }

  /** Gives the full core what the row has, as far as the step needs it. */
  #handBack(event: Event, now: Millis): void {
    const mayBeDue = !this.#row.isQuiet || now >= this.#row.get(column.otherDeadline)
    if (this.#row.isQuiet) this.#row.handBack()
    if ((mayBeDue && isDue(this.#full.othersDeadline, now)) || this.#needsTimes(event)) {
      this.#tellAgreed()
      this.#row.tellHeard()
    }
    if (!this.#deaths.isEmpty) this.#deaths.apply()
  }

  /** Whether the event may make the core ask when neighbours were last heard, or last had the same records. */
  #needsTimes(event: Event): boolean {
    if (event.type === 'broadcast-received')
      return event.broadcast.updates.some(({ member }) => this.#row.neighbourOf(member) !== none)
    if (event.type !== 'message-received')
      return event.type !== 'tick' && event.type !== 'persisted'
    return !isExchange(event.message) && event.message.type !== 'join'
  }

  #tellAgreed(): void {
    const { antiEntropy } = this.#full.parts.replica
    const present = { root: this.#row.root, position: this.#position }
    this.#row.tellAgreed((member, at) =>
      antiEntropy.noteAgreed(member, at, this.#history.at(at) ?? present),
    )
    this.#history.clear()
  }

  /** After a step of the full core: the row takes over if the member is quiet now. */
  #takeOver(event: Event, now: Millis): void {
    const { epoch, membership, replica, leaving, timekeeper, placement } = this.#full.parts
    // The row does not note who has answered, on which leases depend.
    if (!epoch.isDurable || !timekeeper.isPlain || placement.strictSlots.areThere) return
    if (leaving.isLeaving || !replica.antiEntropy.isAtRest || replica.hasUnapplied) return
    if (replica.disk === 'behind' || this.#full.parts.joining.isActive) return
    const state = quietStateOf(membership)
    if (state === undefined) return
    const others = this.#full.othersDeadline ?? Number.POSITIVE_INFINITY
    const otherDeadline = Math.min(state.otherDeadline, others)
    this.#deaths.onQuiet()
    this.#noteChanges(now)
    this.#row.takeOver({ ...state, otherDeadline }, replica.root())
    if (event.type === 'message-received') this.#noteAgreed(event.from, event.message, now)
  }

  /** Notes what has changed since the row last took over. */
  #noteChanges(now: Millis): void {
    const { replica, placement } = this.#full.parts
    const { root } = this.#row
    // The next message to each neighbour has to carry the new availability, so the full core writes it.
    if (placement.availability.version !== this.#availabilityVersion) this.#row.forgetAgreed()
    this.#availabilityVersion = placement.availability.version
    if (replica.root() === root && replica.position === this.#position) return
    // If the member had two versions in this moment, the time alone does not tell on which a neighbour agreed.
    if (this.#row.get(column.agreedAt) === now || this.#history.isFull) this.#tellAgreed()
    else this.#history.add({ root, position: this.#position }, now)
    this.#position = replica.position
  }

  /** The row can take the neighbour's next message if this one has brought nothing new. */
  #noteAgreed(from: MemberId, message: Message, now: Millis): void {
    if (!isQuietExchange(message)) return
    const { membership, replica, placement, timekeeper } = this.#full.parts
    const { incarnation } = message
    // A member that this one probes has to tell its time once.
    if (membership.parts.around.subjects().includes(from) && !timekeeper.agreesWith(from)) return
    if (membership.incarnationOf(from) !== incarnation || membership.stateOf(from) !== 'alive')
      return
    if (!replica.antiEntropy.agreesWith(from) || !placement.availability.hasTold(from, now)) return
    this.#row.noteAgreed(from, incarnation, now)
  }
}

const tick: Event = { type: 'tick' }
