/** Finds and removes the control groups that killed agents leave behind, in version 1 and 2. */
import { globSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readIfThere } from './usage.ts'

/** The groups at the top of a hierarchy that match the pattern, and all below them. Children come first. */
export function controlGroups(pattern: string): string[] {
  return globSync([`/sys/fs/cgroup/${pattern}`, `/sys/fs/cgroup/*/${pattern}`]).flatMap(treeOf)
}

/** Returns whether the group is gone. The kernel refuses to remove a group that has processes. */
export function removeControlGroup(group: string): boolean {
  try {
    // In version 1 a frozen process ignores SIGKILL. Nomad freezes a task while it stops it.
    const freezer = join(group, 'freezer.state')
    if (/^(FROZEN|FREEZING)/.test(readIfThere(freezer))) writeFileSync(freezer, 'THAWED')
    rmdirSync(group)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}

function treeOf(group: string): string[] {
  try {
    const children = readdirSync(group, { withFileTypes: true }).filter((each) =>
      each.isDirectory(),
    )
    return [...children.flatMap(({ name }) => treeOf(join(group, name))), group]
  } catch {
    return []
  }
}
