/** What all writes of Marathon have in common: the lock of a deployment, `force`, `dryRun`, and the answer. */

import { Refusal } from '../../shared/refusal.ts'
import { type Call, flag, timeText } from '../http/call.ts'
import { commit } from '../store/commit.ts'
import { type Content, storedAs, timeOf } from '../store/documents.ts'
import type { Batch, Change } from '../store/plan.ts'
import { progressOf, serviceOf, stepsOf } from './progress.ts'

const locked =
  "App is locked by one or more deployments. Override with the option '?force=true'. View details at " +
  "'/v2/deployments/<DEPLOYMENT_ID>'."

export function isDryRun(call: Call): boolean {
  return flag(call, 'dryRun')
}

/** It is on the answer to a deployment that had nothing to do, and so is in no record. */
export const emptyHeader = 'x-starling-empty-deployment'

/** Resolves with the body of the answer. `status` is its status, unless this is a dry run. */
export async function deploy(call: Call, batch: Batch, changes: readonly Change[], status = 200) {
  if (!flag(call, 'force') && !isDryRun(call)) requireUnlocked(batch, changes)
  return await deployAnyway(call, batch, changes, status)
}

export async function deployAnyway(
  call: Call,
  { deployment, site }: Batch,
  changes: readonly Change[],
  status = 200,
) {
  await commit(call, changes, isDryRun(call))
  if (isDryRun(call)) return { steps: stepsOf(changes) }
  const [first] = changes
  const stored = first && storedAs<Content<unknown>>(call.backend.view(), first.kind, first.id)
  const isRecorded = changes.some(({ documents }) => documents.some(({ body }) => body !== null))
  if (!isRecorded) call.reply.header(emptyHeader, deployment)
  call.reply.code(status).header('marathon-deployment-id', deployment)
  return { version: timeText(stored ? timeOf(stored) : site.now), deploymentId: deployment }
}

function requireUnlocked({ site }: Batch, changes: readonly Change[]): void {
  const active = changes
    .flatMap(({ id, kind }) => (kind === 'group' ? [] : (serviceOf(site, id) ?? [])))
    .map((entry) => progressOf(site, entry))
    .filter(({ isActive }) => isActive)
  const ids = [...new Set(active.map(({ deployment }) => deployment))]
  if (ids.length > 0) throw new Refusal(409, locked, { deployments: ids.map((id) => ({ id })) })
}
