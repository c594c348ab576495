/** `/v2/deployments`: those that go on, and the two ways to end one. */

import { flatMapInSlices } from '../../../base/slices.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, flag, type Routes, withStatus } from '../http/call.ts'
import { prepare } from '../store/batch.ts'
import { commit } from '../store/commit.ts'
import { type Content, storedAs } from '../store/documents.ts'
import {
  type Batch,
  type Change,
  planAction,
  planCancel,
  planEndOfRestart,
  planWrite,
  type Wish,
} from '../store/plan.ts'
import { type Site, siteOf } from '../store/site.ts'
import { versionsOf } from '../store/versions.ts'
import { deployAnyway, isDryRun } from './deploy.ts'
import { dialects, type Progress, readDeployments, serviceOf, shownDeployment } from './progress.ts'

export const deploymentRoutes: Routes = [
  [/^\/v2\/deployments$/, { GET: list }],
  [/^\/v2\/deployments\/([^/]+)$/, { DELETE: end }],
]

async function list(call: Call) {
  const all = await readDeployments(call)
  return flatMapInSlices(all.values(), (parts) => [shownDeployment(parts)])
}

async function end(call: Call) {
  const deployment = call.params[0]!
  const parts = (await readDeployments(call)).get(deployment)
  if (parts === undefined) throw new Refusal(404, `DeploymentPlan ${deployment} does not exist`)
  return flag(call, 'force') ? cancel(call, parts) : rollBack(call, parts)
}

async function cancel(call: Call, parts: readonly Progress[]) {
  const site = siteOf(call, ...parts.map(({ id }) => id))
  const changes = parts.flatMap(({ id, deployment }) => {
    const entry = serviceOf(site, id)
    return entry ? planCancel({ site, deployment }, entry) : []
  })
  await commit(call, changes, isDryRun(call))
  return withStatus(call, 202)
}

/** What the deployment has created is stopped, and all else gets the version that it had before. */
async function rollBack(call: Call, parts: readonly Progress[]) {
  const ids = parts.map(({ id }) => id)
  const { batch: begun, wishes } = await prepare(call, ids, ({ site }) =>
    parts.flatMap((part) => earlierOf(site, part) ?? []),
  )
  const batch = { ...begun, isUnforced: false }
  const created = ids.filter((id) => !wishes.some((wish) => wish.id === id))
  const stops = created.flatMap((id) => serviceOf(batch.site, id) ?? [])
  return await deployAnyway(call, batch, [
    ...wishes.map((wish) => planReturn(batch, wish, parts)),
    ...stops.map((entry) => planAction(batch, entry, 'Stop')),
  ])
}

/** A restart has changed no definition, so to write the earlier one would not end it. */
function planReturn(batch: Batch, wish: Wish<object>, parts: readonly Progress[]): Change {
  const change = planWrite(batch, wish)
  const isRestart = parts.some(({ id, action }) => id === wish.id && action === 'Restart')
  if (!isRestart || change.steps.length > 0) return change
  return planEndOfRestart(batch, serviceOf(batch.site, wish.id)!)
}

/** Returns undefined for what the deployment has created. */
function earlierOf(site: Site, { id, kind, at }: Progress): Wish<object> | undefined {
  const dialect = dialects.find((each) => each.kind === kind)!
  const entry = site.entry(dialect, id)
  if (entry === undefined) {
    const { definition } = storedAs<Content<object>>(site.view, kind, id)!.content
    return { id, dialect, definition, needs: site.view.stoppedJob(id)?.spec.needs }
  }
  const before = versionsOf(site, entry).find((version) => version.at < at)
  if (before !== undefined)
    return { id, dialect, definition: before.definition, filesOf: before.spec }
  if (site.bornAt(id) === at) return undefined
  throw new Refusal(409, `The version that /${id} had before is not known. Send its definition.`)
}
