/**
 * What a task of the process runtime has on the disk:
 * ```
 * <dataDir>/allocations/<allocation>/<task>/
 *   work/                    its working directory and HOME, with the payload of a run
 *   stdout.log stderr.log    written by the task itself
 *   stdout-link stderr-link  second names of those while it runs, in case somebody deletes them
 *   log-times                when they were written, see process/log/
 *   state.json               what a later agent needs to adopt the task
 *   resolv.conf              its /etc/resolv.conf, if it has one of its own
 *   tmp/ passwd group        its /tmp and its files of users, if it is isolated
 *   exclusive                the session of an exclusive command while it runs (process/exclusive.ts)
 *   exit                     its exit code in a line, written by the wrapper once it has ended (process/launch.ts)
 * ```
 * state.json is neither synced nor renamed into place. It is complete before the command begins, so half a file
 * belongs to a task that never ran. After a crash of the machine no task runs anyway.
 *
 * A restart must work on a full disk, so it keeps the blocks of state.json. It fills the file with spaces, and then
 * writes the new record over them. A blank file, too, belongs to a task that never ran.
 */

import { readdir, readFile, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { integer, nullable, text } from '../../../protocol/base/schema.ts'
import { agentUser, type Wish } from '../../../protocol/placement/fit/policy/rules.ts'
import { canBeIsolated } from '../../../protocol/placement/fit/policy/wishes.ts'
import { readOrEmpty } from '../../base/attempt.ts'
import { readStoredJson } from '../../base/json/note-file.ts'
import {
  anyNumber,
  having,
  many,
  mapOf,
  maybe,
  readJson,
  unlimitedText,
} from '../../base/json/shapes.ts'
import type { User } from './command.ts'
import type { Bounds } from './limits/bounds.ts'
import { overwrite } from './overwrite.ts'
import type { ProcessIdentity } from './process-identity.ts'
import { RuntimeFailure, type TaskRef } from './runtime.ts'
import { withoutSecrets, withSecrets } from './secret-variables.ts'

export type TaskPaths = Readonly<ReturnType<typeof taskPathsIn>>

export interface TaskRecord extends TaskRef {
  readonly format: 1
  readonly bootId: string
  /** Leads the task's session and process group, and writes the exit code. */
  readonly wrapper: ProcessIdentity
  readonly command: ProcessIdentity
  readonly cgroups: readonly string[]
  readonly ports: { readonly [name: string]: number }
  /** Used for command checks. The values of secrets are not written to the file. */
  readonly env: { readonly [name: string]: string }
  readonly secretVariables?: readonly string[]
  readonly directory: string
  readonly user: User | null
  /** The user as its job names it. Left out if the job names none, and by older agents. */
  readonly userName?: string
  /** Its own /etc/resolv.conf. Left out if it has that of the machine. */
  readonly resolverFile?: string
  /** What an isolated task sees (isolation/mounts.ts). Left out for a plain one. */
  readonly mounts?: readonly string[]
  /** The devices that it is kept from, and those that it gets (resources/fence.ts). Left out if there are none. */
  readonly fence?: readonly string[]
  /** The file of its network namespace. Left out if it has the network of the machine. */
  readonly namespace?: string
  /** Both are missing in files of older agents. */
  readonly stopSignal?: NodeJS.Signals
  readonly stopSignalTo?: 'main' | 'all'
  /** The limit in MiB, or 0. */
  readonly memory: number
  /** What its control group was last told. Older agents leave it out. */
  bounds?: Bounds | undefined
  /** Unix time in milliseconds. */
  readonly startedAt: number
}

const texts = many(unlimitedText)
const safeName = /^[A-Za-z0-9][A-Za-z0-9._-]*$/
const name = text({ max: Infinity, pattern: safeName })
/** A signal to the group of a lower pid would reach the agent itself, or all processes. */
const identitySchema = having({ pid: integer(2, 2 ** 31), startTicks: anyNumber })

/** It asks for little, because a task whose record is refused gets ended. */
const recordSchema = having({
  format: integer(1, 1),
  allocation: name,
  task: name,
  bootId: unlimitedText,
  directory: unlimitedText,
  ...{ wrapper: identitySchema, command: identitySchema, cgroups: texts },
  ports: mapOf(anyNumber),
  env: mapOf(unlimitedText),
  memory: anyNumber,
  startedAt: anyNumber,
  user: nullable(having({ uid: anyNumber, gid: anyNumber })),
  ...{ secretVariables: maybe(texts), mounts: maybe(texts), fence: maybe(texts) },
  userName: maybe(unlimitedText),
  resolverFile: maybe(unlimitedText),
  namespace: maybe(unlimitedText),
  stopSignal: maybe(unlimitedText),
  bounds: maybe(
    having({
      cpuShares: anyNumber,
      cpuQuotaUs: anyNumber,
      softMemoryBytes: anyNumber,
      hardMemoryBytes: anyNumber,
    }),
  ),
})

/** What a task that runs has, in the terms of a policy. */
export function wishesIn({ userName, user, mounts }: TaskRecord): Wish[] {
  const value = userName ?? (user ? `${user.uid}:${user.gid}` : agentUser)
  if (mounts !== undefined) return [{ rule: 'process', value }]
  return (['process', 'plain-process', 'process-user'] as const).map((rule) => ({ rule, value }))
}

/** Older agents have noted only the number of the user. For `unprivileged` that is the one of `nobody`. */
export function takesAnyUser({ userName, user }: TaskRecord): boolean {
  return userName === undefined ? !user || user.uid === 65534 : canBeIsolated(userName)
}

export function allocationDirectory(dataDir: string, allocation: string): string {
  if (!safeName.test(allocation))
    throw new RuntimeFailure('name-refused', `${allocation} cannot name a directory`, true)
  return join(dataDir, 'allocations', allocation)
}

export function taskPaths(dataDir: string, ref: TaskRef): TaskPaths {
  if (!safeName.test(ref.task))
    throw new RuntimeFailure('name-refused', `${ref.task} cannot name a directory`, true)
  return taskPathsIn(join(allocationDirectory(dataDir, ref.allocation), ref.task))
}

export function taskPathsIn(root: string) {
  return {
    work: join(root, 'work'),
    stdout: join(root, 'stdout.log'),
    stderr: join(root, 'stderr.log'),
    times: join(root, 'log-times'),
    state: join(root, 'state.json'),
    exit: join(root, 'exit'),
    exclusive: join(root, 'exclusive'),
    resolver: join(root, 'resolv.conf'),
    tmp: join(root, 'tmp'),
    passwd: join(root, 'passwd'),
    group: join(root, 'group'),
  }
}

/** The record of a restart may be longer, for instance because of its pids. */
const spareBytes = 512

export async function writeRecord(paths: TaskPaths, record: TaskRecord): Promise<void> {
  const json = Buffer.from(JSON.stringify(withoutSecrets(record)))
  const size = (await sizeOf(paths.state)) || json.length + spareBytes
  const padding = Buffer.alloc(Math.max(0, size - json.length), ' ')
  await overwrite(paths.state, Buffer.concat([json, padding]), 0o600)
}

/** Afterwards the task counts as one that never ran. */
export async function blankRecord({ state }: TaskPaths): Promise<void> {
  const size = await sizeOf(state)
  // A copy-on-write file system needs free space even to overwrite.
  if (size > 0) await overwrite(state, ' '.repeat(size), 0o600).catch(() => truncate(state))
}

async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0
}

/** Resolves with undefined if the task never ran. */
export async function readRecord(paths: TaskPaths): Promise<TaskRecord | undefined> {
  const json = await readFile(paths.state, 'utf8').catch(() => '')
  // The file is empty or blank while the task starts.
  if (json.trim() === '') return undefined
  const record = readStoredJson(paths.state, json, recordSchema) as TaskRecord | undefined
  return record && withSecrets(record)
}

export function parseRecord(json: string): TaskRecord | undefined {
  return readJson(json, recordSchema) as TaskRecord | undefined
}

export async function readRecords(dataDir: string): Promise<TaskRecord[]> {
  const records: TaskRecord[] = []
  for (const allocation of await list(join(dataDir, 'allocations')))
    for (const task of await list(join(dataDir, 'allocations', allocation))) {
      const record = await readRecord(taskPaths(dataDir, { allocation, task }))
      if (record) records.push(record)
    }
  return records
}

async function list(directory: string): Promise<string[]> {
  const names = await readdir(directory).catch(() => [])
  return names.filter((name) => safeName.test(name)).sort()
}

/** Returns undefined while the task runs. A line without its end is still being written. */
export function readExit(paths: TaskPaths): { code: number; isInterrupted: boolean } | undefined {
  const [, code, note] = /^(\d{1,3})( interrupted)?\n$/.exec(readOrEmpty(paths.exit)) ?? []
  return code === undefined ? undefined : { code: Number(code), isInterrupted: note !== undefined }
}
