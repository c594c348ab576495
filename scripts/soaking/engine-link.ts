/** The way from one agent to the engine that all share. To the agent, a link that is held is an engine that hangs. */
import { connect, createServer, type Socket } from 'node:net'

export class EngineLink {
  #held: (() => void)[] | undefined

  constructor(path: string, enginePath: string) {
    const accept = (agent: Socket) => {
      const engine = connect({ path: enginePath, allowHalfOpen: true })
      this.#pass(agent, engine)
      this.#pass(engine, agent)
    }
    createServer({ allowHalfOpen: true }, accept).listen(path).unref()
  }

  hold(): void {
    this.#held ??= []
  }

  /** An engine that wakes up carries out all requests, also those that nobody waits for any more. */
  release(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const act of held) act()
  }

  #pass(from: Socket, to: Socket): void {
    const inTurn = (act: () => void) => (this.#held ? this.#held.push(act) : act())
    from.on('data', (bytes) => inTurn(() => to.write(bytes)))
    from.on('end', () => inTurn(() => to.end()))
    from.on('close', () => inTurn(() => to.destroySoon()))
    // The socket closes after an error, which is passed on.
    from.on('error', () => {})
  }
}
