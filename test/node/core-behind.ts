/** Runs a real core of one member in virtual time, for parts of the agent that read the view and send commands. */
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

export class CoreBehind {
  readonly #agents = new Agents()

  constructor() {
    this.#agents.start('a')
    this.#agents.advance(1000)
  }

  view(): ClusterView {
    return this.#agents.core('a').view()
  }

  async request(command: Command): Promise<Reply> {
    this.#agents.ask('a', command)
    this.#agents.advance(100)
    return this.#agents.replies.pop()!.reply
  }
}
