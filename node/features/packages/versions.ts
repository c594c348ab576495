/** A package can have several versions of its program. The option `version` chooses one. */

import { isPlainObject } from '../../../protocol/base/schema.ts'
import {
  installationOf,
  type Labels,
  optionsIn,
  type PresentJob,
  previousVersionLabel,
  splitVersion,
} from './labels.ts'
import { type Package, PackageFailure, type ProgramVersion } from './package.ts'

const artifactsItem = '{package.artifacts}'

/** Returns undefined for a package without `versions`. */
export function versionOf(found: Package, wanted: unknown): ProgramVersion | undefined {
  if (found.versions === undefined) return undefined
  const chosen = found.versions.find(({ version }) => version === wanted)
  if (chosen !== undefined) return chosen
  throw new PackageFailure(
    `${found.package} has no version ${wanted}: set the option version to ${namesOf(found.versions)}`,
  )
}

/**
 * Throws unless every version that may still run can change to the wanted one. Returns the labels that tell the next
 * upgrade where this one came from.
 */
export function planVersionStep(
  found: Package,
  installed: readonly PresentJob[],
  wanted: string,
): Labels {
  const unfinished = installed.filter((job) => rolloutStateOf(job) !== 'successful')
  const previous = unfinished.flatMap(({ spec }) => spec.labels[previousVersionLabel] ?? [])
  const others = [...installed.map(programVersionOf), ...previous].filter((each) => each !== wanted)
  const hasFailed = unfinished.some((job) => ['failed', 'reverted'].includes(rolloutStateOf(job)))
  const isRollback = hasFailed && previous.includes(wanted)
  if (!isRollback) for (const version of others) requireSafeStep(found, version, wanted)
  return others.length === 0 ? {} : { [previousVersionLabel]: others.at(-1)! }
}

/** Throws unless the wanted version can use the volumes that an uninstalled one has left. */
export function requireReadableData(found: Package, stopped: PresentJob, wanted: string): void {
  const written = programVersionOf(stopped)
  // Nothing tells whether its last upgrade had finished.
  const possible = [written, stopped.spec.labels[previousVersionLabel] ?? written]
  const { from } = versionOf(found, wanted)!
  const unsafe = possible.find((each) => each !== wanted && !from.includes(each))
  if (written === wanted || unsafe === undefined) return
  throw new PackageFailure(
    `the volumes of ${stopped.id} may be from version ${unsafe}, which cannot safely change to ${wanted}: ` +
      `install ${written} first, or delete them with \`starling uninstall ${stopped.id} --volumes\``,
  )
}

/** A system job has no deployments. Its rollout stops at the first instance that fails. */
function rolloutStateOf(job: PresentJob): string {
  const { spec, deployment, count = 0, proven = 0, troubled = 0 } = job
  if (spec.type !== 'system') return deployment?.state ?? 'successful'
  if (proven >= count) return 'successful'
  return proven === 0 && troubled > 0 ? 'failed' : 'running'
}

export function programVersionOf({ id, spec }: PresentJob): string {
  return (
    optionsIn(spec.labels).version ?? splitVersion(installationOf(id, spec.labels)!.version).program
  )
}

function requireSafeStep(found: Package, installed: string, wanted: string): void {
  if (versionOf(found, wanted)!.from.includes(installed)) return
  const next = found.versions!.filter(({ from }) => from.includes(installed))
  const advice = next.length === 0 ? '' : `; ${installed} can change to ${namesOf(next)}`
  throw new PackageFailure(
    `${found.package} cannot safely change from version ${installed} to ${wanted}${advice}`,
  )
}

export function jobsOf({ jobs }: Package, version: ProgramVersion): unknown[] {
  const filled = withArtifacts(jobs, version) as unknown[]
  if (version.platform === undefined) return filled
  const constraint = { attribute: 'node.platform', operator: '=', value: version.platform }
  return filled.map((job) =>
    isPlainObject(job) ? { ...job, constraints: [job.constraints ?? [], constraint].flat() } : job,
  )
}

/** Replaces `{package.artifacts}` with the artifacts of the version. Nested lists are joined too. */
function withArtifacts(part: unknown, version: ProgramVersion): unknown {
  if (part === artifactsItem) return version.artifacts
  if (Array.isArray(part)) return part.flatMap((item) => withArtifacts(item, version))
  if (!isPlainObject(part)) return part
  const substitute = version.substitutes?.find(({ replaces }) => replaces === part.source)
  if (substitute) return { ...part, source: substitute.source, sha256: substitute.sha256 }
  const fields = Object.entries(part).map(([name, value]) => [name, withArtifacts(value, version)])
  return Object.fromEntries(fields)
}

function namesOf(versions: readonly ProgramVersion[]): string {
  return versions.map(({ version }) => version).join(' or ')
}
