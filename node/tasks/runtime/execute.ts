/** Runs a short command beside a task, with the task's environment, working directory, user and resource limits. */
import { setTimeout as sleep } from 'node:timers/promises'
import { attempt, succeeds } from '../../base/attempt.ts'
import { sleepWhile } from '../../base/controller/sleep.ts'
import { systemTimers } from '../../base/controller/timers.ts'
import { spawn } from '../../base/spawn.ts'
import type { Cgroup } from './cgroup.ts'
import { behindGate } from './clean-start.ts'
import type { User } from './command.ts'
import { kill } from './process-identity.ts'
import { type ExecResult, RuntimeFailure } from './runtime.ts'
import { killCommand } from './task-processes.ts'

/** A check shows the last line of the output, and a person reads a page. */
export const outputBytesMax = 65_536
/** How long the pipes are read after the command has ended, as its children may hold them open. */
const drainMs = 100

export interface Invocation {
  readonly command: readonly string[]
  readonly env: { readonly [name: string]: string }
  readonly directory: string
  readonly user: User | undefined
}

export interface Execution extends Invocation {
  readonly cgroup: Cgroup
  readonly timeoutMs: number
  /** The command ends with its task, also if it has not joined the group by then. */
  readonly taskEnd?: AbortSignal
  readonly signal?: AbortSignal | undefined
  /** Gets the pid of the command before it begins. It leads its own session. */
  readonly onSpawn?: (pid: number) => void
  /** How long its children have to end, or to leave its process group, after it has ended. @default 0 */
  readonly lingerMs?: number
}

export function execute(execution: Execution): Promise<ExecResult> {
  const { command, env, directory, user, cgroup, timeoutMs, taskEnd, signal } = execution
  const [program, ...rest] = behindGate(command)
  const child = spawn(program, rest, {
    detached: true,
    cwd: directory,
    env: { ...env },
    stdio: ['pipe', 'pipe', 'pipe'],
    ...(user && { uid: user.uid, gid: user.gid }),
  })
  if (child.pid !== undefined) execution.onSpawn?.(child.pid)
  const output = new BoundedOutput(outputBytesMax)
  child.stdout!.on('data', (bytes: Buffer) => output.push(bytes))
  child.stderr!.on('data', (bytes: Buffer) => output.push(bytes))
  child.stdin!.on('error', () => undefined)
  // A child that it forked before this would have no limits, and would outlive the task.
  // This fails only if the command or its task has just ended.
  const joined = child.pid === undefined ? undefined : succeeds(cgroup.join(child.pid))
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined
    const release = (): void => {
      clearTimeout(timer)
      child.stdin!.destroy()
      taskEnd?.removeEventListener('abort', endWithTask)
      signal?.removeEventListener('abort', cancel)
    }
    const finish = (exitCode: number | null, note = ''): void => {
      release()
      if (child.pid !== undefined) kill(-child.pid, 'SIGKILL')
      child.stdout!.destroy()
      child.stderr!.destroy()
      resolve({ exitCode, output: output.text() + note })
    }
    const giveUp = (note: string): void => {
      // A scan of /proc fails if the agent has no descriptors left.
      if (child.exitCode === null && child.signalCode === null)
        attempt(() => killCommand(child.pid!))
      finish(null, note)
    }
    void joined?.then(() => {
      if (child.stdin!.destroyed) return
      timer = setTimeout(() => giveUp(`timed out after ${timeoutMs} ms`), timeoutMs)
      child.stdin!.end('\n')
    })
    const endWithTask = () => finish(null, 'the task has ended')
    const cancel = (): void => giveUp('cancelled')
    taskEnd?.addEventListener('abort', endWithTask)
    signal?.addEventListener('abort', cancel)
    if (taskEnd?.aborted) endWithTask()
    else if (signal?.aborted) cancel()
    child.once('error', (error) => {
      release()
      reject(new RuntimeFailure('exec-failed', `could not be run: ${error.message}`, true, error))
    })
    child.once('exit', async (code) => {
      // Its last output may still be in the pipes.
      const closed = new Promise((done) => child.once('close', done))
      await Promise.race([closed, sleep(drainMs, undefined, { ref: false })])
      await sleepWhile(systemTimers, execution.lingerMs ?? 0, () => kill(-child.pid!, 0))
      finish(code)
    })
  })
}

/** Collects output up to a limit. The rest is dropped, so that the command is not held up by a full pipe. */
export class BoundedOutput {
  readonly #bytesMax: number
  readonly #parts: Uint8Array[] = []
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  push(bytes: Uint8Array): void {
    const taken = bytes.subarray(0, this.#bytesMax - this.#bytes)
    if (taken.length > 0) this.#parts.push(taken)
    this.#bytes += taken.length
  }

  text(): string {
    return Buffer.concat(this.#parts).toString('utf8')
  }
}
