/**
 * Which jars a Maven package needs to run, as `mvn dependency:list -DincludeScope=runtime` tells. Of two versions of
 * one thing, the one that is fewer steps away is taken, and of two that are equally far the first.
 */
import { ArtifactFailure } from '../sources/failure.ts'
import { type Machine, thisMachine } from '../sources/sources.ts'
import { type Dependency, keyOf, type Project, Projects } from './project.ts'

interface Step {
  readonly dependency: Dependency
  /** What needs it. */
  readonly from: string
  readonly exclusions: readonly string[]
}

/** `roots` are GROUP:ARTIFACT[:TYPE[:CLASSIFIER]]:VERSION. Returns the others that they need, in the same form. */
export async function dependenciesOf(
  roots: readonly string[],
  machine: Machine = thisMachine,
): Promise<string[]> {
  const projects = new Projects(machine)
  const found = new Map<string, Dependency>()
  let level: Step[] = roots.map((root) => ({
    ...{ dependency: readRoot(root), from: 'the job', exclusions: [] },
  }))
  while (level.length > 0) {
    const taken = level.filter((step) => {
      const key = keyOf(step.dependency)
      if (found.has(key)) return false
      requireVersion(step)
      found.set(key, step.dependency)
      return true
    })
    const read = taken.map(({ dependency }) => projects.read(projectOf(dependency)))
    const needed = await Promise.all(read)
    level = taken.flatMap((step, i) => nextOf(step, needed[i]!))
  }
  for (const root of roots) found.delete(keyOf(readRoot(root)))
  return [...found.values()].map(written)
}

function readRoot(root: string): Dependency {
  const parts = root.split(':')
  const [group = '', artifact = '', type = 'jar', classifier] = parts.slice(0, -1)
  const common = { scope: undefined, isOptional: false, exclusions: [] }
  return { ...common, group, artifact, type, classifier, version: parts.at(-1) }
}

/** What is only for tests, or optional, is nothing that others need. */
function nextOf({ dependency: from, exclusions }: Step, project: Project): Step[] {
  return project.dependencies.flatMap((declared) => {
    const managed = project.managed.get(keyOf(declared))
    const dependency = {
      ...declared,
      version: declared.version ?? managed?.version,
      scope: declared.scope ?? managed?.scope ?? 'compile',
      exclusions: [...declared.exclusions, ...(managed?.exclusions ?? [])],
    }
    const isNeeded = dependency.scope === 'compile' || dependency.scope === 'runtime'
    if (!isNeeded || dependency.isOptional || isExcluded(dependency, exclusions)) return []
    const all = [...exclusions, ...dependency.exclusions]
    return [{ dependency, from: projectOf(from), exclusions: all }]
  })
}

function isExcluded({ group, artifact }: Dependency, exclusions: readonly string[]): boolean {
  return exclusions.some((exclusion) => {
    const [otherGroup, otherArtifact] = exclusion.split(':')
    const fits = (pattern: string | undefined, name: string) => pattern === '*' || pattern === name
    return fits(otherGroup, group) && fits(otherArtifact, artifact)
  })
}

/** A range such as `[1.0,2.0)` would be another version tomorrow. */
function requireVersion({ dependency: { group, artifact, version }, from }: Step): void {
  if (version !== undefined && /^[A-Za-z0-9_][A-Za-z0-9._+-]*$/.test(version)) return
  const message =
    `${from} asks for ${group}:${artifact} in version ${version ?? 'none'}: ` +
    'add that package to the artifacts yourself, with one version'
  throw new ArtifactFailure('artifact-missing', message)
}

function projectOf({ group, artifact, version }: Dependency): string {
  return `${group}:${artifact}:${version}`
}

function written({ group, artifact, type, classifier, version }: Dependency): string {
  const middle = classifier !== undefined ? [type, classifier] : type === 'jar' ? [] : [type]
  return [group, artifact, ...middle, version].join(':')
}
