/**
 * What it takes to install a package, or to upgrade it: the jobs that are submitted, and those that are deleted. Both
 * the command line and the API plan it here. Nothing is changed.
 */

import type { ClusterView } from '../../../protocol/contract/view.ts'
import { idProblem } from '../../../protocol/records/job/job-id.ts'
import { installationOf, optionsIn, type PresentJob } from './labels.ts'
import { type Package, PackageFailure } from './package.ts'
import { type Rendered, render } from './render.ts'
import { readOption, type Values } from './values.ts'
import { planVersionStep, programVersionOf, requireReadableData } from './versions.ts'

export interface Order {
  /** The id of the first job. */
  readonly name: string
  /** The options that somebody has set. */
  readonly given: Values
  readonly isUpgrade: boolean
}

export interface StoppedJob extends PresentJob {
  readonly hasVolumes: boolean
}

export function stoppedIn(view: ClusterView, name: string): StoppedJob | undefined {
  const stopped = view.stoppedJob(name)
  return (
    stopped && {
      ...stopped,
      hasVolumes: view.volumes(name).some(({ state }) => state !== 'deleted'),
    }
  )
}

export interface Installing extends Rendered {
  /** The jobs of the version before that this one has no more. */
  readonly dropped: readonly string[]
  /** The options of a new installation that are those of the one before it, and not the usual ones. */
  readonly kept: Values
  /** The options that an upgrade changes, with the values that they had. */
  readonly replaced: Values
}

/**
 * `present` are all jobs of the cluster, and `stopped` is the one that had the name before. Throws a PackageFailure
 * that says what to do.
 */
export function planInstallation(
  found: Package,
  { name, given, isUpgrade }: Order,
  present: readonly PresentJob[],
  stopped?: StoppedJob,
): Installing {
  const problem = idProblem(name)
  if (problem !== undefined) throw new PackageFailure(problem)
  const before = present.filter(({ id, spec }) => installationOf(id, spec.labels)?.name === name)
  requireFitting(found, name, isUpgrade, before)
  const wasSame = installationOf(name, stopped?.spec.labels ?? {})?.package === found.package
  const earlier = earlierOptions(found, isUpgrade || !wasSame ? before : [stopped!])
  const all = { ...earlier, ...given }
  const step =
    isUpgrade && found.versions ? planVersionStep(found, before, String(all.version)) : {}
  if (wasSame && stopped?.hasVolumes && found.versions)
    requireReadableData(found, stopped, String(all.version))
  const rendered = render(found, name, all, step)
  const replaced = Object.fromEntries(
    Object.entries(earlier).filter(([option, value]) => isUpgrade && all[option] !== value),
  )
  if (isUpgrade) requireChangeable(found, earlier, all)
  const own = before.map(({ id }) => id)
  const wanted = rendered.jobs.map(({ id }) => String(id))
  const foreign = present.find(({ id }) => wanted.includes(id) && !own.includes(id))
  if (foreign !== undefined)
    throw new PackageFailure(
      `there is another job ${foreign.id}; choose another name with --as NAME`,
    )
  const dropped = own.filter((id) => !wanted.includes(id))
  // The package may no longer have the files of the installed version.
  const unchanged = found.versions ? { ...earlier, version: all.version! } : earlier
  const jobs = isUpgrade
    ? keepCounts(rendered.jobs, render(withoutNamedCounts(found, given), name, unchanged).jobs)
    : rendered.jobs
  const isKept = ([option, value]: [string, unknown]) =>
    !isUpgrade && !Object.hasOwn(given, option) && value !== found.options[option]!.default
  const kept = Object.fromEntries(Object.entries(earlier).filter(isKept))
  return { ...rendered, jobs, dropped, kept, replaced }
}

function requireFitting(
  found: Package,
  name: string,
  isUpgrade: boolean,
  [first]: readonly PresentJob[],
): void {
  const other = first && installationOf(first.id, first.spec.labels)?.package
  if (other !== undefined && other !== found.package)
    throw new PackageFailure(`${name} is the package ${other}, and not ${found.package}`)
  if (first === undefined && isUpgrade)
    throw new PackageFailure(`${name} is not installed; leave out --upgrade to install it`)
  if (first !== undefined && !isUpgrade)
    throw new PackageFailure(
      `${name} is already installed: --upgrade changes it, and --as NAME installs another one`,
    )
}

/** An installation from before an option counts as having its default. */
function requireChangeable(found: Package, earlier: Values, wanted: Values): void {
  for (const [option, value] of Object.entries(wanted)) {
    const { fixed, default: usual } = found.options[option]!
    if (value === (earlier[option] ?? usual)) continue
    if (fixed !== undefined)
      throw new PackageFailure(`an upgrade cannot change the option ${option}: ${fixed}`)
  }
}

/** Without those that the package has lost since. */
function earlierOptions(found: Package, [first]: readonly PresentJob[]): Values {
  if (first === undefined) return {}
  const written = {
    ...(found.versions && { version: programVersionOf(first) }),
    ...optionsIn(first.spec.labels),
  }
  const known = Object.entries(written).filter(([option]) => Object.hasOwn(found.options, option))
  return Object.fromEntries(
    known.map(([option, text]) => [option, readOption(found, option, text)]),
  )
}

/** Whoever names the option of a count wants that count, even if the option has had that value all along. */
function withoutNamedCounts(found: Package, given: Values): Package {
  const named = Object.keys(given).map((option) => `{package.${option}}`)
  const isNamed = (job: unknown) => named.includes(String((job as { count?: unknown }).count))
  return { ...found, jobs: found.jobs.filter((job) => !isNamed(job)) }
}

/**
 * Leaves out each count that the options set now do not change. A job that is submitted without one keeps what it has,
 * which somebody may have set by `starling scale`.
 */
function keepCounts(jobs: Rendered['jobs'], unchanged: Rendered['jobs']): Rendered['jobs'] {
  return jobs.map((job) => {
    const same = unchanged.find(({ id }) => id === job.id)
    if (same === undefined || same.count !== job.count) return job
    const { count: _, ...others } = job
    return others
  })
}
