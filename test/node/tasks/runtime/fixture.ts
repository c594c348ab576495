/** Tasks, folders and patience for the tests of the runtimes. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  NodePolicy,
  type NodePolicyInit,
} from '../../../../node/tasks/runtime/policy/node-policy.ts'
import {
  createProcessRuntime,
  type ProcessRuntime,
} from '../../../../node/tasks/runtime/process/process.ts'
import type {
  LogLine,
  LogOptions,
  Runtime,
  TaskExit,
  TaskRef,
  TaskStart,
} from '../../../../node/tasks/runtime/runtime.ts'
import type { Policy } from '../../../../protocol/records/policy.ts'
import { untilWithin } from '../../../../scripts/cluster/wait.ts'
import { taskSpec } from '../../../../scripts/testbed/task-spec.ts'

export interface StartWishes {
  allocation: string
  command: string[]
  /** Further fields of the task. */
  task?: object
  /** Further fields of its process. */
  process?: object
  env?: { [name: string]: string }
  ports?: { [name: string]: number }
}

export function processStart(wishes: StartWishes): TaskStart {
  const { allocation, command, task, process, env, ports } = wishes
  const spec = taskSpec({ process: { command, ...process }, ...task })
  return {
    allocation,
    task: spec.name,
    job: 'job',
    slot: 0,
    spec,
    ports: ports ?? {},
    env: env ?? {},
  }
}

export function main(allocation: string): TaskRef {
  return { allocation, task: 'main' }
}

/** Waits for a condition, and never longer than is sane on a busy machine. */
export const until = untilWithin(20_000, 10)

export interface Told {
  readonly ref: TaskRef
  readonly exit: TaskExit
}

/** Waits for the exit of a task that was, or will be, told. */
export async function exitOf(told: readonly Told[], ref: TaskRef): Promise<TaskExit> {
  const find = (): Told | undefined =>
    told.find((each) => each.ref.allocation === ref.allocation && each.ref.task === ref.task)
  await until(() => find() !== undefined, `the exit of ${ref.allocation}`)
  return find()!.exit
}

export interface TestProcesses {
  readonly runtime: ProcessRuntime
  readonly dataDir: string
  readonly told: Told[]
  /** A new agent on the same folder. */
  reopen(): Promise<ProcessRuntime>
  /** The same with another policy, which is opened as an agent does it. */
  reopenWith(init: NodePolicyInit): Promise<NodePolicy>
  clean(): Promise<void>
}

let beds = 0

export function testProcesses(
  options: {
    limits?: 'auto' | 'none'
    logBytesMax?: number
    logFiles?: number
    policy?: Policy
  } = {},
): TestProcesses {
  const dataDir = mkdtempSync(join(tmpdir(), 'starling-process-'))
  const nodeId = `t${process.pid}${beds++}`
  const told: Told[] = []
  const policyOf = (init: NodePolicyInit) => new NodePolicy({ ...init, own: { data: dataDir } })
  const open = (policy = policyOf({ policy: options.policy ?? {} })): ProcessRuntime =>
    createProcessRuntime({
      ...options,
      policy,
      dataDir,
      nodeId,
      onExit: (ref, exit) => told.push({ ref, exit }),
    })
  const bed = {
    runtime: open(),
    dataDir,
    told,
    async reopen() {
      await bed.runtime.close()
      bed.runtime = open()
      return bed.runtime
    },
    async reopenWith(init: NodePolicyInit) {
      await bed.runtime.close()
      const policy = policyOf(init)
      await policy.open()
      bed.runtime = open(policy)
      await bed.runtime.observe()
      return policy
    },
    async clean() {
      for (const { allocation } of await bed.runtime.observe()) await bed.runtime.remove(allocation)
      await bed.runtime.close()
      rmSync(dataDir, { recursive: true, force: true })
    },
  }
  return bed
}

/** What holds tasks to their limits on this machine. */
export async function limitsHere() {
  const probe = testProcesses()
  const { limits } = probe.runtime.describe()
  await probe.clean()
  return limits
}

export const noLimits = 'no control groups may be written here'

/** Why an agent that asks for tokens cannot isolate processes on this machine, or undefined. */
export async function whyNoIsolation(): Promise<string | undefined> {
  const probe = testProcesses()
  return (await probe.reopenWith({ api: 'closed' }).finally(probe.clean)).told.unisolated?.[0]
}

/** Runs a body with a bed that is cleaned up whatever happens. */
export function withProcesses(
  body: (bed: TestProcesses) => Promise<void>,
  options?: Parameters<typeof testProcesses>[0],
): () => Promise<void> {
  return async () => {
    const bed = testProcesses(options)
    try {
      await body(bed)
    } finally {
      await bed.clean()
    }
  }
}

export function textOf(lines: readonly LogLine[]): string {
  return lines.map((line) => `${line.text}\n`).join('')
}

export async function readAll(
  runtime: Runtime,
  ref: TaskRef,
  options: Partial<LogOptions> = {},
): Promise<string> {
  const asked: LogOptions = {
    stream: 'stdout',
    follow: false,
    tail: undefined,
    since: undefined,
    isOver: () => true,
    signal: AbortSignal.timeout(30_000),
    ...options,
  }
  let text = ''
  for await (const lines of runtime.logs(ref, asked)) text += textOf(lines)
  return text
}

/** A zombie that nobody has asked about does not run. */
export function runs(pid: number): boolean {
  try {
    return !/^State:\t[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'latin1'))
  } catch {
    return false
  }
}

/** The number that a task has written into a file of its folder. */
export async function numberIn(file: string): Promise<number> {
  const read = (): string => {
    try {
      return readFileSync(file, 'utf8')
    } catch {
      return ''
    }
  }
  await until(() => /^\d+\n$/.test(read()), `a number in ${file}`)
  return Number(read())
}

export function workOf(bed: TestProcesses, allocation: string, file: string): string {
  return join(bed.dataDir, 'allocations', allocation, 'main', 'work', file)
}

export function exitedWith(exitCode: number): TaskExit {
  return { exitCode, reason: { code: 'exited', message: `exited with ${exitCode}` } }
}

export function killedBy(signal: string, exitCode: number): TaskExit {
  return { exitCode, reason: { code: 'killed', signal, message: `killed by ${signal}` } }
}
