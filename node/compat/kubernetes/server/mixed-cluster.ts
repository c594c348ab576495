/** Keeps locks safe while a cluster is upgraded from 5cfa0ea0. */
import { earlierSteward, writeAtSteward } from '../../shared/earlier-steward.ts'
import { isForwardedWrite, takeForwardedWrite } from '../../shared/forwarded-write.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Call } from './call.ts'
import { isConditional } from './consistency.ts'

export function orderedWithEarlierAgents(call: Call, write: () => unknown): unknown {
  if (isForwardedWrite(call.request)) return takeForwardedWrite(call, write)
  const steward = mayBeLock(call)
    ? earlierSteward(call.backend.view(), call.namespace ?? '')
    : undefined
  return steward === undefined ? write() : writeAtSteward(call, steward, write)
}

/** Other kinds are not forwarded, because the earlier release would skip the checks and ignore the fields it lacks. */
function mayBeLock(call: Call): boolean {
  const kind = builtInKind(call.resource)
  return kind === 'Lease' || (kind === 'ConfigMap' && isConditional(call))
}
