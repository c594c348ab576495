/** Starts a task as a process. Everything that can fail is checked before anything runs. */
import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import { lchown, mkdir, open, rm, truncate, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { canBeIsolated } from '../../../../protocol/placement/fit/policy/wishes.ts'
import { limitsOf } from '../../../../protocol/records/job/task-limits.ts'
import type { FilesFailure } from '../../../base/archive/failure.ts'
import { shareFiles } from '../../../base/archive/share.ts'
import { openWay } from '../../../base/archive/way-in.ts'
import { succeeds } from '../../../base/attempt.ts'
import { makeDirectory } from '../../../base/directory.ts'
import { type Cgroup, groupName } from '../cgroup.ts'
import {
  defaultPath,
  requireDirectory,
  requireProgram,
  requireUser,
  type User,
} from '../command.ts'
import type { Isolation } from '../isolation/isolation.ts'
import { handOver, removeIsolatedWork } from '../isolation/own-files.ts'
import { boundsOf } from '../limits/bounds.ts'
import type { Cgroups } from '../limits/cgroups.ts'
import { overwrite } from '../overwrite.ts'
import { kill, type ProcessIdentity, readProcess } from '../process-identity.ts'
import { fenceOf } from '../resources/fence.ts'
import { RuntimeFailure, type TaskStart } from '../runtime.ts'
import { executorTokenVariable, secretVariablesOf, tokenVariable } from '../secret-variables.ts'
import {
  blankRecord,
  readRecord,
  type TaskPaths,
  type TaskRecord,
  writeRecord,
} from '../task-directory.ts'
import { markers } from '../task-processes.ts'
import { resolverText, type Surroundings } from './invocation.ts'
import { type Launch, type Launched, launch } from './launch.ts'
import { canSet, type ReadyShell, type SpareShell } from './spare-shell.ts'
import { writeTexts } from './text-files.ts'

const payloadName = 'payload'

export interface StartSettings {
  readonly dataDir: string
  readonly paths: TaskPaths
  readonly bootId: string
  readonly cgroups: Cgroups
  readonly spareShell: SpareShell
  /** Undefined if all processes of the node are plain. */
  readonly isolation: Isolation | undefined
}

interface Prepared extends Omit<Surroundings, 'wrapper'> {
  readonly command: readonly string[]
  readonly user: User | undefined
}

export interface Started {
  readonly record: TaskRecord
  readonly wrapper: ChildProcess
  /** Lets the command begin. */
  open(): void
}

/** The control group is made at the same time as the rest, as most of a start is waiting for the system. */
export async function startProcess(task: TaskStart, settings: StartSettings): Promise<Started> {
  const isRestart = existsSync(settings.paths.state)
  const shell = !settings.isolation && canUseSpare(task) ? settings.spareShell.take() : undefined
  const cgroup = limitedGroup(task, settings.cgroups, shell)
  cgroup.catch(() => undefined)
  try {
    const prepared = await prepare(task, settings)
    return await launchTask(task, { ...prepared, shell, isRestart }, cgroup, settings)
  } catch (error) {
    shell?.dismiss()
    await cgroup.then(
      (made) => made.remove(),
      () => undefined,
    )
    throw error
  }
}

/** A spare shell is a process of the agent's own user, and needs 2 MiB itself before it becomes the task. */
function canUseSpare({ spec, env }: TaskStart): boolean {
  const { memory } = limitsOf(spec)
  const hasRoom = memory === 0 || memory >= 8
  return spec.process?.user === undefined && hasRoom && canSet(Object.keys(env))
}

async function prepare(task: TaskStart, settings: StartSettings): Promise<Prepared> {
  const { paths, dataDir } = settings
  const spec = task.spec.process
  if (!spec) throw new RuntimeFailure('not-a-process', `${task.task} is not a process`, true)
  const isolation = canBeIsolated(spec.user) ? settings.isolation : undefined
  const PATH = process.env.PATH ?? defaultPath
  // Another user may have no other way to it than the working directory.
  const payload = spec.user === undefined ? join(paths.work, payloadName) : payloadName
  const file = task.payload && { STARLING_PAYLOAD: payload }
  const lent = await task.lent
  const env = {
    PATH,
    HOME: paths.work,
    ...task.env,
    ...lent?.env,
    ...file,
    ...markers(task, paths.work),
  }
  const { command } = spec
  const directory = resolve(paths.work, spec.directory ?? '.')
  const user =
    isolation?.userOf(task.job) ??
    (spec.user === undefined ? undefined : await requireUser(spec.user))
  await (isolation ? isolation.clear(paths) : removeIsolatedWork(paths))
  // Most programs are on the machine. One that is not may come with the files of the task.
  const isProgramThere = succeeds(requireProgram(command[0]!, env.PATH, directory))
  const [, mounted = []] = await Promise.all([
    prepareFiles(paths, user, task.payload),
    task.volumes,
  ])
  const volumes = mounted.map(({ source }) => source)
  const closed = user && !isolation && (await openWay(dataDir, [paths.work, ...volumes], user))
  if (closed && volumes.length > 0) throw unreachable(spec.user!, closed)
  const owner = ownerOfVolumes(user, settings)
  if (owner) for (const volume of volumes) await handOver(volume, owner)
  for (const { path, place } of (await task.files) ?? [])
    await shareFiles(path, { directory: paths.work, place }, user).catch(refuseFiles)
  const links = (await task.links) ?? []
  await writeTexts([...(task.texts ?? []), ...links], paths.work, user).catch(refuseFiles)
  if (directory !== paths.work) await requireDirectory(directory)
  if (!(await isProgramThere)) await requireProgram(command[0]!, env.PATH, directory)
  const resolver = await task.resolver
  const resolverFile = resolver && paths.resolver
  if (resolverFile) await overwrite(resolverFile, resolverText(resolver))
  const secretFiles = links.map(({ source }) => source)
  const mounts = await isolation?.prepare(user!, { paths, volumes, secretFiles, resolverFile })
  const { namespace } = (await task.network) ?? {}
  const fence = fenceOf(lent, user)
  return { command, env, directory, user, resolverFile, mounts, fence, namespace }
}

/**
 * Root can use any volume, and leaves it to the isolated tasks beside it. Where there are none it takes the volume
 * back, so that what it writes is handed over with the rest if the node isolates again.
 */
function ownerOfVolumes(user: User | undefined, { isolation }: StartSettings): User | undefined {
  if ((user?.uid ?? process.getuid!()) !== 0) return user
  return isolation ? undefined : { uid: 0, gid: 0 }
}

async function prepareFiles(
  paths: TaskPaths,
  user: User | undefined,
  payload: Buffer | undefined,
): Promise<void> {
  try {
    // Whatever the reason, a recursive `mkdir` says that a parent is missing.
    const made = await mkdir(paths.work, { recursive: true, mode: 0o700 }).catch(() =>
      makeDirectory(paths.work, 0o700),
    )
    const file = join(paths.work, payloadName)
    if (payload !== undefined) {
      // An earlier run may have left a link in its place.
      await rm(file, { force: true })
      await writeFile(file, payload, { flag: 'wx', mode: 0o600 })
    }
    const own = payload === undefined ? [paths.work] : [paths.work, file]
    if (user) await Promise.all(own.map((path) => lchown(path, user.uid, user.gid)))
    const isFirstStart = made !== undefined && made !== paths.work
    if (!isFirstStart) await forgetLastRun(paths)
  } catch (error) {
    throw failure('directory-failed', 'the task directory could not be created', error)
  }
}

/**
 * The wrapper of a recorded run has ended, so its exit file is used again. The wrapper of an interrupted start has no
 * record and may still write its exit code, so that file is replaced.
 */
async function forgetLastRun(paths: TaskPaths): Promise<void> {
  const hasEnded = (await readRecord(paths)) !== undefined
  await blankRecord(paths)
  const remove = (): Promise<void> => rm(paths.exit, { force: true })
  await (hasEnded ? truncate(paths.exit).catch(remove) : remove())
}

function unreachable(user: string, directory: string): RuntimeFailure {
  const message =
    `user ${user} may not enter ${directory}, which is on the way to its volume: start the agent with a --data ` +
    'directory in a place that all users may enter, such as /var/lib'
  return new RuntimeFailure('volume-unreachable', message, true)
}

function refuseFiles({ code, message }: FilesFailure): never {
  throw new RuntimeFailure(code, message, true)
}

async function limitedGroup(
  task: TaskStart,
  cgroups: Cgroups,
  shell: ReadyShell | undefined,
): Promise<Cgroup> {
  const cgroup = shell?.cgroup ?? (await cgroups.create(groupName(task)).catch(refuseLimits))
  try {
    cgroups.limit(cgroup, boundsOf(task.spec))
    const { cores } = (await task.lent) ?? {}
    if (cores !== undefined && !cgroup.pin(cores) && task.spec.resources.cores !== undefined)
      throw new Error(
        'dedicated cores need an agent that runs as root, and the cgroup controller cpuset',
      )
    return cgroup
  } catch (error) {
    await cgroup.remove()
    return refuseLimits(error)
  }
}

function refuseLimits(error: unknown): never {
  throw failure('limits-failed', 'the resource limits could not be set', error)
}

async function launchTask(
  task: TaskStart,
  prepared: Prepared & { readonly shell: ReadyShell | undefined; readonly isRestart: boolean },
  making: Promise<Cgroup>,
  settings: StartSettings,
): Promise<Started> {
  const { paths, bootId } = settings
  const launched = await launchWithFiles(paths, prepared)
  const { wrapper } = launched
  // To put a process into its group can take the kernel ten milliseconds. The shell comes up meanwhile.
  const joined = making.then((cgroup) => cgroup.join(wrapper.pid))
  joined.catch(() => undefined)
  let recorded: Promise<void> | undefined
  try {
    const pids = { wrapper: wrapper.pid, command: await launched.commandPid }
    // The shell that tells the pid has the task's variables, so the job could make it name any process.
    if (readProcess(pids.command)?.session !== wrapper.pid)
      throw new Error("the task's shell exited")
    const cgroup = await making
    const record = { ...recordOf(task, prepared, cgroup, pids), bootId }
    const allJoined = joined.then(() => cgroup.join(pids.command))
    recorded = writeRecord(paths, record)
    await Promise.all([recorded, allJoined, markForKill(pids.command, task)])
    await task.mayBegin
    const session = { variable: `STARLING_DIRECTORY=${paths.work}`, session: wrapper.pid }
    await task.guard?.(cgroup.tracks ? { group: cgroup.mark } : session)
    return { record, wrapper, open: launched.open }
  } catch (error) {
    launched.abandon()
    kill(-wrapper.pid, 'SIGKILL')
    await recorded?.catch(() => undefined)
    await (prepared.isRestart ? blankRecord(paths) : rm(paths.state, { force: true }))
    throw error instanceof RuntimeFailure
      ? error
      : failure('start-failed', 'could not be started', error)
  }
}

/** The score only says who is killed first, so a kernel that refuses it does not stop the task. */
async function markForKill(pid: number, { spec }: TaskStart): Promise<void> {
  const { oomScore } = boundsOf(spec)
  if (oomScore > 0) await writeFile(`/proc/${pid}/oom_score_adj`, String(oomScore)).catch(() => {})
}

function recordOf(
  task: TaskStart,
  { env, directory, user, resolverFile, mounts, fence, namespace }: Prepared,
  cgroup: Cgroup,
  pids: { readonly wrapper: number; readonly command: number },
): Omit<TaskRecord, 'bootId'> {
  return {
    format: 1,
    allocation: task.allocation,
    task: task.task,
    wrapper: identify(pids.wrapper),
    command: identify(pids.command),
    cgroups: cgroup.directories,
    ports: task.ports,
    env,
    secretVariables: [
      ...secretVariablesOf(task.spec),
      ...(task.fromBundles ?? []),
      tokenVariable,
      executorTokenVariable,
    ],
    directory,
    user: user ?? null,
    ...(task.spec.process?.user !== undefined && { userName: task.spec.process.user }),
    ...(resolverFile && { resolverFile }),
    ...(mounts && { mounts }),
    ...(fence && { fence }),
    ...(namespace && { namespace }),
    stopSignal: task.spec.stopSignal ?? 'SIGTERM',
    stopSignalTo: task.spec.stopSignalTo ?? 'main',
    memory: limitsOf(task.spec).memory,
    bounds: boundsOf(task.spec),
    startedAt: Date.now(),
  }
}

async function launchWithFiles(
  paths: TaskPaths,
  prepared: Omit<Launch, 'files'>,
): Promise<Launched> {
  const handles = await Promise.all(
    [paths.stdout, paths.stderr, paths.exit].map((path) => open(path, 'a', 0o600)),
  ).catch((error) => {
    throw failure('directory-failed', 'the log files could not be opened', error)
  })
  try {
    // A program that writes to /dev/stdout opens the file anew.
    const owner = prepared.mounts && prepared.user
    if (owner) await Promise.all(handles.slice(0, 2).map((log) => log.chown(owner.uid, owner.gid)))
    const [stdout, stderr, exit] = handles.map(({ fd }) => fd) as [number, number, number]
    const files = {
      stdout: { path: paths.stdout, fd: stdout },
      stderr: { path: paths.stderr, fd: stderr },
      exit: { path: paths.exit, fd: exit },
    }
    return await launch({ ...prepared, files })
  } finally {
    await Promise.all(handles.map((file) => file.close()))
  }
}

function identify(pid: number): ProcessIdentity {
  const found = readProcess(pid)
  if (!found) throw new Error(`process ${pid} exited immediately`)
  return { pid, startTicks: found.startTicks }
}

function failure(code: string, what: string, error: unknown): RuntimeFailure {
  return new RuntimeFailure(code, `${what}: ${(error as Error).message}`, true, error)
}
