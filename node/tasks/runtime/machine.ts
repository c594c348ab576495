/** The resources of this machine: what it offers to tasks, and what is left of its disk. */

import { statfs } from 'node:fs/promises'
import { availableParallelism, totalmem } from 'node:os'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { millicoresPerCore, type Resources } from '../../../protocol/records/job/resources.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { freeBytes } from '../../base/archive/room.ts'
import { bytesPerMib } from './runtime.ts'

/** Memory for the kernel, the agent (about 150 MiB) and an operator's shell. */
const reservedMemoryMib = 512

/** Reserves at most a quarter of a small machine. */
export function offeredMemoryMib(totalMib: number): number {
  return totalMib - Math.min(reservedMemoryMib, Math.floor(totalMib / 4))
}

/** What the operator has set. The rest is found out. */
export interface CapacitySettings {
  /** Millicores. */
  readonly cpu?: number | undefined
  /** MiB. */
  readonly memory?: number | undefined
  readonly gpu?: number | undefined
}

/** What this node offers. If the agent itself has a memory limit, it cannot offer more than that. */
export async function machineCapacity(
  dataDir: string,
  settings: CapacitySettings = {},
): Promise<Resources> {
  const limitBytes = process.constrainedMemory()
  const totalBytes = limitBytes > 0 ? Math.min(limitBytes, totalmem()) : totalmem()
  const disk = await statfs(dataDir)
  return {
    cpu: settings.cpu ?? availableParallelism() * millicoresPerCore,
    memory: settings.memory ?? offeredMemoryMib(Math.floor(totalBytes / bytesPerMib)),
    disk: Math.floor((disk.bavail * disk.bsize) / bytesPerMib),
    gpu: settings.gpu ?? 0,
  }
}

/** The start of a task makes some twenty files and directories. */
const inodesNeeded = 100

/** What is left of the data disk. */
export class DiskUsage {
  readonly #dataDir: string
  #isFull = false
  #hasNoInodes = false

  constructor(dataDir: string) {
    this.#dataDir = dataDir
  }

  /** Returns the free space in MiB. */
  async measure(): Promise<number> {
    const disk = await statfs(this.#dataDir)
    this.#isFull = disk.bavail * disk.bsize < freeBytes
    // A file system that has no fixed number of inodes tells 0 for both.
    this.#hasNoInodes = disk.files > 0 && disk.ffree < inodesNeeded
    return Math.floor((disk.bavail * disk.bsize) / bytesPerMib)
  }

  /** The messages contain no figure that changes, because they are replicated to all nodes. */
  conditions(): Condition[] {
    if (this.#hasNoInodes) {
      const message = 'the disk of its data has hardly an inode left, so tasks cannot start'
      return [raise(nodeConditions.diskFull, message)]
    }
    if (!this.#isFull) return []
    const message = 'less than 1 GiB is free on the disk of its data, so it accepts no files'
    return [raise(nodeConditions.diskLow, message)]
  }
}
