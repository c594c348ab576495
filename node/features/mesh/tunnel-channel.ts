/** The agent's connection to its tunnel, which runs in the service discovery process, or else in the agent. */
import type { Names } from '../discovery/names.ts'
import type { FromTunnel, ToTunnel } from './tunnel/plan.ts'
import type { TunnelHost } from './tunnel/tunnel-host.ts'

/** The process is back within this time after a crash or an upgrade. */
const patienceMs = 5000

export class TunnelChannel {
  readonly #names: Names
  readonly #onMessage: (message: FromTunnel) => void
  #local: TunnelHost | undefined
  /** What the last messages went to. */
  #receiver: object | undefined
  #processSeenAt = performance.now()

  constructor(names: Names, onMessage: (message: FromTunnel) => void) {
    this.#names = names
    this.#onMessage = onMessage
    names.onTunnel = onMessage
  }

  /** `new` means that the receiver has had no message yet. With `none`, messages are lost. */
  async connect(): Promise<'same' | 'new' | 'none'> {
    const before = this.#receiver
    const connection = this.#names.tunnelConnection
    const isAwaited = this.#names.isExpected && performance.now() - this.#processSeenAt < patienceMs
    if (connection !== undefined) {
      this.#processSeenAt = performance.now()
      this.#local?.close()
      this.#local = undefined
    } else if (this.#local === undefined && !isAwaited)
      this.#local = new (await import('./tunnel/tunnel-host.ts')).TunnelHost()
    this.#receiver = connection ?? this.#local
    if (this.#receiver === undefined) return 'none'
    return this.#receiver === before ? 'same' : 'new'
  }

  send(message: ToTunnel): void {
    if (this.#local !== undefined) this.#local.take(message, this.#onMessage)
    else if (this.#receiver === this.#names.tunnelConnection) this.#names.tellTunnel(message)
  }

  /** The interface and the rules stay. */
  async close(suffix: string): Promise<void> {
    await this.#local?.release(suffix)
    this.#local?.close()
  }
}
