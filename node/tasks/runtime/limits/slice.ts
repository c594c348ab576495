/**
 * The systemd slice that holds all tasks of an installed agent: the scopes of containers, and one group with those of
 * the processes. The weights of tasks count only within it, so they take nothing from the agent or from other services.
 */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isInstalled } from '../../../base/version.ts'
import { readText } from '../cgroup.ts'

export const sliceName = 'starling.slice'
export const sliceDirectory = join('/sys/fs/cgroup', sliceName)
const weightMax = 10_000

/**
 * The agent's unit starts the slice. It must not be created by its first use, because systemd would then give it the
 * default dependencies, and stop its containers as soon as a shutdown begins.
 */
export function hasSlice(): boolean {
  return isInstalled && existsSync(sliceDirectory)
}

/** In version 2 the soft limits of groups count only up to that of their parent. */
export function protectSum(parent: string): void {
  update(parent, 'memory.low', sumOf(parent, 'memory.low'))
}

/** Makes the children of a group compete with its siblings as if they were siblings themselves. */
export function weighSum(parent: string): void {
  update(parent, 'cpu.weight', Math.min(weightMax, Math.max(1, sumOf(parent, 'cpu.weight'))))
}

export function groupsBelow(parent: string): string[] {
  const entries = readdirSync(parent, { withFileTypes: true })
  return entries.filter((each) => each.isDirectory()).map(({ name }) => join(parent, name))
}

function sumOf(parent: string, file: string): number {
  return groupsBelow(parent).reduce((sum, group) => sum + (Number(readText(group, file)) || 0), 0)
}

function update(group: string, file: string, value: number): void {
  const held = readText(group, file)
  if (held !== undefined && Number(held) !== value) writeFileSync(join(group, file), String(value))
}
