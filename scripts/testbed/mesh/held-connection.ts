/** A TCP connection that stays open, and tells when its last echo came. */
import { type ChildProcess, spawn } from 'node:child_process'
import { until } from '../../cluster/cluster.ts'

export class HeldConnection {
  readonly #child: ChildProcess
  readonly #name: string
  #echoedAt = 0
  #longestGapMs = 0

  /** The command must print what the server echoes, and exit when the connection ends. */
  constructor(name: string, [program, ...rest]: readonly string[]) {
    this.#name = name
    this.#child = spawn(program!, rest, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#child.stdout!.on('data', () => {
      const now = performance.now()
      if (this.#echoedAt > 0)
        this.#longestGapMs = Math.max(this.#longestGapMs, now - this.#echoedAt)
      this.#echoedAt = now
    })
  }

  /** Waits for several new echoes, and returns the longest gap since the last call. Throws if the connection has ended. */
  async flows(withinMs = 60_000): Promise<number> {
    const since = performance.now() + 500
    const hasEcho = (): boolean => {
      if (this.hasEnded) throw new Error(`the connection ${this.#name} has ended`)
      return this.#echoedAt > since
    }
    await until(hasEcho, `the connection ${this.#name} has an echo`, withinMs)
    const gapMs = this.#longestGapMs
    this.#longestGapMs = 0
    return Math.round(gapMs)
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null
  }

  close(): void {
    this.#child.kill('SIGKILL')
  }
}
