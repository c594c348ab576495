/**
 * Nomad fills `${attr.cpu.arch}` into an artifact or an image on each node. Here those are the same for all instances,
 * so the job gets one architecture, and a constraint that keeps it on such nodes.
 */
import { type Field, textsIn } from '../shared/field.ts'
import { block, blocks } from './blocks.ts'

export const architectureName = 'attr.cpu.arch'

/** Returns undefined if the group needs no fixed architecture. */
export function architectureOf(job: Field, group: Field): string | undefined {
  const tasks = blocks(group, 'task')
  const names = (field: Field): boolean =>
    textsIn(field).some((text) => text.includes(`\${${architectureName}}`))
  const user = tasks
    .flatMap((task) =>
      [...blocks(task, 'artifact'), block(task, 'config')?.get('image') ?? []].flat(),
    )
    .find(names)
  if (user === undefined) return undefined
  const constraints = [job, group, ...tasks]
    .flatMap((level) => blocks(level, 'constraint'))
    .filter(names)
  const isEqual = (each: Field): boolean =>
    ['=', '==', 'is'].includes(each.get('operator')?.text() ?? '=')
  const required = constraints.find(isEqual)?.get('value')?.text()
  // Any other condition may exclude the architecture that would be chosen.
  if (constraints.length > 0) return required
  user.remark(
    'This is for amd64, so the job runs only on nodes with the label cpu.arch=amd64: see `starling label`. ' +
      'Make a copy of the job for each other architecture.',
  )
  return 'amd64'
}
