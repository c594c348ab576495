/** What an upgrade does to this machine. */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { attempt, readOrEmpty } from '../../base/attempt.ts'
import { version } from '../../base/version.ts'
import { spawnDetached } from '../../tasks/runtime/clean-start.ts'
import { defaultPath } from '../../tasks/runtime/command.ts'
import {
  canReplaceItself,
  checkSettings,
  homeOf,
  ownHome,
  run,
  service,
  unpack,
  versionsOnDisk,
} from './installed.ts'
import { type Note, readUpgradeNote, writeUpgradeNote } from './note.ts'
import type { Brief } from './watchdog.ts'

const program = fileURLToPath(new URL('./watchdog.ts', import.meta.url))

export type UpgradeHost = ReturnType<typeof systemHost>

export function systemHost(data: string) {
  return {
    version,
    home: ownHome,
    canReplaceItself,
    versionsOnDisk,
    install,
    startWatchdog,
    isWatchdog,
    isCurrent,
    readNote: () => readUpgradeNote(data),
    writeNote: (note: Note) => writeUpgradeNote(data, note),
    /** The script prints nothing if it has restarted the agent with the version before. */
    goBack: async (home: string) => (await service(home, ['back']).catch(() => undefined)) === '',
  }
}

/** Resolves with the directory of the version, which has shown that it runs on this machine. */
async function install(wanted: string, path: string | undefined): Promise<string> {
  const explain = (what: string) => (error: Error) => {
    throw new Error(`${wanted} ${what}: ${error.message}`)
  }
  const home = path ? await unpack(path, wanted).catch(explain('was not unpacked')) : homeOf(wanted)
  if (home === undefined)
    throw new Error(`the node lacks ${wanted} for ${process.arch}; specify a release with --from`)
  const command = [join(home, 'bin/starling'), 'version']
  const found = await run(command).catch(explain('does not run on this machine'))
  if (found !== wanted) throw new Error(`the file for ${wanted} has the version ${found}`)
  await checkSettings(ownHome)
  await checkSettings(home).catch(explain('refuses the settings'))
  return home
}

function startWatchdog(): { pid: number; kill(): void; begin(brief: Brief): void } {
  const command = [process.execPath, '--no-warnings', program]
  const env = { PATH: process.env.PATH ?? defaultPath }
  const watchdog = spawnDetached(command, { env, stdio: ['pipe', 'ignore', 'inherit'] })
  // If it does not start or ends early, the next reconcile finds that it is not there.
  for (const each of [watchdog, watchdog.stdin!]) each.on('error', () => undefined)
  return {
    pid: watchdog.pid ?? 0,
    kill: () => watchdog.kill(),
    begin: (brief) => watchdog.stdin!.end(JSON.stringify(brief)),
  }
}

/** After a restart of the machine, another program may have the pid. */
function isWatchdog(pid: number): boolean {
  return readOrEmpty(`/proc/${pid}/cmdline`).includes('/upgrade/watchdog.')
}

function isCurrent(home: string): boolean {
  return attempt(() => realpathSync('/opt/starling/current')) === home
}
