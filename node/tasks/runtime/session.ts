/** A command beside a task that somebody talks with: a person at a terminal, or a program at the end of a pipe. */
import { EventEmitter } from 'node:events'
import type { Readable } from 'node:stream'
import type { TerminalSize } from '../../base/terminal-size.ts'
import { Cgroup } from './cgroup.ts'
import type { ProcessIdentity } from './process-identity.ts'
import { RuntimeFailure, type TaskRef, taskKey } from './runtime.ts'
import { killProcesses } from './task-processes.ts'

export interface Session extends Client {
  readonly command: readonly string[]
}

/** Whoever talks with a program. */
export interface Client {
  /** The command gets a terminal if this is there. Its stderr is then part of its stdout. */
  readonly terminal: Terminal | undefined
  readonly stdin: Readable
  /** Resolves when the client can take more. Rejects when it has gone. */
  write(stream: 'stdout' | 'stderr', bytes: Uint8Array): Promise<void>
  /** Aborts when the client has gone. Then the command is ended. */
  readonly signal: AbortSignal
}

export class Terminal extends EventEmitter<{ resize: [TerminalSize] }> {
  #size: TerminalSize = { columns: 80, rows: 24 }

  get size(): TerminalSize {
    return this.#size
  }

  /** A client that does not know its size says 0. */
  resize(size: TerminalSize): void {
    if (size.columns === 0 || size.rows === 0) return
    this.#size = size
    this.emit('resize', size)
  }
}

/** All that a session has started has this variable, and is found by it. */
export function sessionMarker(): { readonly STARLING_SESSION: string } {
  return { STARLING_SESSION: crypto.randomUUID() }
}

/** No process has this pid. */
const nobody: ProcessIdentity = { pid: -1, startTicks: 0 }

/**
 * Ends what a session has started on this machine, also what has gone to the background. With its first process,
 * those are found, too, that have cleared their environment.
 */
export async function endSession(
  markers: ReturnType<typeof sessionMarker>,
  wrapper = nobody,
): Promise<void> {
  await killProcesses({ markers, wrapper, cgroup: new Cgroup([]) })
}

export function endedMeanwhile(ref: TaskRef): RuntimeFailure {
  const message = `${taskKey(ref)} has ended, and the command with it`
  return new RuntimeFailure('not-running', message, true)
}
