/** Where requests get the state of the cluster, and have their changes written. */

import type { Command, Problem } from '../../../../protocol/contract/request.ts'
import { byService } from '../../../../protocol/views/service.ts'
import type { Backend } from '../../../api/backend.ts'
import { giveVolume } from '../../../api/volumes.ts'
import { buildIndexes } from '../../../api/whole-cluster.ts'
import { KeyedQueue } from '../../../base/keyed-queue.ts'
import { type Changes, commandOf, foresee, writeInOrder } from '../../shared/commit.ts'
import { Reading } from '../../shared/reading.ts'
import { documentsOf } from './documents.ts'
import { withIntent } from './intents.ts'
import { phasesOf } from './parts.ts'
import { RecentWrites } from './recent-writes.ts'
import { byOwnService, byPodTerm } from './relations.ts'
import { type Served, State } from './state.ts'
import { byStem } from './stems.ts'
import type { Plan } from './submit.ts'
import { VersionRecorder } from './version-recorder.ts'

export class Store {
  readonly writes = new RecentWrites()
  readonly versions = new VersionRecorder(() => this.state())
  readonly #backend: Backend
  readonly #served: Served
  /** The namespaces that have a change under way. */
  readonly #queues = new KeyedQueue()
  #indexed: Promise<void> | undefined

  constructor(backend: Backend, served: Served) {
    this.#served = served
    this.#backend = backend
  }

  state(): State {
    return new State(this.#backend, documentsOf(this.#backend), this.#served)
  }

  reading(): Reading<State> {
    return new Reading(() => this.state())
  }

  /** Does in slices what the next state would have to do at once. That is much after a start or a burst of writes. */
  async catchUp(): Promise<void> {
    const view = this.#backend.view()
    this.#indexed ??= buildIndexes(view, byStem, byOwnService, byPodTerm, byService)
    await this.#indexed
    await documentsOf(this.#backend).catchUp(view)
  }

  /**
   * Makes the changes of one namespace at this agent one after the other, so that each is decided by what the last one
   * has left. No more can wait than the API has connections.
   */
  inTurn<T>(namespace: string | undefined, change: () => Promise<T>): Promise<T> {
    return this.#queues.add(namespace ?? '', change)
  }

  /**
   * Every write of an object ends here. There must be no `await` between planning and this call. Resolves with the
   * first refusal of the core, or with undefined if there is none.
   */
  commit(plan: Plan, isDryRun = false, quorum?: Command['quorum']): Promise<Problem | undefined> {
    const write = () => this.#commit(plan, isDryRun, quorum)
    return isDryRun ? write() : withIntent(this.#backend, plan, write)
  }

  async #commit(
    plan: Plan,
    isDryRun: boolean,
    quorum: Command['quorum'],
  ): Promise<Problem | undefined> {
    const { after = [], gifts = [], isRewording } = plan
    const phases = phasesOf(plan)
    const batch = commandOf([phases.main], isRewording)
    const foreseen =
      isDryRun || gifts.length + phases.before.length > 0
        ? foresee(this.#backend.view(), [batch, ...phases.before.slice(-1)])
        : undefined
    if (isDryRun || foreseen !== undefined) return foreseen
    for (const { volume, job } of gifts) {
      const reply = await giveVolume(this.#backend, volume, job)
      if (!reply.ok) return reply.problem
    }
    const own = isEmpty(phases.main) ? [] : [quorum === undefined ? batch : { ...batch, quorum }]
    const problem = await this.#write([...phases.before, ...own])
    // The sweep deletes the parts that remain after any other problem.
    if (problem?.code === 'version-mismatch') await this.#write(phases.undo)
    if (problem !== undefined) return problem
    await this.#write(phases.after)
    return this.#write(after)
  }

  async #write(commands: readonly Command[]): Promise<Problem | undefined> {
    return (await writeInOrder(this.#backend, commands))?.problem
  }
}

function isEmpty({ documents = [], steps = [] }: Changes): boolean {
  return documents.length + steps.length === 0
}
