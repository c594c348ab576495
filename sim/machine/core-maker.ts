/** Makes the cores of one simulated agent, one for each of its lives. */
import type { MemberId } from '../../protocol/base/id.ts'
import { invariant } from '../../protocol/base/invariant.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import type { Core, MemberCore } from '../../protocol/core.ts'
import { epochWrite } from '../../protocol/epoch.ts'
import {
  createFullCore,
  createQuietCore,
  type SimulatedInit,
} from '../../protocol/quiet/quiet-core.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { toySeal } from '../base/seal.ts'
import { warmIncarnation } from '../quiet/initial-state.ts'
import { memoryOf, type Shared } from '../quiet/shared-rings.ts'
import { type CoreRecipe, type WarmCore, warmUp } from '../quiet/warm-up.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { FlightRecorder } from './flight-recorder.ts'

/** Whose cores they are. */
export interface Agent {
  readonly index: number
  readonly id: MemberId
  /** What it says of its machine. */
  readonly node: NodeBody
  /** How often it had started before the simulation. */
  readonly earlierStarts: number
}

export class CoreMaker {
  readonly #simulator: Simulator
  readonly #agent: Agent
  readonly #random: Random
  /** What its cores share with those of other members; undefined where each has its own maps. */
  shared: Shared | undefined

  constructor(simulator: Simulator, agent: Agent, random: Random) {
    this.#simulator = simulator
    this.#agent = agent
    this.#random = random
    this.shared = simulator.shared
  }

  /** What a core would begin with, had the agent's disk that journal. */
  initWith(journal: readonly StoreWrite[], seed = this.#random.uint32()): SimulatedInit {
    const { id, node } = this.#agent
    const { config, options } = this.#simulator
    const shared = memoryOf(this.shared)
    const { shareWeight } = options
    return { config, self: id, seed, seal: toySeal(id), journal, node, shared, shareWeight }
  }

  /** A life that begins with what the disk holds. */
  fromJournal(journal: readonly StoreWrite[], recorder: FlightRecorder | undefined): Core {
    return this.#create(this.initWith(journal), recorder)
  }

  /** A life that begins with all that the other core knows. */
  fromCore(like: MemberCore, recorder: FlightRecorder | undefined): Core {
    return this.#create({ ...this.initWith(this.#earlierLives()), like }, recorder)
  }

  /** A life that has gone on for a while without news. The same recipe gives the same core. */
  warm({ state, seed, startedMs }: CoreRecipe): WarmCore {
    const init = { ...this.initWith(this.#earlierLives(), seed), like: state.template }
    const warm = warmUp(this.#create(init, undefined), warmIncarnation, startedMs)
    const isQuiet = this.#simulator.quietRows.isQuiet(this.#agent.index)
    invariant(isQuiet, 'a member is not quiet, although its neighbours have told it nothing new')
    return warm
  }

  #create(init: SimulatedInit, recorder: FlightRecorder | undefined): Core {
    const { quietRows: rows, deaths, options } = this.#simulator
    const watched = recorder?.begin(init) ?? init
    if (options.fullCoresOnly || options.cpuCost) return createFullCore(watched)
    return createQuietCore(watched, { rows, row: this.#agent.index, deaths })
  }

  #earlierLives(): StoreWrite[] {
    const { earlierStarts } = this.#agent
    return earlierStarts === 0 ? [] : [epochWrite(earlierStarts)]
  }
}
