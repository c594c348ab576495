/**
 * A shell that was started before it is known what it will run. To start a program, the system copies the page tables
 * of the agent, which stands still meanwhile: 8 ms if it has 100 MiB. Then bash has to come up and to close the agent's
 * files, and the kernel takes ten milliseconds to put the first process into a control group. The spare shell has all
 * of that behind it when a task comes, and only has to become its wrapper.
 *
 * It waits at the socket by which the wrapper later gets its permission to begin (launch.ts). If the agent ends, the
 * socket closes, and the shell ends, too.
 */
import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { Cgroup } from '../cgroup.ts'
import { spawnDetached } from '../clean-start.ts'
import type { Cgroups } from '../limits/cgroups.ts'

const bash = '/bin/bash'

/**
 * Reads words, each after the number of its bytes and a zero byte. So no word is ever part of a script, and bash does
 * not have to look for an end, which takes it 1 ms for each KiB. The variables of the task are set at the very end, so
 * that they change nothing here. They are never arguments, since all users of the machine see those of any process.
 * `env` takes away what bash itself has set, and gives the task its PATH only after it was found.
 */
const script = `word() {
  IFS= read -r -d '' length <&3 || exit 125
  word=
  [ "$length" = 0 ] || IFS= read -r -N "$length" word <&3 || exit 125
}
word; cd -- "$word" || exit 125
word; exec >>"$word"
word; exec 2>>"$word"
word; exec 4>>"$word"
word; count=$word
starling_variables=()
while [ "\${#starling_variables[@]}" -lt "$count" ]; do word; starling_variables+=("$word"); done
word; count=$word
while [ "$#" -lt "$count" ]; do word; set -- "$@" "$word"; done
[ "\${#starling_variables[@]}" = 0 ] || export -- "\${starling_variables[@]}"
exec env -u _ -u SHLVL -u OLDPWD "$@"`

/** Bash would change these, keep them to itself, or do something else because of them. */
const meansSomething =
  /^(BASH.*|DIRSTACK|E?UID|EPOCH.*|FUNCNAME|GROUPS|HISTCMD|IFS|LANG|LC_.*|LINENO|OLDPWD|OPTIND|PIPESTATUS|POSIXLY_CORRECT|PPID|S?RANDOM|SECONDS|SHELLOPTS|SHLVL|_)$/

/** Whether the spare shell can give a task these variables. PATH is no secret, and is set in another way. */
export function canSet(variables: readonly string[]): boolean {
  return variables.every((name) => /^[A-Za-z_]\w*$/.test(name) && !meansSomething.test(name))
}

type Shell = ChildProcess & { readonly pid: number }

/** What the shell is to become. The files are there already. */
export interface Role {
  readonly command: readonly string[]
  readonly env: { readonly [name: string]: string }
  readonly directory: string
  readonly stdout: string
  readonly stderr: string
  readonly exit: string
}

export interface ReadyShell {
  readonly process: Shell
  /** The shell is in it, and nothing is limited yet. */
  readonly cgroup: Cgroup
  become(role: Role): void
  /** It will not be needed after all. */
  dismiss(): void
}

/** While tasks start one after the other, the agent has better things to do than to prepare the next one. */
const calmMs = 50
/** It takes a megabyte, so it is there only while tasks come again and again. */
const idleMs = 60_000

export class SpareShell {
  readonly #cgroups: Pick<Cgroups, 'create'>
  /** No other agent has groups of this name. A task keeps its group if another agent adopts it. */
  readonly #groupPrefix = `spare-${randomBytes(6).toString('hex')}.`
  #made = 0
  #shell: { readonly process: Shell; readonly cgroup: Cgroup } | undefined
  #making: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(cgroups: Pick<Cgroups, 'create'>) {
    this.#cgroups = cgroups
  }

  hasMade(groupName: string): boolean {
    return groupName.startsWith(this.#groupPrefix)
  }

  /** Returns a shell for a task of the agent's own user, or undefined while none is ready. */
  take(): ReadyShell | undefined {
    const shell = this.#shell
    this.#shell = undefined
    clearTimeout(this.#timer)
    if (!this.#isClosed && existsSync(bash))
      this.#timer = setTimeout(() => this.#renew(), calmMs).unref()
    if (shell === undefined) return undefined
    const gate = gateOf(shell.process)
    shell.process.ref()
    gate.ref()
    return {
      ...shell,
      become: (role) => gate.write(wordsOf(role).join('')),
      dismiss: () => gate.destroy(),
    }
  }

  #renew(): void {
    this.#timer = setTimeout(() => void this.#end(), idleMs).unref()
    this.#making ??= this.#make().finally(() => {
      this.#making = undefined
    })
  }

  async #make(): Promise<void> {
    const process = this.#shell === undefined ? startShell() : undefined
    if (process === undefined) return
    let cgroup: Cgroup | undefined
    try {
      cgroup = await this.#cgroups.create(this.#groupPrefix + ++this.#made)
      await cgroup.join(process.pid)
      if (process.exitCode !== null || process.signalCode !== null) throw new Error('it has ended')
      this.#shell = { process, cgroup }
      process.once('exit', () => {
        if (this.#shell?.process === process) void this.#end()
      })
    } catch {
      // Somebody has killed it, or there is no room for another group. Tasks start without it.
      gateOf(process).destroy()
      await cgroup?.remove()
    }
  }

  async #end(): Promise<void> {
    const shell = this.#shell
    this.#shell = undefined
    if (shell === undefined) return
    gateOf(shell.process).destroy()
    await shell.cgroup.remove()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    await this.#making
    await this.#end()
  }
}

/** Returns undefined if the machine has no room for another process. */
function startShell(): Shell | undefined {
  const command = [bash, '--norc', '-c', script, 'starling']
  const shell = spawnDetached(command, { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'ignore'] })
  shell.once('error', () => undefined)
  if (shell.pid === undefined) return undefined
  shell.unref()
  gateOf(shell).on('error', () => undefined)
  gateOf(shell).unref()
  return shell as Shell
}

function wordsOf({ command, env, directory, stdout, stderr, exit }: Role): string[] {
  const { PATH, ...others } = env
  const variables = Object.entries(others).map(([name, value]) => `${name}=${value}`)
  const words = [PATH === undefined ? '-uPATH' : `PATH=${PATH}`, ...command]
  const lists = [variables, words].flatMap((list) => [String(list.length), ...list])
  return [directory, stdout, stderr, exit, ...lists].map(
    (word) => `${Buffer.byteLength(word)}\0${word}`,
  )
}

function gateOf(shell: ChildProcess): Socket {
  return shell.stdio[3] as Socket
}
