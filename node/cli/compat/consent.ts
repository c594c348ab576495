/** Finds all that the services of a stack ask for and that the policies of their nodes forbid. */
import { check } from '../../../protocol/base/schema.ts'
import { isInside, pathOf } from '../../../protocol/placement/fit/policy/paths.ts'
import {
  describeForbidden,
  entryFor,
  forbiddenBy,
  toWord,
  type Wish,
} from '../../../protocol/placement/fit/policy/rules.ts'
import { wishesOfJob } from '../../../protocol/placement/fit/policy/wishes.ts'
import { type JobSpec, jobSchema } from '../../../protocol/records/job/job.ts'
import type { Policy } from '../../../protocol/records/policy.ts'
import type { StackJob } from '../../compat/compose/translate.ts'

export interface PolicyNode {
  readonly name: string
  readonly policy?: Policy | undefined
}

export interface Obstacle {
  readonly service: string
  readonly node: string
  readonly wish: Wish
  /** What `starling allow` has to be given. Undefined if that command does not help. */
  readonly entry: string | undefined
  readonly message: string
}

/** `nodes` are those that run containers, the preferred one first. A service that one of them allows has none. */
export function obstaclesOf(
  jobs: readonly Pick<StackJob, 'service' | 'job'>[],
  nodes: readonly PolicyNode[],
): Obstacle[] {
  return jobs.flatMap(({ service, job }) => {
    const read = check(jobSchema, JSON.parse(JSON.stringify(job)))
    if (!read.ok || read.value.count === 0) return []
    const byNode = nodes
      .filter(({ name }) => mayRunOn(read.value, name))
      .map((node) => obstaclesAt(node, service, wishesOfJob(read.value)))
    return byNode.toSorted((a, b) => a.length - b.length)[0] ?? []
  })
}

function mayRunOn({ constraints }: JobSpec, node: string): boolean {
  return constraints.every(
    ({ attribute, operator, value }) =>
      attribute !== 'node.name' || operator !== '=' || value === node,
  )
}

function obstaclesAt(
  { name: node, policy }: PolicyNode,
  service: string,
  wishes: readonly Wish[],
): Obstacle[] {
  if (policy === undefined) return []
  return wishes
    .filter((wish) => forbiddenBy(policy, [wish]) !== undefined)
    .map((wish) => {
      const { message } = describeForbidden(wish, node, policy)
      return { service, node, wish, entry: entryFor(wish, policy), message }
    })
}

/** Returns a line for each obstacle, and then for each node the one command that allows all of its paths. */
export function describeObstacles(obstacles: readonly Obstacle[], project: string): string[] {
  const lines = obstacles.map(({ service, node, wish, entry, message }) => {
    if (entry === undefined) return `${service}: ${message}`
    const use = wish.rule === 'device' ? 'uses the device' : wish.isReadOnly ? 'reads' : 'may write'
    return `${service} ${use} ${wish.value}, which ${node} does not allow`
  })
  const ofPaths = obstacles.filter(({ entry }) => entry !== undefined)
  const commands = [...Map.groupBy(ofPaths, ({ node }) => node)].map(([node, own]) => {
    const entries = fewest(own.map(({ entry }) => entry!))
    return `to allow the paths, run this on ${node}: starling allow ${entries.map(toWord).join(' ')}`
  })
  const mayTravel = ofPaths.some(({ wish }) => !wish.isReadOnly && isInside(project, wish.value))
  const hint = 'a path of the project that services only read needs no consent if it has :ro'
  return [...new Set(lines), ...commands, ...(mayTravel ? [hint] : [])]
}

/** Leaves out the entries that another one covers. */
function fewest(entries: readonly string[]): string[] {
  const distinct = [...new Set(entries)]
  const covers = (wide: string, narrow: string): boolean =>
    wide !== narrow &&
    isInside(pathOf(wide), pathOf(narrow)) &&
    (pathOf(wide) === wide || pathOf(narrow) !== narrow)
  return distinct.filter((entry) => !distinct.some((other) => covers(other, entry)))
}
