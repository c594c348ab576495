/** The placeholders in the tags of a service. Every agent fills them in from the records of the instance. */
import type { AllocationBody } from '../allocation.ts'
import type { NodeBody } from '../node.ts'
import type { JobSpec } from './job.ts'
import { instanceOf } from './job-id.ts'
import { fillIn, namedLabels } from './placeholder.ts'
import type { ServiceSpec } from './service.ts'

/** Returns the names that the placeholders in these tags may have. */
export function tagPlaceholderNames(
  { tasks }: Pick<JobSpec, 'tasks'>,
  tags: readonly string[],
): string[] {
  const ports = tasks.flatMap((task) => task.ports.map(({ name }) => `port.${name}`))
  const labels = namedLabels(tags).map((name) => `label.${name}`)
  return ['slot', 'allocation', 'instance', 'node', ...ports, ...labels]
}

/** A label that the node lacks stays a placeholder. */
export function tagsOf(
  { tags }: Pick<ServiceSpec, 'tags'>,
  { id, slot, ports }: Pick<AllocationBody, 'id' | 'slot' | 'ports'>,
  node: Pick<NodeBody, 'name' | 'labels'> | undefined,
): readonly string[] {
  if (!tags.some((tag) => tag.includes('{starling.'))) return tags
  const values = Object.fromEntries([
    ['slot', `${slot}`],
    ['allocation', id],
    ['instance', instanceOf(id)],
    ['node', node?.name],
    ...Object.entries(ports).map(([name, port]) => [`port.${name}`, `${port}`]),
    ...Object.entries(node?.labels ?? {}).map(([name, value]) => [`label.${name}`, value]),
  ])
  return tags.map((tag) => fillIn(tag, values))
}
