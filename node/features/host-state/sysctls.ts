/** Keeps kernel settings. They send no events, and are cheap to read. */
import { existsSync, writeFileSync } from 'node:fs'
import { readOrEmpty } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import type { Reconciler } from './item.ts'

export interface SysctlsItem {
  readonly kind: 'sysctls'
  /** By the path below /proc/sys. The settings of a missing link are skipped. */
  readonly values: { readonly [path: string]: string }
  /** Each kernel module, with a setting that exists while it is loaded. */
  readonly modules?: { readonly [name: string]: string }
}

export const sysctls: Reconciler<SysctlsItem> = {
  follows: (topic) => topic === 'poll' || topic === 'all' || topic === 'repaired network',

  async reconcile({ before, wanted, repaired }) {
    for (const [path, value] of Object.entries(wanted.values)) {
      const found = readOrEmpty(`/proc/sys/${path}`).trim()
      if (found === '' || found === value) continue
      writeFileSync(`/proc/sys/${path}`, value)
      if (before?.values[path] === value) repaired(`sysctl ${path.replaceAll('/', '.')}`)
    }
    for (const [name, path] of Object.entries(wanted.modules ?? {})) {
      if (existsSync(`/proc/sys/${path}`)) continue
      await run(['modprobe', name])
      if (before?.modules?.[name] !== undefined) repaired(`kernel module ${name}`)
    }
  },
}
