/** The blocks of a Nomad job, in the form in which hcl.ts and api-form.ts give them. */
import type { Field } from '../shared/field.ts'

export function blocks(within: Field | undefined, type: string): readonly Field[] {
  return within?.get(type)?.items() ?? []
}

/** A second block of the type stays unread, and so gets a note. */
export function block(within: Field | undefined, type: string): Field | undefined {
  return blocks(within, type)[0]
}

export function labelOf(field: Field): string {
  return field.get('label')?.text() ?? ''
}

/** Returns the field of the first block that has it. Those of the others are overridden, and need no note. */
export function inherited(
  nearestFirst: readonly (Field | undefined)[],
  name: string,
): Field | undefined {
  const [first, ...overridden] = nearestFirst.flatMap((each) => each?.get(name) ?? [])
  for (const each of overridden) each.accept()
  return first
}

/** Returns the fields of all blocks of the type, such as `env` or `meta`. */
export function pairsIn(within: Field | undefined, type: string): [string, Field][] {
  return blocks(within, type).flatMap((each) => [...each.entries()])
}

export function isContainer(task: Field): boolean {
  return ['docker', 'podman', 'containerd-driver'].includes(task.get('driver')?.text() ?? '')
}
