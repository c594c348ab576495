/**
 * The labels of a container say which task it is and whose. By them the next agent finds its tasks again, and
 * agents that share one engine leave each other's containers alone.
 */
import { isPlainObject } from '../../../../../protocol/base/schema.ts'
import { attempt } from '../../../../base/attempt.ts'
import type { TaskRef } from '../../runtime.ts'

export interface Labelled extends TaskRef {
  readonly cluster: string
  /** Id of the member. */
  readonly node: string
  readonly job: string
  readonly slot: number
  /** Host ports of the whole allocation by name. */
  readonly ports: { readonly [name: string]: number }
}

/** On a volume of the engine, this label names the folder for which it was made: `/shop`, or `/` for none. */
export const folderLabel = 'starling.folder'

/** The name in the job, on a container that was made of a digest. The policy of the node goes by that name. */
export const tagLabel = 'starling.image'

export function labelsOf(of: Labelled): { [label: string]: string } {
  return {
    'starling.cluster': of.cluster,
    'starling.node': of.node,
    'starling.allocation': of.allocation,
    'starling.job': of.job,
    'starling.slot': String(of.slot),
    'starling.task': of.task,
    'starling.ports': JSON.stringify(of.ports),
  }
}

/** Returns undefined if a label is missing, as in the containers of others. */
export function readLabels(
  labels: { readonly [label: string]: string } | undefined,
): Labelled | undefined {
  const read = (name: string): string | undefined => labels?.[`starling.${name}`]
  const [cluster, node, allocation] = [read('cluster'), read('node'), read('allocation')]
  const [job, task] = [read('job'), read('task')]
  if (cluster === undefined || node === undefined || allocation === undefined) return undefined
  if (job === undefined || task === undefined) return undefined
  const ports = readPorts(read('ports'))
  return { cluster, node, allocation, job, task, slot: Number(read('slot') ?? 0), ports }
}

function readPorts(text: string | undefined): { [name: string]: number } {
  const ports: unknown = attempt(() => JSON.parse(text ?? '{}'))
  if (!isPlainObject(ports)) return {}
  const entries = Object.entries(ports).filter(([, port]) => Number.isSafeInteger(port))
  return Object.fromEntries(entries) as { [name: string]: number }
}

/** The filter with which the engine lists only the containers of this node. */
export function labelFilter(node: string, allocation?: string): string[] {
  const filter = [`starling.node=${node}`]
  return allocation === undefined ? filter : [...filter, `starling.allocation=${allocation}`]
}

export function containerName(ref: TaskRef): string {
  return `starling-${ref.allocation}-${ref.task}`
}

/** The container that a task with `fresh` had before the present one. It is kept for its log. */
export function previousName(ref: TaskRef): string {
  return `${containerName(ref)}_previous`
}

/** The container that holds the network of an allocation. No task has a `_` in its name. */
export function holderName(allocation: string): string {
  return `starling-${allocation}_network`
}

interface Listed {
  readonly Labels: { readonly [label: string]: string }
}

/** `container` is one of this node. */
export function isHolder(container: Listed): boolean {
  return container.Labels['starling.task'] === undefined
}

export function allocationOf(container: Listed): string {
  return container.Labels['starling.allocation'] ?? ''
}

/** The containers that are tasks of this cluster. */
export function tasksAmong<C extends Listed>(
  listed: readonly C[],
  cluster: string,
): (C & { ref: TaskRef })[] {
  return listed.flatMap((container) => {
    const labels = readLabels(container.Labels)
    if (labels?.cluster !== cluster) return []
    return { ...container, ref: { allocation: labels.allocation, task: labels.task } }
  })
}

/** Lists the host ports that the job binds to one address, separated by commas. */
export const boundLabel = 'starling.bound'
