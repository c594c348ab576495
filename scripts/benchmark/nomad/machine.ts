/** One node of the comparison: network, PID and mount namespaces with an agent in them. */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import type { Api } from './api.ts'
import { namespaceOf, unplug } from './network.ts'
import { readIfThere } from './usage.ts'

const script = fileURLToPath(new URL('./machine.sh', import.meta.url))

export interface Place {
  /** The number of the host in the network, from 1. */
  readonly host: number
  readonly name: string
  readonly directory: string
}

export class Machine {
  readonly place: Place
  readonly api: Api
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string>
  #initPid: number | undefined

  constructor(place: Place, api: Api, agent: readonly string[], env: NodeJS.ProcessEnv) {
    this.place = place
    this.api = api
    const unshare = ['unshare', '--pid', '--mount', '--fork', '--kill-child']
    this.#child = spawn(
      'nsenter',
      [`--net=${namespaceOf(place.host)}`, ...unshare, script, ...agent],
      { cwd: place.directory, env, stdio: ['pipe', 'pipe', 'ignore'] },
    )
    // A failed write shows as a missing confirmation.
    this.#child.stdin.on('error', () => undefined)
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
  }

  /** Waits until the namespaces are ready. The agent does not run yet. */
  async boot(): Promise<void> {
    this.#initPid = Number(await this.#nextLine())
  }

  /** The node's own /proc, which lists exactly its processes. */
  get proc(): string {
    return `/proc/${this.#initPid}/root/proc`
  }

  /** The log of the agent since its last start. */
  log(): string {
    return readIfThere(join(this.place.directory, 'agent.log'))
  }

  /** `kill` sends SIGKILL to the agent alone. */
  async tellAgent(command: 'start' | 'kill'): Promise<void> {
    this.#child.stdin.write(`${command}\n`)
    await this.#nextLine()
  }

  /** The link goes down first. Otherwise the other nodes would see their connections close. */
  powerOff(): void {
    unplug(this.place.host)
    this.kill()
  }

  /** Kills all processes of the node, and does not wait. */
  kill(): void {
    this.api.close()
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    if (this.#initPid === undefined) this.#child.kill('SIGKILL')
    else if (!this.isGone) process.kill(this.#initPid, 'SIGKILL')
  }

  /** The kernel removes process 1 of a PID namespace after all others. */
  get isGone(): boolean {
    return this.#initPid === undefined || !existsSync(`/proc/${this.#initPid}`)
  }

  async #nextLine(): Promise<string> {
    const line = await this.#lines.next()
    if (line.done) throw new Error(`the namespaces of ${this.place.name} have ended`)
    return line.value
  }
}
