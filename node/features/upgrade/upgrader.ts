/**
 * Does this node's part in an upgrade. When it is its turn, it gets the new version and leaves the rest to a watchdog
 * (watchdog.ts). Then it tells the cluster what the watchdog has noted, whichever version it is by then.
 */

import type { Installation, UpgradeBody } from '../../../protocol/records/upgrade.ts'
import { openUpgradeIn, progressOf } from '../../../protocol/upgrade/progress.ts'
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { SetAside } from '../../cluster/storage/set-aside.ts'
import { steadyAllocations } from './health.ts'
import type { UpgradeHost } from './host.ts'
import { failed, type Note } from './note.ts'
import { UnreadableJobs } from './unreadable-jobs.ts'
import type { Brief } from './watchdog.ts'

export interface UpgraderInit extends Pick<Context, 'logger' | 'view' | 'isReady' | 'onChanged'> {
  readonly setAside?: Pick<SetAside, 'keysIn'>
  readonly data: string
  readonly host: UpgradeHost
  /** This is false if the operator keeps the node out of upgrades. */
  readonly isAllowed: boolean
  api(): string
  /** Resolves with the path of the file once this node has it. */
  fetch(sha256: string, source: string | undefined, signal: AbortSignal): Promise<string>
}

const resyncMs = 1000
/** After the canary a node is watched for this long at most. */
const laterWatchMs = 10_000

export class Upgrader {
  readonly controller = new Controller({
    name: 'upgrade',
    resyncMs,
    startDelayMs: resyncMs,
    stuckMs: 3600_000,
    concurrency: 2,
    isNeeded: () =>
      this.#takesPart && Boolean(this.#note?.trial ?? this.#fetching ?? this.#wanted()),
    keys: () => ['upgrade', 'cancel'],
    reconcile: (key, signal) => (key === 'upgrade' ? this.#reconcile(signal) : this.#cancelFetch()),
  })
  readonly unreadableJobs: UnreadableJobs
  readonly #init: UpgraderInit
  readonly #takesPart: boolean
  #note: Note | undefined
  #fetching: { readonly upgrade: UpgradeBody; readonly stop: AbortController } | undefined

  constructor(init: UpgraderInit) {
    this.#init = init
    const view = () => (init.isReady() ? init.view() : undefined)
    this.unreadableJobs = new UnreadableJobs(view, () => init.setAside?.keysIn(view()) ?? [])
    this.#takesPart = init.isAllowed && init.host.canReplaceItself()
    this.#note = init.host.readNote()
  }

  installation(): Installation | undefined {
    if (!this.#takesPart) return undefined
    const attempt = this.#note?.attempt
    return {
      arch: process.arch,
      versions: this.#init.host.versionsOnDisk(),
      ...(attempt && { attempt }),
    }
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    if (!this.#init.isReady()) return
    const { attempt, trial } = this.#note ?? {}
    if (attempt !== undefined && trial !== undefined) return await this.#follow(attempt.id, trial)
    const upgrade = this.#wanted()
    if (upgrade === undefined || upgrade.id === attempt?.id) return
    if (!this.#progress(upgrade).next.includes(this.#init.view().self)) return
    await this.#begin(upgrade, signal).catch((error: Error) =>
      this.#conclude(failed(upgrade.id, `nothing was changed: ${error.message}`)),
    )
  }

  #wanted(): UpgradeBody | undefined {
    const upgrade = openUpgradeIn(this.#init.view())
    return upgrade?.version === this.#init.host.version ? undefined : upgrade
  }

  #progress(upgrade: UpgradeBody) {
    const view = this.#init.view()
    return progressOf(upgrade, view.nodes(), view.time())
  }

  /** That the node fetches is not written down, so an agent that is restarted meanwhile simply begins again. */
  async #begin(upgrade: UpgradeBody, shutdown: AbortSignal): Promise<void> {
    const earlier = this.#note
    this.#show({ attempt: { id: upgrade.id, state: 'fetching' } })
    const stop = new AbortController()
    const signal = AbortSignal.any([stop.signal, shutdown])
    this.#fetching = { upgrade, stop }
    try {
      const home = await this.#provide(upgrade, signal)
      this.#cancelFetch()
      if (!signal.aborted) return this.#handOver(upgrade, home)
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      this.#fetching = undefined
    }
    this.#show(earlier)
  }

  /** Aborts the download for an upgrade that no longer runs. */
  #cancelFetch(): void {
    if (this.#fetching === undefined) return
    const { upgrade, stop } = this.#fetching
    if (this.#wanted()?.id !== upgrade.id || this.#progress(upgrade).state !== 'running')
      stop.abort()
  }

  async #provide({ version: wanted, files }: UpgradeBody, signal: AbortSignal): Promise<string> {
    const file = files[process.arch]
    const path =
      file && (await this.#init.fetch(file.sha256, file.source, signal).catch(explainFetch))
    return await this.#init.host.install(wanted, path)
  }

  #handOver({ id, version: wanted, canary, startMs, watchMs }: UpgradeBody, home: string): void {
    const { data, logger, host } = this.#init
    const view = this.#init.view()
    const watchdog = host.startWatchdog()
    const trial = { watchdog: watchdog.pid, from: host.home, to: home }
    const note = { attempt: { id, state: 'trying' }, trial }
    const brief: Brief = {
      id,
      version: wanted,
      home,
      data,
      api: this.#init.api(),
      startMs,
      watchMs: canary === view.self ? watchMs : Math.min(watchMs, laterWatchMs),
      steady: steadyAllocations(view),
    }
    try {
      host.writeNote(note)
    } catch (error) {
      watchdog.kill()
      throw error
    }
    logger.info({ from: host.version, to: wanted }, 'upgrading the agent')
    this.#show(note)
    watchdog.begin(brief)
  }

  /** The watchdog writes its note before it ends. So the note is read after it is known whether the watchdog lives. */
  async #follow(id: string, trial: NonNullable<Note['trial']>): Promise<void> {
    const { host } = this.#init
    const isWatched = host.isWatchdog(trial.watchdog)
    const note = host.readNote()
    if (note !== undefined && note.trial === undefined) return this.#show(note)
    if (isWatched) return
    const isNew = host.home === trial.to
    if (isNew && host.isCurrent(trial.to)) return this.#conclude({ attempt: { id, state: 'well' } })
    // The old agent will find the same note, and tell of the failure.
    if (isNew && (await host.goBack(trial.from))) return
    const reason = 'the machine was restarted or the watchdog was killed during verification'
    this.#conclude(failed(id, `${reason}; the node runs ${host.version}`))
  }

  /** On a full disk the cluster still hears of the outcome. */
  #conclude(note: Note): void {
    try {
      this.#init.host.writeNote(note)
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
      this.#init.logger.warn(`upgrade failed: ${reason}`)
    this.#note = note
    this.#init.onChanged()
  }
}

/** The usual advice about a file is meant for those of jobs. */
function explainFetch(error: Error & { code?: string }): never {
  if (error.code !== 'artifact-changed') throw error
  throw new Error(
    'the single file does not match its checksum in SHA256SUMS, so copy the release again',
  )
}
