/** The agent's side of the units that a release installs: `starling.slice` and `starling-containers.service`. */
import { basename } from 'node:path'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { isInstalled } from '../../base/version.ts'
import {
  groupsBelow,
  hasSlice,
  protectSum,
  sliceDirectory,
  weighSum,
} from '../../tasks/runtime/limits/slice.ts'
import { EngineStop } from './engine-stop.ts'

/** Many tasks often start or end together. */
const gatherMs = 1000

export function systemdFeature(context: Context): Feature {
  if (!isInstalled) return {}
  const engineStop = new EngineStop(context)
  // `systemctl daemon-reload` resets the values of the slice.
  const slice = new Controller({ name: 'task-slice', resyncMs: 30_000, reconcile: reconcileSlice })
  return {
    controllers: [slice, engineStop.controller],
    taskHooks: {
      prestart() {
        slice.resync(gatherMs)
        return {}
      },
      poststop: () => slice.resync(gatherMs),
    },
    // The socket must be open when systemd hears that the agent is up. The controller retries, and reports a failure.
    open: () => engineStop.listen().catch(() => undefined),
    start: () => engineStop.start(),
    stop: () => engineStop.close(),
  }
}

function reconcileSlice(): void {
  if (!hasSlice() || process.getuid?.() !== 0) return
  for (const group of groupsBelow(sliceDirectory)) {
    if (!basename(group).startsWith('starling-')) continue
    protectSum(group)
    weighSum(group)
  }
  protectSum(sliceDirectory)
}
