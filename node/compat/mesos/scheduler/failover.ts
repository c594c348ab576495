/**
 * The removal of a framework after its failover timeout kills its tasks for good. It passes the gate for deletions,
 * because the framework may have subscribed again at an agent that this one has not heard from.
 */
import type { Command, DocumentChange } from '../../../../protocol/contract/request.ts'
import { type Framework, frameworkName, stored } from '../../../../protocol/frameworks/records.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Controller } from '../../../base/controller/controller.ts'
import type { Deletion } from '../../../features/deletions/gate.ts'
import type { Agent } from '../../shared/agent.ts'
import { commandOf } from '../../shared/commit.ts'

export class FailoverTimeouts {
  readonly controller = new Controller({
    name: 'mesos-failover',
    // The keeper asks again each second, so a removal that has to wait needs no timer.
    reconcile: async () => {
      const due = [...this.#due.values()]
      this.#due.clear()
      await this.#agent.gate.delete(due)
    },
  })
  readonly #agent: Agent
  readonly #due = new Map<string, Deletion>()

  constructor(agent: Agent) {
    this.#agent = agent
  }

  /** Queues the removals in a command of the keeper, and returns the rest, which must not wait for them. */
  divert(command: Command): Command[] {
    if (command.type !== 'write-together') return [command]
    const documents = command.documents.filter((change) => !this.#take(change))
    return documents.length + command.steps.length > 0 ? [{ ...command, documents }] : []
  }

  #take({ name, body }: DocumentChange): boolean {
    const { backend } = this.#agent
    const before = name.startsWith(frameworkName('')) && stored<Framework>(backend.view(), name)
    if (!before || before.removedAt || !body || !JSON.parse(body.text).removedAt) return false
    const stampNow = () => backend.view().record(kinds.document.key(name))?.stamp
    const ifStamp = stampNow()
    this.#due.set(name, {
      kind: 'Mesos framework',
      name: before.id,
      reason: 'its failover timeout has passed',
      // The framework has asked for this timeout, usually for the loss of its scheduler's node.
      quorum: 'all-but-one',
      isStillDue: () => stampNow() === ifStamp,
      carryOut: async () =>
        (await backend.request(commandOf([{ documents: [{ name, body, ifStamp }] }]))).ok,
    })
    this.controller.enqueue()
    return true
  }
}
