/**
 * Notices a disk that hangs: one that neither writes nor refuses. The agent would go on answering probes, and so keep
 * its slots and its stewardships, though it can do nothing for them. So the core is paused until the disk answers, and
 * the others take the node for down. It refuses their knocks, or they would wait for it as for a busy one.
 */

import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Logger } from '../../base/logger.ts'
import type { Network } from '../network/network.ts'
import type { Journal } from './journal.ts'
import type { SetAside } from './set-aside.ts'

const resyncMs = 5000
/** A stall that is longer than this is logged. */
const standstillMs = 10_000
/** Others have declared the node down by then. Later connections are accepted, so that `doctor` can ask why. */
const refusingMs = 10_000

export interface DiskWatchInit {
  readonly journal: Journal
  readonly driver: { pause(): void; resume(): void }
  readonly network: Pick<Network, 'refuseConnections'>
  readonly logger: Pick<Logger, 'error' | 'warn' | 'info'>
}

export class DiskWatch {
  readonly controller = new Controller({
    name: 'disk',
    startDelayMs: resyncMs,
    resyncMs,
    reconcile: () => this.reconcile(),
  })
  readonly #journal: Journal
  readonly #logger: DiskWatchInit['logger']
  #lookedAt: number | undefined

  constructor({ journal, driver, network, logger }: DiskWatchInit) {
    this.#journal = journal
    this.#logger = logger
    journal.listener = {
      // The log comes last, because it may be on the same disk.
      onHung() {
        driver.pause()
        network.refuseConnections(refusingMs)
        logger.error(hungDisk)
      },
      onAnswer(afterMs) {
        driver.resume()
        network.refuseConnections(0)
        logger.info({ seconds: Math.round(afterMs / 1000) }, 'the disk responds again')
      },
      onRewritten: (loss) =>
        logger.error({ loss }, 'the journal was damaged, and has been rewritten from memory'),
    }
  }

  async reconcile(): Promise<void> {
    const now = performance.now()
    const lateMs = now - (this.#lookedAt ?? now) - resyncMs
    this.#lookedAt = now
    if (lateMs > standstillMs)
      this.#logger.warn(
        { seconds: Math.round(lateMs / 1000) },
        'the agent was stalled: it was frozen, it waited for a disk, or its machine was overloaded',
      )
    this.#journal.look()
    if (!this.#journal.isHung) void this.#journal.reserve.fill()
  }
}

const hungDisk =
  'the disk does not answer, so this agent refuses changes and is silent, and other nodes take over its work'

const unwrittenDisk =
  'the disk refuses writes, since it is full or read-only. ' +
  'This agent monitors its tasks and answers reads, and joins its cluster once it can write'

const spentReserve =
  'the disk is full: this agent has used its reserve to start, and will soon refuse changes'

const refusingDisk =
  'the disk refuses writes, so this agent refuses changes: check whether it is full or read-only'

export function storageConditions(
  { journal, setAside }: { readonly journal: Journal; readonly setAside: SetAside },
  view: ClusterView | undefined,
): Condition[] {
  // To look for a damaged journal might block the agent.
  if (journal.isHung) return [raise(nodeConditions.diskHung, hungDisk)]
  if (journal.isUnwritten) return [raise(nodeConditions.diskFull, unwrittenDisk)]
  const others = [...journal.conditions(), ...setAside.conditions(view)]
  if (view?.counts().storageFailed) return [raise(nodeConditions.diskFull, refusingDisk), ...others]
  if (journal.reserve.isSpent) return [raise(nodeConditions.diskFull, spentReserve), ...others]
  return others
}
