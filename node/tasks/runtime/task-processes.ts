/**
 * Finds and kills all processes of a task, however they have changed their parents, groups and sessions. A control
 * group knows them all. Without one they are found by their session, or by variables that every task has in its
 * environment. A process escapes only if it leaves its session and clears its environment, which does not happen by
 * accident.
 */
import { closeSync, openSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { readOrEmpty } from '../../base/attempt.ts'
import { backoffMs } from '../../base/backoff.ts'
import { lacksDescriptors } from '../../base/errors.ts'
import { Cgroup } from './cgroup.ts'
import {
  allPids,
  isRunning,
  kill,
  type ProcessIdentity,
  type ProcessStat,
  readProcess,
} from './process-identity.ts'
import type { TaskRef } from './runtime.ts'

export interface TaskProcesses {
  /** What `markers` returned when the task was started. */
  readonly markers: Variables
  /** Leads the session of the task. */
  readonly wrapper: ProcessIdentity
  readonly cgroup: Cgroup
}

type Variables = { readonly [name: string]: string }

/**
 * The variables by which the processes of a task are found. The directory is the task's own. It tells apart the agents
 * of two clusters on one machine.
 */
export function markers({ allocation, task }: TaskRef, directory: string): Variables {
  return { STARLING_ALLOCATION: allocation, STARLING_TASK: task, STARLING_DIRECTORY: directory }
}

/** The markers in the environment of a task. One that an earlier version has started has fewer of them. */
export function markersIn(env: Variables): Variables {
  const names = Object.keys(markers({ allocation: '', task: '' }, ''))
  return Object.fromEntries(
    names.flatMap((name) => (env[name] === undefined ? [] : [[name, env[name]]])),
  )
}

const descriptorsRetryMs = 250

/**
 * Resolves with the pids of the task that run, with that of the wrapper. An agent without descriptors would find none,
 * and free the task's room while they run on. So it waits until it can look.
 */
async function findProcesses(task: TaskProcesses): Promise<number[]> {
  for (; ; await wait(descriptorsRetryMs, undefined, { ref: false }))
    try {
      closeSync(openSync('/proc/self/stat', 'r'))
      return task.cgroup.tracks ? task.cgroup.pids() : scan(task).map(({ pid }) => pid)
    } catch (error) {
      if (!lacksDescriptors(error)) throw error
    }
}

/** Reads all of /proc, which takes 10 µs a process. It is for machines without control groups. */
export function scan(task: Pick<TaskProcesses, 'markers' | 'wrapper'>): ProcessStat[] {
  const leader = readProcess(task.wrapper.pid)
  // If the pid belongs to another process by now, the session may too, and only the environment counts.
  const isReused = leader !== undefined && leader.startTicks !== task.wrapper.startTicks
  const wanted = Object.entries(task.markers).map(([name, value]) => `${name}=${value}`)
  const found: ProcessStat[] = []
  for (const pid of allPids()) {
    const stat = readProcess(pid)
    if (stat === undefined || stat.state === 'Z' || stat.state === 'X') continue
    const isInSession = !isReused && stat.session === task.wrapper.pid
    if (isInSession || hasEnvironment(pid, wanted)) found.push(stat)
  }
  return found
}

function hasEnvironment(pid: number, wanted: readonly string[]): boolean {
  // Otherwise a task without markers would have all processes of the machine.
  if (wanted.length === 0) return false
  const env = readOrEmpty(`/proc/${pid}/environ`).split('\0')
  return wanted.every((entry) => env.includes(entry))
}

/** Waits until all have ended, for `timeoutMs` at most. Resolves with the pids that are left. */
export async function awaitEnd(
  task: TaskProcesses,
  timeoutMs: number,
  signal?: NodeJS.Signals,
): Promise<number[]> {
  const deadline = performance.now() + timeoutMs
  for (let attempt = 0; ; attempt++) {
    const left = await findProcesses(task)
    if (left.length === 0 || performance.now() >= deadline) return left
    if (signal) for (const pid of left) kill(pid, signal)
    await wait(backoffMs({ firstMs: 1, maxMs: 20 }, attempt + 1))
  }
}

/** A process in the middle of a disk operation dies only when the kernel has finished that. */
const killTimeoutMs = 10_000

/** Kills until none is left, as a process may fork while it is being killed. Resolves with those that did not die. */
export async function killProcesses(task: TaskProcesses): Promise<number[]> {
  return await awaitEnd(task, killTimeoutMs, 'SIGKILL')
}

/**
 * Kills a command that still runs, with its session, because programs such as `timeout` start their own process group.
 * It does not wait, since the agent may lack the right to kill them.
 */
export function killCommand(pid: number): void {
  const leader = readProcess(pid)
  if (leader === undefined) return
  for (const target of [-pid, pid]) kill(target, 'SIGKILL')
  for (const { group } of scan({ markers: {}, wrapper: leader })) kill(-group, 'SIGKILL')
}

/** Kills the session of a command that ran beside the task. Resolves with the pids that did not die. */
export async function killSession(task: TaskProcesses, leader: ProcessIdentity): Promise<number[]> {
  const session = { markers: {}, wrapper: leader, cgroup: new Cgroup([]) }
  const members = await findProcesses(session)
  if (members.length === 0) return []
  // A session without a leader may be that of a daemon that got the same pid later.
  const isOurs =
    isRunning(leader) || (await findProcesses(task)).some((pid) => members.includes(pid))
  return isOurs ? await killProcesses(session) : []
}
