/** Installs and uninstalls packages. What is installed is known by the labels of its jobs, as it is in Cosmos. */

import { check } from '../../../../protocol/base/schema.ts'
import type { JobSpecs } from '../../../../protocol/contract/view.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { requireCovered } from '../../../api/auth/caller.ts'
import { planInstallation, stoppedIn } from '../../../features/packages/installation.ts'
import { installationOf } from '../../../features/packages/labels.ts'
import { randomSecret } from '../../../features/packages/new-secrets.ts'
import { type Package, PackageFailure } from '../../../features/packages/package.ts'
import type { Values } from '../../../features/packages/values.ts'
import { type Json, type JsonObject, own } from '../../shared/json.ts'
import type { Call } from '../http/call.ts'
import { invalid } from '../http/refusal.ts'
import { readApp } from '../marathon/app-wishes.ts'
import { planNewApp } from '../marathon/apps.ts'
import { resolved } from '../marathon/ids.ts'
import { batchOf } from '../store/batch.ts'
import { commit, request } from '../store/commit.ts'
import { type Change, noteOfIssue, planAction } from '../store/plan.ts'
import { type Site, siteOf } from '../store/site.ts'
import { appDialect } from '../translate/app.ts'
import { type Offer, renderApp } from './offers.ts'
import { completeOptions } from './options.ts'
import { PackageRefusal } from './refusal.ts'

export interface Order {
  readonly options: JsonObject
  readonly appId?: string | undefined
}

export interface Installed {
  readonly name: string
  readonly version: string
  readonly id: string
  readonly jobs: readonly string[]
  readonly isOwn: boolean
}

function specsIn(site: Site): JobSpecs[] {
  return site.view
    .jobIds()
    .filter((id) => site.sees(id))
    .map((id) => site.view.specs(id)!)
}

export function installedIn(site: Site): Installed[] {
  const jobs = specsIn(site).filter(({ id }) => !id.includes('@'))
  const parts = jobs.flatMap(({ id, spec: { labels } }) => {
    const ours = installationOf(id, labels)
    const name = ours?.package ?? labels.DCOS_PACKAGE_NAME
    const version = ours?.version ?? labels.DCOS_PACKAGE_VERSION ?? ''
    return name ? [{ job: id, name, version, id: ours?.name ?? id, isOwn: ours !== undefined }] : []
  })
  return [...Map.groupBy(parts, ({ id, name }) => `${id} ${name}`).values()].map((all) => ({
    ...all[0]!,
    jobs: all.map(({ job }) => job),
  }))
}

/** Returns what an installation would submit. */
export function render(call: Call, offer: Offer, order: Order): object {
  if (offer.own === undefined) return appOf(offer, order)
  const { name, jobs } = planOwn(call, offer, order, false)
  return { id: `/${name}`, jobs }
}

/** Resolves with the id of the first job. */
export async function install(call: Call, offer: Offer, order: Order): Promise<string> {
  if (offer.own !== undefined) return await installOwn(call, offer, order)
  if (offer.definition.framework)
    throw new PackageRefusal(
      'FrameworkNotSupported',
      `Package [${offer.definition.name}] is a Mesos framework, which needs the masters and the ZooKeeper of DC/OS.`,
    )
  const given = readApp(appOf(offer, order))
  await commit(call, [(await planNewApp(call, given)).change])
  return given.id
}

function appOf({ definition }: Offer, { options, appId }: Order): JsonObject {
  const app = renderApp(definition, options) as JsonObject
  const marks = { DCOS_PACKAGE_NAME: definition.name, DCOS_PACKAGE_VERSION: definition.version }
  return { ...app, id: appId ?? app.id!, labels: { ...(app.labels as JsonObject), ...marks } }
}

function planOwn(call: Call, offer: Offer, { options, appId }: Order, isChecked = true) {
  const found = offer.own as Package
  const all = completeOptions(offer.definition.config as Json, options)
  const name = resolved(appId ?? String(own(all.service, 'name')))
  const site = isChecked ? siteOf(call, name) : undefined
  const present = site ? specsIn(site) : []
  const order = { name, given: (own(options, found.package) ?? {}) as Values, isUpgrade: false }
  try {
    return { name, ...planInstallation(found, order, present, site && stoppedIn(site.view, name)) }
  } catch (error) {
    if (!(error instanceof PackageFailure)) throw error
    throw new PackageRefusal('InvalidOptions', `Starling says: ${error.message}.`)
  }
}

async function installOwn(call: Call, offer: Offer, order: Order): Promise<string> {
  const { name, jobs, secrets } = planOwn(call, offer, order)
  const changes = jobs.map((spec): Change => {
    const checked = check(submittedJobSchema, spec)
    if (!checked.ok) throw invalid(checked.issues.map(noteOfIssue))
    const submit = {
      type: 'submit-job',
      spec,
      mode: 'create',
      ifMatch: null,
      copies: null,
    } as const
    return { id: checked.value.id, kind: 'app', job: checked.value, documents: [], steps: [submit] }
  })
  const { caller, view } = siteOf(call)
  for (const secret of secrets) requireCovered(caller, secret)
  const missing = secrets.filter((secret) => view.secret(secret) === undefined)
  // No secret is set for jobs that would be refused.
  await commit(call, changes, true)
  const { sealer } = call.backend
  for (const secret of missing) {
    const value = randomSecret()
    const sealed = {
      sealed: sealer.seal(secret, value),
      valueId: sealer.nameOf(secret, value, undefined),
    }
    await request(call, {
      type: 'set-secret',
      name: secret,
      ...sealed,
      mode: 'create',
      ifMatch: null,
      copies: null,
    })
  }
  await commit(call, changes)
  return name
}

export async function uninstall(call: Call, all: readonly Installed[]): Promise<void> {
  const ids = all.flatMap(({ jobs }) => jobs)
  const batch = batchOf(call, ...ids)
  const runs = ids.flatMap((job) => batch.site.view.jobIds(`${job}@`))
  // A run that somebody has dispatched would outlast its job by a day. One of a schedule goes with its job.
  const dispatched = runs.filter((id) => !/@\d{8}T\d{6}Z$/.test(id))
  const changes = [...ids, ...dispatched].map((id): Change => {
    const app =
      all.some((each) => each.id === id && !each.isOwn) && batch.site.entry(appDialect, id)
    if (app) return planAction(batch, app, 'Stop')
    return {
      id,
      kind: 'app',
      documents: [],
      steps: [{ type: 'delete-job', job: id, ifMatch: null, copies: null }],
    }
  })
  await commit(call, changes)
}
