/** The order in which the jobs of a stack are submitted, and in which the tasks of one job start. */
import type { Field } from '../shared/field.ts'
import { dependenciesOf } from './project/project.ts'
import { ownerOf, type Service, type Stack } from './stack.ts'

type Dependencies = Iterable<readonly [name: string, field: Field]>

/** Returns the services of each job that was asked for, or that one of those needs. */
export function wantedJobs<T extends Service>(stack: Stack, services: readonly T[]): T[][] {
  const ownDependencies = (name: string): Dependencies => {
    const field = stack.services.get(name)!
    const owner = stack.owners.get(name)
    return [
      ...(owner ? [[owner, field.get('network_mode')!] as const] : []),
      ...dependenciesOf(field),
    ]
  }
  const ordered = inOrder([...stack.services.keys()], ownDependencies)
  const jobs = Map.groupBy(ordered, (name) => ownerOf(stack, name))
  const ofJob = (owner: string): Dependencies =>
    jobs
      .get(owner)!
      .flatMap((name) => [...ownDependencies(name)])
      .map(([name, field]) => [ownerOf(stack, name), field] as const)
      .filter(([name]) => name !== owner)
  const wanted = new Set(stack.project.wanted.map((name) => ownerOf(stack, name)))
  // A service that only comes along in the job of another one has dependencies, too.
  for (const owner of wanted)
    if ((jobs.get(owner)?.length ?? 0) > 1)
      addDependencies(owner, wanted, (it) => (jobs.has(it) ? ofJob(it) : []))
  const owners = inOrder([...jobs.keys()], ofJob).filter((owner) => wanted.has(owner))
  const serviceCalled = (name: string): T => services.find((each) => each.name === name)!
  return owners.map((owner) =>
    [owner, ...jobs.get(owner)!.filter((it) => it !== owner)].map(serviceCalled),
  )
}

function addDependencies(
  name: string,
  wanted: Set<string>,
  of: (name: string) => Dependencies,
): void {
  for (const [other] of of(name)) {
    if (wanted.has(other)) continue
    wanted.add(other)
    addDependencies(other, wanted, of)
  }
}

/** Each name comes after those that it depends on. A cycle is refused. */
function inOrder(names: readonly string[], of: (name: string) => Dependencies): string[] {
  const ordered = new Set<string>()
  const visit = (name: string, way: readonly string[]): void => {
    if (ordered.has(name)) return
    for (const [other, dependency] of of(name)) {
      if (way.includes(other))
        dependency.refuse(`These services wait for each other: ${[...way, other].join(' → ')}.`)
      else if (names.includes(other)) visit(other, [...way, other])
    }
    ordered.add(name)
  }
  for (const name of names) visit(name, [name])
  return [...ordered]
}
