/** The packages that come with Starling, and what it takes to install one. Clients submit the jobs by themselves. */

import {
  anything,
  boolean,
  dictionary,
  type Infer,
  list,
  object,
  optional,
  type Schema,
  text,
  withDefault,
} from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { listOf, page } from '../../http/page.ts'
import { paging } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route, type Shape } from '../../http/route.ts'
import { planInstallation, stoppedIn } from './installation.ts'
import { installationOf, type PresentJob } from './labels.ts'
import { type OptionValue, optionShape, type Package, PackageFailure } from './package.ts'
import { findOwnPackage, listPackages } from './sources.ts'

const packageShape = objectShape('Package', {
  package: anyText,
  version: anyText,
  description: anyText,
  licence: optional(anyText),
  options: dictionary(optionShape, 64),
  /** The values that the option `version` can have. */
  versions: optional(list(anyText, 64)),
})

/** A package without its jobs. */
export type ListedPackage = Pick<
  Package,
  'package' | 'version' | 'description' | 'licence' | 'options'
> & { readonly versions?: readonly string[] | undefined }

const orderSchema = object({
  /** The id of its first job. @default the name of the package */
  name: optional(text({ min: 1, max: 200 })),
  options: withDefault(dictionary(anything() as Schema<OptionValue>, 64), {}),
  /** Whether it changes what is installed. Options that are left out stay as they are then. */
  upgrade: withDefault(boolean(), false),
})
const orderShape: Shape = { name: 'PackageOrder', schema: orderSchema }

const installingShape = objectShape('PackagePlan', {
  /** The jobs to submit, in this order. */
  jobs: list(anything(), 32),
  /** The secrets to set before, each with a random value. Those that are there are left out. */
  secrets: list(anyText, 16),
  /** The jobs of the version before that this one has no more. */
  dropped: list(anyText, 100_000),
  /** What a person reads once all of it is up. */
  ready: optional(anyText),
})

export type PackagePlan = Omit<Infer<typeof installingShape.schema>, 'jobs'> & {
  readonly jobs: readonly { readonly id: string }[]
}

export function packageRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/packages',
      need: { role: 'read', subject: 'shared' },
      summary: 'List the packages of the catalog, with their options',
      query: paging,
      answers: { 200: { shape: listOf(packageShape) } },
      async handle({ query }) {
        return page(await listPackages(), (each) => [each.package], query, toListed)
      },
    }),
    route({
      method: 'POST',
      path: '/v1/packages/:name/plan',
      need: { role: 'read', subject: 'own' },
      summary: 'Render the jobs of a package with these options (dry run)',
      body: orderShape,
      bodyIsOptional: true,
      answers: { 200: { shape: installingShape }, ...problemAnswers(400, 404, 422) },
      async handle({ params, body, request }) {
        const order = checkBody('order', orderSchema, body ?? {})
        const found = await findOwnPackage(params.name!).catch(explain('not-found'))
        const { name = found.package, options: given, upgrade: isUpgrade } = order
        try {
          const view = viewFor(backend, request)
          const order = { name, given, isUpgrade }
          const stopped = stoppedIn(view, name)
          const {
            kept: _,
            replaced: __,
            ...planned
          } = planInstallation(
            found,
            order,
            view.jobIds().map((id) => presentJob(view, id, name)),
            stopped?.hasVolumes ? stopped : undefined,
          )
          const secrets = planned.secrets.filter((secret) => view.secret(secret) === undefined)
          return { ...planned, secrets }
        } catch (error) {
          return explain('invalid')(error)
        }
      },
    }),
  ]
}

/** Only the rollouts of the installation itself matter. */
function presentJob(view: ClusterView, id: string, name: string): PresentJob {
  const job = view.specs(id)!
  return installationOf(id, job.spec.labels)?.name === name ? view.job(id)! : job
}

function toListed(found: Package): ListedPackage {
  const { package: name, version, description, licence, options } = found
  const versions = found.versions?.map((each) => each.version)
  return { package: name, version, description, ...(licence && { licence }), options, versions }
}

function explain(code: 'not-found' | 'invalid'): (error: unknown) => never {
  return (error) => {
    throw error instanceof PackageFailure ? new RequestProblem(code, error.message) : error
  }
}
