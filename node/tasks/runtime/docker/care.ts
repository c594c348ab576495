/** Lets the engine be tidied again and again, by the settings of the agent and by what the jobs need now. */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import { Controller } from '../../../base/controller/controller.ts'
import type { Logger } from '../../../base/logger.ts'
import { bytesPerMib } from '../runtime.ts'
import type { Runtimes } from '../runtimes.ts'

const resyncMs = 30_000

interface EngineCareInit {
  readonly settings: { readonly keepImages: string; readonly engineFree: number }
  readonly logger: Logger
  readonly runtimes: Pick<Runtimes, 'engine' | 'kinds'>
  view(): ClusterView
}

export function engineCare({ settings, logger, runtimes, view }: EngineCareInit): Controller {
  const reconcile = async (): Promise<void> => {
    if (!runtimes.kinds().includes('docker')) return
    const tasks = view()
      .jobIds()
      .map((id) => view().specs(id)!)
      .flatMap(({ spec, activeSpec }) => [...spec.tasks, ...activeSpec.tasks])
    await runtimes.engine?.tidy({
      now: Date.now(),
      keepMs: durationMs(settings.keepImages),
      freeBytes: settings.engineFree * bytesPerMib,
      named: tasks.flatMap(({ docker }) => docker ?? []),
      hasEnded(id) {
        const state = view().allocation(id)?.body.state
        return state === undefined || isEnded(state)
      },
      tell: (text) => logger.info(text),
    })
  }
  const backoff = { firstMs: resyncMs, maxMs: resyncMs }
  return new Controller({ name: 'engine-gc', startDelayMs: resyncMs, resyncMs, backoff, reconcile })
}
