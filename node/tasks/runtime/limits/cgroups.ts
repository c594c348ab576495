/**
 * Limits processes with the kernel's control groups, version 1 or 2, where the agent may write them. Where it may
 * not, tasks run without limits, and `limits` is `none`.
 *
 * Memory has a hard limit, because memory that one task takes beyond its share may kill another one. CPU is a weight,
 * and a quota only if the job asks for one: what nobody uses is free for all. A quota of 100 millicores would make a
 * task start ten times as slowly, even on an idle machine. bounds.ts has the numbers, which containers get as
 * well. The number of processes is limited against fork bombs.
 *
 * The groups are `<root>/starling-<node>/<allocation>.<task>`, in version 1 once for each controller. Those of spare
 * shells have other names (process/spare-shell.ts). The root is the slice of the tasks (slice.ts), or else that of the
 * hierarchy. So a service manager that stops the agent does not stop its tasks too.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { mkdir, readdir, rmdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { Request } from '../../../../protocol/records/job/resources.ts'
import { attempt } from '../../../base/attempt.ts'
import { Cgroup, readText, removeGroup } from '../cgroup.ts'
import { type Bounds, boundsOf, cpuPeriodUs } from './bounds.ts'
import { hasSlice, protectSum, sliceDirectory } from './slice.ts'

/** A machine has 32,768 process ids by default, so eight fork bombs fit. */
export const processesMax = 4096

export type Limits = 'cgroup1' | 'cgroup2' | 'none'

/** Version 1 has a hierarchy for each controller or two, version 2 one for all. */
interface Hierarchy {
  readonly controllers: readonly string[]
  readonly root: string
  /** Where an earlier agent may have made its groups. Their tasks stay there until they end. */
  readonly formerRoot?: string
}

export interface Mount {
  readonly path: string
  readonly version: 1 | 2
  readonly controllers: readonly string[]
}

const neededControllers = ['memory', 'cpu', 'pids']
const usedControllers = ['memory', 'cpu', 'cpuacct', 'pids', 'cpuset']

/** Finds the hierarchies in /proc/self/mounts. */
export function parseMounts(mounts: string): Mount[] {
  return mounts.split('\n').flatMap((line): Mount[] => {
    const [, path = '', type, options = ''] = line.split(' ')
    if (type === 'cgroup2') return [{ path, version: 2, controllers: [] }]
    if (type !== 'cgroup') return []
    const controllers = options.split(',').filter((option) => usedControllers.includes(option))
    return controllers.length === 0 ? [] : [{ path, version: 1, controllers }]
  })
}

/**
 * The weight in version 2, from 1 to 10,000. Recent container runtimes use a curve instead. This stays linear, and
 * so keeps the ratios between processes.
 */
export function cpuWeight(shares: number): number {
  return 1 + Math.floor(((shares - 2) * 9999) / 262_142)
}

export class Cgroups {
  readonly limits: Limits
  readonly #hierarchies: readonly Hierarchy[]
  readonly #parent: string

  /** `parent` is the name of the directory that holds all groups of this agent. */
  constructor(limits: Limits, hierarchies: readonly Hierarchy[], parent: string) {
    this.limits = limits
    this.#hierarchies = hierarchies
    this.#parent = parent
  }

  /** Whoever starts an agent without root does not expect limits, and is told only if it is to lend cores. */
  warnings(pins = false): string[] {
    const has = ({ root }: Hierarchy) => existsSync(join(root, this.#parent, 'cpuset.cpus'))
    const lacks = [
      this.limits === 'none' &&
        process.getuid?.() === 0 &&
        'processes have no limits for memory and CPU: give this machine the cgroup controllers memory, cpu and pids',
      pins &&
        !this.#hierarchies.some(has) &&
        'processes cannot be pinned to cores: run the agent as root with the cgroup controller cpuset, ' +
          'or leave out --cores',
    ]
    return lacks.filter((each) => each !== false)
  }

  /** Makes a new group without processes. What an earlier one of this name still has is killed. */
  async create(name: string): Promise<Cgroup> {
    const directories = this.#hierarchies.map(({ root }) => join(root, this.#parent, name))
    const group = new Cgroup(directories)
    await Promise.all(directories.map((directory) => this.#makeDirectory(directory, group)))
    return group
  }

  limit(group: Cgroup, bounds: Bounds): void {
    for (const [file, value] of this.#settings(group, bounds)) writeSetting(file, value)
    if (this.limits === 'cgroup2') protectSum(dirname(group.directories[0]!))
  }

  /** Restores the limits that differ, and returns their names. */
  repair(group: Cgroup, bounds: Bounds): string[] {
    const differs = ([file, value]: Setting): boolean => {
      // An idle group has no weight of its own.
      if (bounds.isIdle && /^cpu\.(weight|shares)$/.test(basename(file))) return false
      const found = readText(dirname(file), basename(file))?.trim()
      // Kernels without soft limits accept the value and ignore it.
      return !basename(file).includes('soft') && found !== undefined && found !== String(value)
    }
    const wrong = this.#settings(group, bounds).filter(differs)
    // The order of the two memory limits of version 1 depends on whether they rise or fall.
    for (const [file, value] of wrong) attempt(() => writeSetting(file, value))
    for (const [file, value] of wrong.filter(differs)) writeSetting(file, value)
    return wrong.map(([file]) => basename(file))
  }

  /** The files have their whole paths. */
  #settings({ directories }: Cgroup, bounds: Bounds): Setting[] {
    const settings = settingsOf(this.limits, bounds)
    return directories.flatMap((directory, i) =>
      (this.#hierarchies[i]?.controllers ?? [])
        .flatMap((each) => settings[each] ?? [])
        .map(([file, value]): Setting => [join(directory, file), value]),
    )
  }

  /** A lower hard limit could kill the group at once, so that stays. In version 1 the one with swap has to rise first. */
  resize(group: Cgroup, resources: Request): Bounds | undefined {
    const bounds = boundsOf({ resources })
    const at = this.#hierarchies.findIndex(({ controllers }) => controllers.includes('memory'))
    const directory = group.directories[at]
    if (directory === undefined) return undefined
    const limit = readText(directory, 'memory.max') ?? readText(directory, 'memory.limit_in_bytes')
    const hardMemoryBytes = bounds.hardMemoryBytes > Number(limit) ? bounds.hardMemoryBytes : 0
    if (hardMemoryBytes > 0)
      writeSetting(join(directory, 'memory.memsw.limit_in_bytes'), hardMemoryBytes)
    const written = { ...bounds, hardMemoryBytes }
    this.limit(group, written)
    return written
  }

  async #makeDirectory(directory: string, group: Cgroup): Promise<void> {
    await mkdir(directory).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST' && error.code !== 'ENOENT') throw error
      group.killAll()
      await removeGroup(directory)
      // systemd removes the empty groups of a slice that somebody stops.
      if (error.code === 'ENOENT' && this.limits === 'cgroup2')
        enableUnified(this.#hierarchies[0]!.root, this.#parent, neededControllers)
      await mkdir(directory, { recursive: true })
    })
  }

  /** Removes the groups of unknown tasks. An agent that died while it started a task may have left one. */
  async sweep(isKnown: (name: string) => boolean): Promise<void> {
    for (const parent of this.#parents())
      for (const entry of await readdir(parent, { withFileTypes: true }).catch(() => [])) {
        if (!entry.isDirectory() || isKnown(entry.name)) continue
        new Cgroup([join(parent, entry.name)]).killAll()
        await removeGroup(join(parent, entry.name))
      }
  }

  /** Does nothing where groups are left. */
  async removeParents(): Promise<void> {
    for (const parent of this.#parents()) await rmdir(parent).catch(() => undefined)
  }

  #parents(): string[] {
    const roots = this.#hierarchies.flatMap(({ root, formerRoot }) =>
      [root, formerRoot ?? []].flat(),
    )
    return roots.map((root) => join(root, this.#parent))
  }
}

type Setting = readonly [file: string, value: string | number]

/**
 * The hard limit of memory comes first, because it must never be above the one of memory and swap. An idle group takes
 * no weight, so that comes first as well.
 */
function settingsOf(limits: Limits, bounds: Bounds): { [controller: string]: Setting[] } {
  const { cpuShares, cpuQuotaUs: quota, softMemoryBytes: soft, hardMemoryBytes: hard } = bounds
  const when = (is: number | boolean, ...settings: Setting[]) => (is ? settings : [])
  const idle = when(bounds.isIdle, ['cpu.idle', 1])
  const pids: Setting[] = [['pids.max', processesMax]]
  if (limits === 'cgroup2')
    return {
      memory: [
        ...when(hard, ['memory.max', hard], ['memory.swap.max', 0]),
        ...when(soft, ['memory.low', soft]),
      ],
      cpu: [
        ['cpu.weight', cpuWeight(cpuShares)],
        ...when(quota, ['cpu.max', `${quota} ${cpuPeriodUs}`]),
        ...idle,
      ],
      pids,
    }
  return {
    memory: [
      ...when(hard, ['memory.limit_in_bytes', hard], ['memory.memsw.limit_in_bytes', hard]),
      ...when(soft !== hard && soft, ['memory.soft_limit_in_bytes', soft]),
    ],
    cpu: [['cpu.shares', cpuShares], ...when(quota, ['cpu.cfs_quota_us', quota]), ...idle],
    pids,
  }
}

/**
 * Takes 15 µs, since the file is only in the memory of the kernel. With a thread it would take ten times as long. Not
 * every kernel accounts for swap, has soft limits in version 1, or has idle groups, which came with Linux 5.15.
 */
function writeSetting(file: string, value: string | number): void {
  if (/swap|memsw|soft|idle/.test(basename(file)) && !existsSync(file)) return
  writeFileSync(file, String(value))
}

/** Finds out by trying which control groups the agent may use. With `pins`, they also say on which cores tasks run. */
export function detectCgroups(parent: string, pins = false): Cgroups {
  const mounts = parseMounts(readText('/proc/self', 'mounts') ?? '')
  const unified = mounts.find((mount) => mount.version === 2)
  if (unified && hasSlice() && enableUnified(sliceDirectory, parent, neededControllers)) {
    if (pins && enableUnified(unified.path, basename(sliceDirectory), ['cpuset']))
      enableUnified(sliceDirectory, parent, ['cpuset'])
    const hierarchy = {
      controllers: usedControllers,
      root: sliceDirectory,
      formerRoot: unified.path,
    }
    return new Cgroups('cgroup2', [hierarchy], parent)
  }
  if (unified && enableUnified(unified.path, parent, neededControllers)) {
    if (pins) enableUnified(unified.path, parent, ['cpuset'])
    return new Cgroups('cgroup2', [{ controllers: usedControllers, root: unified.path }], parent)
  }
  const hierarchies = mounts
    .filter(
      ({ version, controllers }) => version === 1 && (pins || !controllers.includes('cpuset')),
    )
    .filter(({ path }) => isWritable(join(path, parent)))
    .map(({ controllers, path }) => ({ controllers, root: path }))
  for (const { controllers, root } of hierarchies)
    if (controllers.includes('cpuset')) inheritCores(root, join(root, parent))
  const isEnough = hierarchies.some(({ controllers }) => controllers.includes('memory'))
  return isEnough ? new Cgroups('cgroup1', hierarchies, parent) : new Cgroups('none', [], parent)
}

/** In version 1, a new group has no cores and no memory, and takes no process. */
function inheritCores(root: string, parent: string): void {
  for (const file of ['cpuset.cpus', 'cpuset.mems'])
    writeFileSync(join(parent, file), readText(root, file) ?? '')
  writeFileSync(join(parent, 'cgroup.clone_children'), '1')
}

/** In version 2, a group has only the controllers that its parents pass on. */
function enableUnified(root: string, parent: string, needed: readonly string[]): boolean {
  const available = (readText(root, 'cgroup.controllers') ?? '').trim().split(' ')
  if (!needed.every((name) => available.includes(name))) return false
  const enable = needed.map((name) => `+${name}`).join(' ')
  try {
    writeFileSync(join(root, 'cgroup.subtree_control'), enable)
    mkdirSync(join(root, parent), { recursive: true })
    writeFileSync(join(root, parent, 'cgroup.subtree_control'), enable)
    return true
  } catch {
    return false
  }
}

function isWritable(directory: string): boolean {
  try {
    mkdirSync(directory, { recursive: true })
    return true
  } catch {
    return false
  }
}
