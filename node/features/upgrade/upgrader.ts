/**
 * Does this node's part in an upgrade. When it is its turn, it gets the new version and leaves the rest to a watchdog
 * (watchdog.ts). Then it tells the cluster what the watchdog has noted, whichever version it is by then.
 */

import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Installation, UpgradeBody } from '../../../protocol/records/upgrade.ts'
import { openUpgradeIn, progressOf } from '../../../protocol/upgrade/progress.ts'
import { Chore } from '../../base/chore.ts'
import type { Logger } from '../../base/logger.ts'
import { spawn } from '../../base/spawn.ts'
import { version } from '../../base/version.ts'
import type { SetAside } from '../../cluster/storage/set-aside.ts'
import { withoutOurFiles } from '../../tasks/runtime/clean-start.ts'
import { defaultPath } from '../../tasks/runtime/command.ts'
import { steadyAllocations } from './health.ts'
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
import { failed, type Note, readUpgradeNote, writeUpgradeNote } from './note.ts'
import { UnreadableJobs } from './unreadable-jobs.ts'
import type { Brief } from './watchdog.ts'

export interface UpgraderInit {
  readonly setAside?: Pick<SetAside, 'keysIn'>
  readonly data: string
  /** This is false if the operator keeps the node out of upgrades. */
  readonly isAllowed: boolean
  readonly logger: Logger
  view(): ClusterView
  /** There is no view before this is true. */
  isReady(): boolean
  api(): string
  /** Resolves with the path of the file once this node has it. */
  fetch(sha256: string, source: string | undefined, signal: AbortSignal): Promise<string>
  /** What the node's record has to say has changed. */
  onChanged(): void
}

const lookMs = 1000
/** After the canary a node is watched for this long at most. */
const laterWatchMs = 10_000

const program = fileURLToPath(new URL('./watchdog.ts', import.meta.url))

export class Upgrader extends Chore {
  readonly unreadableJobs: UnreadableJobs
  readonly #init: UpgraderInit
  readonly #takesPart: boolean
  #note: Note | undefined

  constructor(init: UpgraderInit) {
    super(lookMs)
    this.#init = init
    const view = () => (init.isReady() ? init.view() : undefined)
    this.unreadableJobs = new UnreadableJobs(view, () => init.setAside?.keysIn(view()) ?? [])
    this.#takesPart = init.isAllowed && canReplaceItself()
    this.#note = readUpgradeNote(init.data)
  }

  override start(): void {
    if (this.#takesPart) super.start()
  }

  installation(): Installation | undefined {
    if (!this.#takesPart) return undefined
    const attempt = this.#note?.attempt
    return { arch: process.arch, versions: versionsOnDisk(), ...(attempt && { attempt }) }
  }

  async look(): Promise<void> {
    if (!this.#init.isReady()) return
    const { attempt, trial } = this.#note ?? {}
    if (attempt !== undefined && trial !== undefined) return await this.#follow(attempt.id, trial)
    const upgrade = this.#wanted()
    if (upgrade === undefined || upgrade.id === attempt?.id) return
    if (!this.#progress(upgrade).next.includes(this.#init.view().self)) return
    await this.#begin(upgrade).catch((error: Error) =>
      this.#conclude(failed(upgrade.id, `nothing was changed: ${error.message}`)),
    )
  }

  #wanted(): UpgradeBody | undefined {
    const upgrade = openUpgradeIn(this.#init.view())
    return upgrade?.version === version ? undefined : upgrade
  }

  #progress(upgrade: UpgradeBody) {
    const view = this.#init.view()
    return progressOf(upgrade, view.nodes(), view.time())
  }

  /** That the node fetches is not written down, so an agent that is restarted meanwhile simply begins again. */
  async #begin(upgrade: UpgradeBody): Promise<void> {
    const earlier = this.#note
    this.#show({ attempt: { id: upgrade.id, state: 'fetching' } })
    const isWanted = () =>
      this.#wanted()?.id === upgrade.id && this.#progress(upgrade).state === 'running'
    const stop = new AbortController()
    const looking = setInterval(() => isWanted() || stop.abort(), lookMs).unref()
    try {
      const home = await this.#provide(upgrade, stop.signal)
      if (isWanted()) return this.#handOver(upgrade, home)
    } catch (error) {
      if (!stop.signal.aborted) throw error
    } finally {
      clearInterval(looking)
    }
    this.#show(earlier)
  }

  /** Resolves with the directory of the version, which has shown that it runs on this machine. */
  async #provide({ version: wanted, files }: UpgradeBody, signal: AbortSignal): Promise<string> {
    const file = files[process.arch]
    const path =
      file && (await this.#init.fetch(file.sha256, file.source, signal).catch(explainFetch))
    const explain = (what: string) => (error: Error) => {
      throw new Error(`${wanted} ${what}: ${error.message}`)
    }
    const home = path
      ? await unpack(path, wanted).catch(explain('was not unpacked'))
      : homeOf(wanted)
    if (home === undefined)
      throw new Error(`the node lacks ${wanted} for ${process.arch}; name a release with --from`)
    const command = [join(home, 'bin/starling'), 'version']
    const found = await run(command).catch(explain('does not run on this machine'))
    if (found !== wanted) throw new Error(`the file for ${wanted} has the version ${found}`)
    await checkSettings(ownHome)
    await checkSettings(home).catch(explain('refuses the settings'))
    return home
  }

  #handOver({ id, version: wanted, canary, startMs, watchMs }: UpgradeBody, home: string): void {
    const { data, logger } = this.#init
    const view = this.#init.view()
    const [first, ...rest] = withoutOurFiles([process.execPath, '--no-warnings', program])
    const env = { PATH: process.env.PATH ?? defaultPath }
    const stdio = ['pipe', 'ignore', 'inherit'] as const
    const watchdog = spawn(first, rest, { cwd: '/', env, detached: true, stdio: [...stdio] })
    // If it does not start or ends early, the next look finds that it is not there.
    for (const each of [watchdog, watchdog.stdin]) each.on('error', () => undefined)
    const trial = { watchdog: watchdog.pid ?? 0, from: ownHome, to: home }
    const note = { attempt: { id, state: 'trying' }, trial }
    const brief: Brief = {
      ...{ id, version: wanted, home, data, api: this.#init.api(), startMs },
      watchMs: canary === view.self ? watchMs : Math.min(watchMs, laterWatchMs),
      steady: steadyAllocations(view),
    }
    try {
      writeUpgradeNote(data, note)
    } catch (error) {
      watchdog.kill()
      throw error
    }
    logger.info({ from: version, to: wanted }, 'the agent is replaced by another version')
    this.#show(note)
    watchdog.stdin.end(JSON.stringify(brief))
  }

  /** The watchdog writes its note before it ends. So the note is read after it is known whether the watchdog lives. */
  async #follow(id: string, trial: NonNullable<Note['trial']>): Promise<void> {
    const isWatched = isWatchdog(trial.watchdog)
    const note = readUpgradeNote(this.#init.data)
    if (note !== undefined && note.trial === undefined) return this.#show(note)
    if (isWatched) return
    const isNew = ownHome === trial.to
    if (isNew && isCurrent(trial.to)) return this.#conclude({ attempt: { id, state: 'well' } })
    // The old agent will find the same note, and tell of the failure.
    if (isNew && (await goesBack(trial.from))) return
    const reason = 'the machine was restarted or the watchdog was killed during the trial'
    this.#conclude(failed(id, `${reason}; the node runs ${version}`))
  }

  /** On a full disk the cluster still hears of the outcome. */
  #conclude(note: Note): void {
    try {
      writeUpgradeNote(this.#init.data, note)
    } catch (error) {
      this.#init.logger.warn(
        `the outcome of the upgrade could not be recorded: ${(error as Error).message}`,
      )
    }
    this.#show(note)
  }

  #show(note: Note | undefined): void {
    const reason = note?.attempt.reason
    if (reason !== undefined && this.#note?.attempt.id === note?.attempt.id)
      this.#init.logger.warn(`the upgrade has failed here: ${reason}`)
    this.#note = note
    this.#init.onChanged()
  }
}

/** The script prints nothing if it has restarted the agent with the version before. */
async function goesBack(home: string): Promise<boolean> {
  return (await service(home, ['back']).catch(() => undefined)) === ''
}

/** The usual advice about a file is meant for those of jobs. */
function explainFetch(error: Error & { code?: string }): never {
  if (error.code !== 'artifact-changed') throw error
  throw new Error(
    'the single file does not have the checksum in SHA256SUMS, so copy the release again',
  )
}

/** After a restart of the machine, another program may have the pid. */
function isWatchdog(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1').includes('/upgrade/watchdog.')
  } catch {
    return false
  }
}

function isCurrent(home: string): boolean {
  try {
    return realpathSync('/opt/starling/current') === home
  } catch {
    return false
  }
}
