/** A client that writes all the time, and says which writes were confirmed. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface Account {
  readonly confirmed: number
  /** Confirmed, but not there when all was read at the end. */
  readonly lost: number
  readonly doubled: number
  /** Writes that ended with an error, if the client counts them. */
  readonly failed?: number
  /** Confirmed, but never read by the one who follows, if there is one. */
  readonly unread?: number
}

interface ClientInit {
  /** The program is beside this file. */
  readonly name: string
  /** The package of PyPI that it needs, if any. */
  readonly library: string | undefined
  /** Empty if the service has no authentication. */
  readonly password: string
  readonly apis: readonly string[]
  /** A command to run it with, for example to enter a network namespace. */
  readonly wrap?: readonly string[]
  /** Runs instead of the Python program. */
  readonly command?: readonly string[] | undefined
}

export class Client {
  readonly #child: ChildProcess
  readonly #ended: Promise<unknown>
  #lastLine = ''
  #confirmedAt = performance.now()
  #longestMs = 0
  #confirmed = 0
  /** Writes that have ended with an error so far. */
  failed = 0

  constructor(directory: string, init: ClientInit) {
    const { name, library, password, apis, wrap = [] } = init
    const modules = join(directory, 'modules')
    if (library !== undefined) install(library, modules)
    const program = join(import.meta.dirname, `${name}-client.py`)
    const [command, ...words] = [...wrap, ...(init.command ?? ['python3', program, ...apis])]
    this.#child = spawn(command!, words, {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: {
        ...process.env,
        PYTHONPATH: modules,
        PYTHONDONTWRITEBYTECODE: '1',
        PASSWORD: password,
      },
    })
    this.#ended = once(this.#child, 'close')
    createInterface(this.#child.stdout!).on('line', (line) => {
      if (line === 'failed') return void this.failed++
      this.#longestMs = Math.max(this.#longestMs, performance.now() - this.#confirmedAt)
      this.#confirmedAt = performance.now()
      this.#lastLine = line
      this.#confirmed += 1
    })
  }

  /** How many writes were confirmed. */
  get confirmed(): number {
    if (this.#child.exitCode !== null) throw new Error('the client has ended')
    return this.#confirmed
  }

  /** Returns the longest time without a confirmed write since the last call, in seconds. */
  takePause(): number {
    const pause = Math.max(this.#longestMs, performance.now() - this.#confirmedAt) / 1000
    this.#longestMs = 0
    return pause
  }

  /** Lets it end its last write, and read all. */
  async finish(): Promise<Account> {
    this.#child.stdin!.end()
    await this.#ended
    return JSON.parse(this.#lastLine) as Account
  }

  kill(): void {
    this.#child.kill('SIGKILL')
  }
}

function install(library: string, modules: string): void {
  const pip = ['-m', 'pip', 'install', '--quiet', '--target', modules, library]
  const installed = spawnSync('python3', pip, { encoding: 'utf8' })
  if (installed.status !== 0) throw new Error(installed.stderr)
}
