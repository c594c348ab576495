/** A container's `resultFile` is a file of the node, so any user can write it and it outlasts the container. */

import { chmod, mkdir, open, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import type { TaskRef, TaskStart, VolumeMount } from '../runtime.ts'

export function resultsIn(dataDir: string): string {
  return join(dataDir, 'results')
}

function directoryOf(dataDir: string, allocation: AllocationId): string {
  return join(resultsIn(dataDir), encodeURIComponent(allocation))
}

function pathOf(dataDir: string, { allocation, task }: TaskRef): string {
  return join(directoryOf(dataDir, allocation), task)
}

/** Empties the file. The engine cannot create a mount point in a read-only volume, and must not in a host path. */
export async function resultMountsOf(
  dataDir: string,
  task: TaskStart,
  volumes: readonly VolumeMount[],
): Promise<VolumeMount[]> {
  const { resultFile: target, mounts } = task.spec.docker!
  if (target === undefined) return []
  const closed = [...mounts, ...volumes.filter((each) => each.readOnly || each.target === target)]
  if (closed.some((each) => `${target}/`.startsWith(join(each.target, '/')))) return []
  const source = pathOf(dataDir, task)
  await mkdir(dirname(source), { recursive: true, mode: 0o700 })
  await rm(source, { force: true })
  await writeFile(source, '')
  await chmod(source, 0o666)
  return [{ source, target, readOnly: false }]
}

/** The end of a container must be reported even if this file cannot be read. */
export async function readResult(dataDir: string, ref: TaskRef): Promise<{ result?: string }> {
  const file = await open(pathOf(dataDir, ref)).catch(() => undefined)
  if (file === undefined) return {}
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(limits.taskResultBytes))
    return bytesRead === 0 ? {} : { result: buffer.toString('utf8', 0, bytesRead) }
  } catch {
    return {}
  } finally {
    await file.close()
  }
}

export function removeResults(dataDir: string, allocation: AllocationId): Promise<void> {
  return rm(directoryOf(dataDir, allocation), { recursive: true, force: true })
}
