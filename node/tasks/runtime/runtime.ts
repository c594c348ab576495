/**
 * What runs tasks: there is one runtime for processes and one for Docker. A runtime starts and stops tasks, and finds
 * those that an earlier agent left running. It decides nothing: restarts, back-off and placement are up to the core.
 */
import type { Socket } from 'node:net'
import type { AllocationId } from '../../../protocol/base/id.ts'
import type { ObservedTask } from '../../../protocol/contract/event.ts'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { MeshAddresses } from '../../../protocol/records/mesh.ts'
import type { Reason } from '../../../protocol/records/reasons.ts'
import type { FilesReport } from '../../base/archive/task.ts'
import type { Cgroup } from './cgroup.ts'
import type { CopyFrom, CopyTo } from './files.ts'
import type { Guard } from './guard/guards.ts'
import type { Client, Session } from './session.ts'

export interface TaskRef {
  readonly allocation: AllocationId
  readonly task: string
}

/** Names a task in a map or a message. */
export function taskKey({ allocation, task }: TaskRef): string {
  return `${allocation}/${task}`
}

/** A directory of this node, and where a container finds it. */
export interface VolumeMount {
  readonly source: string
  readonly target: string
  readonly readOnly?: boolean
}

export interface TaskStart extends TaskRef {
  readonly job: string
  readonly slot: number
  readonly spec: TaskSpec
  /** A file that the task finds at `$STARLING_PAYLOAD`. */
  readonly payload?: Buffer
  /** What its node gets for it. Rejects with a RuntimeFailure if that is not possible, or the task is stopped. */
  readonly files?: Promise<readonly NodeFile[]>
  /** They are written before the task starts. */
  readonly texts?: readonly TextFile[]
  /** Files that stay outside of the task's directory. It gets links to them. */
  readonly links?: Promise<readonly FileLink[]>
  /** The digest that the version of the job has pinned for the tag of its image. */
  readonly imageDigest?: string | undefined
  /** The image of a container, as a file that the node keeps. */
  readonly image?: Promise<NodeImage>
  /** The directories of the allocation's volumes, once they are there. */
  readonly volumes?: Promise<readonly VolumeMount[]>
  /** Host ports of the whole allocation by name. */
  readonly ports: { readonly [name: string]: number }
  /** The addresses of the allocation on the mesh. Undefined if it is not on the mesh. */
  readonly mesh?: MeshAddresses | undefined
  /** Resolves when the rules for a task on the mesh are in place. It must not start before. */
  readonly network?: Promise<TaskNetwork> | undefined
  /** All environment variables, except those that the kind of runtime adds, such as PATH. */
  readonly env: { readonly [name: string]: string }
  /** Processes are not told to begin before it resolves, and never if it rejects. */
  readonly mayBegin?: Promise<void> | undefined
  /** Starts the guard of a task whose slot must not run twice. */
  readonly guard?: Guard
  /** The address of the task's own DNS resolver. Without one it asks where the machine does. */
  readonly resolver?: Promise<string | undefined>
  /** The value of the secret that `docker.credentials` names. The task itself does not get it. */
  readonly registryPassword?: string
  /** The values of the secrets that `docker.logins` names: files such as `config.json` of Docker. */
  readonly logins?: readonly string[]
  /** The names of the variables that come from bundles or from files, which may be secret. */
  readonly fromBundles?: readonly string[]
  /** The ports of all tasks in its network, if it shares one. */
  readonly groupPorts?: TaskSpec['ports'] | undefined
  /** Tasks with the same number share a GPU. */
  readonly sharedGpu?: number | undefined
  /** Undefined on a node that lends nothing. */
  readonly lent?: Promise<Lent> | undefined
}

/** Where a task has its own address. Both are left out if it has none. */
export interface TaskNetwork {
  /** For a process: the file of its network namespace. */
  readonly namespace?: string
  /** For a container. */
  readonly bridge?: EngineNetwork & { readonly address: string }
}

export interface EngineNetwork {
  readonly name: string
  readonly id: string
}

export interface WantedBridge {
  readonly block: string
  /** The name of its link. */
  readonly bridge: string
  readonly mtu: number
}

/** What a task gets of the GPUs, devices and cores of its node. */
export interface Lent {
  readonly files: readonly string[]
  /** The files of all other devices that the node lends. */
  readonly withheld: readonly string[]
  /** Whether the agent can keep a process from those. */
  readonly canFence: boolean
  /** What NVIDIA's software calls its GPUs. */
  readonly nvidiaIds: readonly string[]
  /** Where it runs, such as `0,1`. Undefined on a node that lends no cores. */
  readonly cores: string | undefined
  /** These variables win over those of the job, which could otherwise name the GPUs of others. */
  readonly env: { readonly [name: string]: string }
}

/** A file or directory that the node keeps, and that a task shares with others. */
export interface NodeFile {
  readonly path: string
  /** Where the task finds it, relative to its own directory. In a container it may be absolute. */
  readonly place: string
}

/** `path` is relative to the task's directory, or for a container absolute. */
export interface TextFile {
  readonly path: string
  readonly text: string
  readonly executable?: boolean | undefined
}

/** `source` is on this node. A container sees the directory that it is in. */
export interface FileLink {
  readonly path: string
  readonly source: string
}

export interface NodeImage {
  readonly path: string
  readonly sha256: string
}

export interface TaskStarted {
  /** The digest of a container's image, or the id of a local image. */
  readonly image?: string | undefined
  readonly pid: number | null
  readonly containerId: string | null
}

export interface TaskExit {
  /** null when it is unknown. */
  readonly exitCode: number | null
  readonly reason: Reason
  readonly result?: string
}

export interface Runtime {
  readonly kind: 'process' | 'docker'
  readonly engine?: ContainerEngine
  /** Whether it answers now. This is asked every few seconds, as an engine may come and go. */
  available(): Promise<boolean>
  /** Why it was not available when it was last asked, for a person. */
  trouble(): string | undefined
  /** It took the question then and gave no answer. So it is there, and may run tasks. */
  readonly hangs?: boolean
  /** Starts the task, or resolves with what already runs. Rejects with a RuntimeFailure. */
  start(task: TaskStart): Promise<TaskStarted>
  /** Sends the stop signal, and SIGKILL after `graceMs`. Resolves when no process of the task is left. */
  stop(ref: TaskRef, graceMs: number): Promise<TaskExit>
  /** Tells a person what it cannot enforce on this machine. */
  readonly warnings?: readonly string[]
  /** Sends a signal to the main process of the task. */
  signal(ref: TaskRef, signal: NodeJS.Signals): Promise<void>
  /** Moves each running task to its cores. One that cannot be moved now is tried again at the next call. */
  pin(coresOf: (ref: TaskRef) => string): Promise<void>
  /** Gives a running task the weight and the limits of this request. Its hard limit of memory is never lowered. */
  resize(ref: TaskRef, resources: TaskSpec['resources']): Promise<void>
  /** Restores the limits that another program has changed, and returns their names. */
  repairLimits?(ref: TaskRef): Promise<readonly string[]>
  /** Replaces files of a running task, with the rights of its user. */
  writeTexts(ref: TaskRef, texts: readonly TextFile[]): Promise<void>
  /** Finds all tasks of this node, running or ended, and from then on watches those that run. */
  observe(): Promise<ObservedTask[]>
  /** Removes what the allocation left behind. It does no harm when there is nothing. */
  remove(allocation: AllocationId): Promise<void>
  /** Removes what ended tasks left outside of the data directory, because this node leaves the cluster. */
  leave(): Promise<void>
  /** What the task has written, in the order in which it was written. */
  logs(ref: TaskRef, options: LogOptions): AsyncIterable<readonly LogLine[]>
  /** Undefined when the task does not run. */
  stats(ref: TaskRef): Promise<TaskStats | undefined>
  /** What its conditions are found from. Undefined when the task does not run. */
  examine(ref: TaskRef): Promise<TaskFacts | undefined>
  /** The variables that a running task was started with, secrets included. */
  environment(ref: TaskRef): Promise<{ readonly [name: string]: string }>
  /** Runs a command with the task's environment and limits. */
  exec(
    ref: TaskRef,
    command: readonly string[],
    timeoutMs: number,
    options?: ExecOptions,
  ): Promise<ExecResult>
  /**
   * Runs a command for somebody who talks with it. Resolves with its exit code when nothing of it runs any more.
   * Rejects if the task has ended, and the command with it.
   */
  converse(ref: TaskRef, session: Session): Promise<number>
  /** A tar archive of what is at a path. Rejects if the task ends before it is complete. */
  copyFrom(ref: TaskRef, from: CopyFrom): AsyncIterable<Uint8Array>
  /** Unpacks a tar archive beside a running task, as the user of the task. */
  copyTo(ref: TaskRef, to: CopyTo): Promise<FilesReport>
  /** Releases timers and sockets. Tasks go on. */
  close(): Promise<void>
}

export interface TaskFacts {
  /** Its first process. Undefined if that is not on this machine. */
  readonly pid: number | undefined
  readonly cgroup: Cgroup
  readonly isPaused: boolean
  /** The addresses of its node that it was started with. */
  readonly env: {
    readonly HOST?: string | undefined
    readonly STARLING_ADVERTISED?: string | undefined
  }
  /** The addresses at which the engine publishes its ports. */
  readonly publishedAt: readonly string[]
  /** Paths inside persistent mounts whose files are in anonymous volumes instead. */
  readonly hiddenPaths?: readonly string[]
}

/** The default network of containers. */
export interface EngineBridge {
  /** The name of its interface. */
  readonly name: string
  /** The engine keeps firewall rules for it. */
  readonly hasRules: boolean
}

/** What only the runtime of containers does. */
export interface ContainerEngine {
  bridge(): Promise<EngineBridge | undefined>
  /** Makes the network for a block of mesh addresses, unless it exists. */
  openBridge(wanted: WantedBridge): Promise<EngineNetwork>
  /** Removes those of all other blocks. Rejects if a container runs in one. */
  removeBridges(kept: readonly string[]): Promise<void>
  pulls(): PullProgress[]
  /** The command of the HEALTHCHECK in the image of a running task. */
  healthCommand(ref: TaskRef): Promise<string[]>
  /** Ends the network that the tasks of an allocation have shared, and so frees its ports. */
  closeNetwork(allocation: AllocationId): Promise<void>
  /** Lets a client talk with the main process of a running task. Resolves when one of the two has ended. */
  attach(ref: TaskRef, client: Client): Promise<void>
  /** Connects to any TCP port of a running task, whether it is published or not. */
  connect(ref: TaskRef, port: number): Promise<Socket>
  /** Whether nothing in a running task listens behind a published TCP port. False if the agent cannot tell. */
  lacksListener(ref: TaskRef, published: number): Promise<boolean>
  /** A time that parts the lines of a running task from those of its earlier runs. Undefined if there were none. */
  restartedAt(ref: TaskRef): Promise<number | undefined>
  /** The directories of this machine in which the engine keeps its data. */
  roots(): Promise<readonly string[]>
  /** The directories of this machine that a container fills: its writable layer, log, result and engine volumes. */
  writablePaths(container: string): Promise<readonly string[]>
  /** Named volumes stay. */
  removeContainers(allocation: AllocationId): Promise<void>
  tidy(policy: TidyPolicy): Promise<void>
  /**
   * Calls `stopAll`, unless containers outlive the engine. Those that end meanwhile count as lost, whatever their exit
   * code, and starts wait until the engine is back.
   */
  beforeShutdown(stopAll: () => Promise<void>): Promise<void>
  /** Rejects with the code `image-missing` if the engine neither has the image nor gets it. */
  lookAtImage(name: string, mayPull: boolean): Promise<ImageFacts>
  /** Asks the registry what the tag stands for. Resolves with null for a local image. Rejects with a RuntimeFailure. */
  digestOf(task: ImageAccess): Promise<string | null>
  /** Rejects if a container that runs has the volume, or one of somebody else. */
  removeVolume(name: string): Promise<void>
}

/** An image, and the logins with which it may be pulled. */
export type ImageAccess = Pick<TaskStart, 'registryPassword' | 'logins'> & {
  readonly spec: Pick<TaskSpec, 'docker'>
}

/** What an image says of itself. */
export interface ImageFacts {
  readonly id: string
  /** Those of EXPOSE, such as `5432/tcp`. */
  readonly ports: readonly string[]
  /** The paths of VOLUME. */
  readonly volumes: readonly string[]
  /** Its ENTRYPOINT and its CMD. */
  readonly command: readonly string[]
  readonly env: { readonly [name: string]: string }
  readonly hasHealthcheck: boolean
  /** The engine has pulled it from a registry, or pushed it to one. */
  readonly isFromRegistry: boolean
}

export interface PullProgress {
  readonly image: string
  /** The jobs that have asked for it. */
  readonly jobs: readonly string[]
  /** Bytes. */
  readonly received: number
  /** Left out until the engine has told the size of each layer. */
  readonly size?: number
  readonly bytesPerSecond: number
  readonly isUnpacking: boolean
}

export interface TidyPolicy {
  /** Unix time in milliseconds. */
  readonly now: number
  /** How long an image stays after its last container has gone. */
  readonly keepMs: number
  /** With less room than this the disk is short. */
  readonly freeBytes: number
  /** The containers of all jobs. Their images go only when the disk is short. */
  readonly named: readonly DockerSpec[]
  hasEnded(allocation: AllocationId): boolean
  /** Tells the operator what was removed. */
  tell(text: string): void
}

export interface ExecResult {
  /** null when the command was killed, for instance because it took too long. */
  readonly exitCode: number | null
  readonly output: string
}

export interface ExecOptions {
  /** Kills the command. */
  readonly signal?: AbortSignal | undefined
  /** For a command that must not overlap with an interrupted run of itself. See exec-tag.ts. */
  readonly tag?: string
  /**
   * The words that all runs of an exclusive command begin with. A run that has outlived its agent is first killed
   * with its session. Work that it has started with setsid continues. A task has one such command at most.
   */
  readonly exclusive?: readonly string[]
}

export interface LogOptions {
  readonly stream: 'stdout' | 'stderr' | 'both'
  /** Goes on until the task has ended and `isOver` says that it will not be started again. */
  readonly follow: boolean
  readonly isOver: () => boolean
  /** How many of the last lines to begin with. Undefined means all that are kept. */
  readonly tail: number | undefined
  /** Unix time in milliseconds: only what was written since then. */
  readonly since: number | undefined
  /** Chooses one of the two containers that a task with `fresh` has. */
  readonly container?: 'present' | 'previous'
  readonly signal: AbortSignal
}

export interface LogLine {
  /** Unix time in milliseconds at which its end was written. */
  readonly time: number
  /** A notice is not from the task. It says what is missing here. */
  readonly stream: 'stdout' | 'stderr' | 'notice'
  /**
   * Orders the lines of a stream, as text, and stays the same, also after a restart of the agent. It is empty for a
   * notice.
   */
  readonly position: string
  /** Without the newline. */
  readonly text: string
}

export const bytesPerMib = 1024 * 1024

export interface TaskStats {
  /** CPU time since the task was last started. It never goes back. */
  readonly cpuSeconds: number
  /** Millicores over the last seconds. */
  readonly cpu: number
  /** MiB. */
  readonly memory: number
  /** The most MiB since its start, or 0 where the kernel does not tell. */
  readonly peakMemory?: number
}

/** Called once for each task that ends, by itself or by a stop. */
export type ExitListener = (ref: TaskRef, exit: TaskExit) => void

export class RuntimeFailure extends Error {
  override name = 'RuntimeFailure'
  readonly code: string
  /** True when it is certain that nothing was done. */
  readonly definite: boolean

  constructor(code: string, message: string, definite: boolean, cause?: unknown) {
    super(message, { cause })
    this.code = code
    this.definite = definite
  }

  /** The same failure of a request that may have been carried out all the same. */
  asIndefinite(): RuntimeFailure {
    return new RuntimeFailure(this.code, this.message, false, this)
  }
}
