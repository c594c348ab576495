/** Asks the agent to resolve what its table lacks. The answer arrives as a change of the table. */
import { within } from '../../base/within.ts'

/** The usual client asks again after 5 s. */
const answerMs = 4000
const openMax = 256

export class AgentLookups {
  readonly #send: (service: string) => boolean
  readonly #open = new Map<string, { readonly answered: Promise<void>; resolve(): void }>()
  /** No query waits for an agent that hangs. */
  #isSilent = false

  /** `send` returns false if there is no agent. */
  constructor(send: (service: string) => boolean) {
    this.#send = send
  }

  ask(service: string): Promise<void> {
    if (!this.#open.has(service) && this.#open.size < openMax && this.#send(service)) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const answered = within(promise, answerMs, () => {
        this.#isSilent = true
      }).finally(() => this.#open.delete(service))
      this.#open.set(service, { answered, resolve })
    }
    return (!this.#isSilent && this.#open.get(service)?.answered) || Promise.resolve()
  }

  onAnswered(service: string): void {
    this.#isSilent = false
    this.#open.get(service)?.resolve()
  }
}
