/**
 * The control group of one task, in each hierarchy that the agent may write. It limits the task, and it says which
 * processes belong to it, however they have changed their parents and sessions.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { rmdir, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { attempt } from '../../base/attempt.ts'
import { backoffMs } from '../../base/backoff.ts'
import { kill } from './process-identity.ts'
import { bytesPerMib, type TaskRef } from './runtime.ts'

export function groupName(ref: TaskRef): string {
  return `${ref.allocation}.${ref.task}`
}

/** Without directories it knows no processes and limits nothing. */
export class Cgroup {
  readonly directories: readonly string[]
  /** The directory of each file that was looked for. To look for a missing one takes as long as to read ten. */
  readonly #places = new Map<string, { readonly in: string } | 'nowhere'>()
  #cores: string | undefined
  #highWater = 0
  #peakBytes = 0

  constructor(directories: readonly string[]) {
    this.directories = directories
  }

  /** Whether it knows the task's processes. */
  get tracks(): boolean {
    return this.directories.length > 0
  }

  /**
   * The end of its path, which no other group of this machine has. The name alone is not enough, since an agent of
   * another cluster may have an allocation with the same id.
   */
  get mark(): string {
    const [directory = ''] = this.directories
    return `/${basename(dirname(directory))}/${basename(directory)}`
  }

  isNamed(name: string): boolean {
    return this.directories.some((directory) => basename(directory) === name)
  }

  /**
   * Does nothing where the process is in the group already, as a child of one that is. Otherwise the kernel may let the
   * first write wait for ten milliseconds. All files of the agent share four threads, so the other writes follow when
   * that is over.
   */
  async join(pid: number): Promise<void> {
    const enter = (directory: string) => writeFile(join(directory, 'cgroup.procs'), String(pid))
    const [first, ...others] = this.directories.filter((each) => !pidsIn(each).includes(pid))
    if (first !== undefined) await enter(first)
    await Promise.all(others.map(enter))
  }

  /** Lets its processes run only on these cores. Returns false if the group has no say in that, or is gone. */
  pin(cores: string): boolean {
    if (cores === this.#cores) return true
    const directory = this.directories.find((each) => readText(each, 'cpuset.cpus') !== undefined)
    if (directory === undefined) return false
    try {
      writeFileSync(join(directory, 'cpuset.cpus'), cores)
    } catch {
      return false
    }
    this.#cores = cores
    return true
  }

  pids(): number[] {
    return [...new Set(this.directories.flatMap(pidsIn))]
  }

  /** Kills the processes that it finds. Those that were forked meanwhile need another call. */
  killAll(): void {
    for (const pid of this.pids()) kill(pid, 'SIGKILL')
  }

  outOfMemoryKills(): number {
    return (
      this.#count('memory.events', 'oom_kill') ?? this.#count('memory.oom_control', 'oom_kill') ?? 0
    )
  }

  /** How often a fork has failed at the limit of processes. */
  refusedProcesses(): number {
    return this.#count('pids.events', 'max') ?? 0
  }

  /** Undefined where the group does not tell. */
  isFrozen(): boolean | undefined {
    const state = this.#find('freezer.state')
    if (state !== undefined) return state.trim() !== 'THAWED'
    const frozen = this.#count('cgroup.events', 'frozen')
    return frozen === undefined ? undefined : frozen === 1
  }

  /** What its processes have used since it was made. Undefined where the group does not count that. */
  usage(): { readonly cpuSeconds: number; readonly memory: number } | undefined {
    const cpuSeconds = this.#cpuSeconds()
    if (cpuSeconds === undefined) return undefined
    return { cpuSeconds, memory: Math.ceil(this.#memoryBytes() / bytesPerMib) }
  }

  /**
   * The most MiB that it has used, also between two readings. The kernel's high-water mark includes the page cache, so
   * the cache is subtracted when the mark has risen.
   */
  peakMemory(): number {
    const highWater = Number(
      this.#find('memory.peak') ?? this.#find('memory.max_usage_in_bytes') ?? 0,
    )
    if (highWater > this.#highWater)
      this.#peakBytes = Math.max(this.#peakBytes, highWater - this.#cacheBytes())
    this.#highWater = highWater
    return Math.ceil(this.#peakBytes / bytesPerMib)
  }

  #cpuSeconds(): number | undefined {
    const microseconds = this.#count('cpu.stat', 'usage_usec')
    if (microseconds !== undefined) return microseconds / 1e6
    const nanoseconds = this.#find('cpuacct.usage')
    return nanoseconds === undefined ? undefined : Number(nanoseconds) / 1e9
  }

  /** Does not count the part of the page cache that the kernel would give up at once. */
  #memoryBytes(): number {
    const used = this.#find('memory.current') ?? this.#find('memory.usage_in_bytes') ?? 0
    return Math.max(0, Number(used) - this.#cacheBytes())
  }

  #cacheBytes(): number {
    return (
      this.#count('memory.stat', 'total_inactive_file') ??
      this.#count('memory.stat', 'inactive_file') ??
      0
    )
  }

  async remove(): Promise<void> {
    await Promise.all(this.directories.map(removeGroup))
  }

  #find(file: string): string | undefined {
    const known = this.#places.get(file)
    if (known !== undefined) return known === 'nowhere' ? undefined : readText(known.in, file)
    for (const directory of this.directories) {
      const found = readText(directory, file)
      if (found === undefined) continue
      this.#places.set(file, { in: directory })
      return found
    }
    // Where another file was found the group is there, and this file never will be.
    if (this.#places.size > 0) this.#places.set(file, 'nowhere')
    return undefined
  }

  /** Reads one number of a file that has a name and a number on each line. */
  #count(file: string, name: string): number | undefined {
    for (const line of lines(this.#find(file))) {
      const [key, value] = line.split(' ')
      if (key === name) return Number(value)
    }
    return undefined
  }
}

/** Tries again for a moment, as a group stays busy for some milliseconds after its last process has ended. */
export async function removeGroup(directory: string): Promise<void> {
  for (let attempt = 0; attempt < 50; attempt++) {
    const code = await rmdir(directory).then(
      () => undefined,
      (error: NodeJS.ErrnoException) => error.code,
    )
    if (code !== 'EBUSY') return
    await wait(backoffMs({ firstMs: 1, maxMs: 100 }, attempt + 1))
  }
}

export function readText(directory: string, file: string): string | undefined {
  return attempt(() => readFileSync(join(directory, file), 'latin1'))
}

function pidsIn(directory: string): number[] {
  return lines(readText(directory, 'cgroup.procs')).map(Number)
}

function lines(text: string | undefined): string[] {
  return (text ?? '').split('\n').filter((line) => line !== '')
}
