/** Describes the specification of a task. */
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { bytes, cores } from '../../client/units.ts'

type Fact = readonly [name: string, text: string]

const checkNames = {
  startup: 'Startup',
  readiness: 'Readiness',
  liveness: 'Liveness',
  service: 'Service',
}

export function factsOfTask({ docker, process, resources, limits, checks }: TaskSpec): Fact[] {
  // As in `limitsOf`, whose import would add the job schema to the console.
  const { cpu = 0, memory = resources.memory } = limits ?? docker?.limits ?? {}
  return [
    docker ? ['Image', docker.image] : ['Command', process?.command.join(' ') ?? ''],
    ['CPU', `${cores(resources.cpu)} reserved, ${cpu ? `limit ${cores(cpu)}` : 'no limit'}`],
    [
      'Memory',
      `${bytes(resources.memory)} reserved, ${memory ? `limit ${bytes(memory)}` : 'no limit'}`,
    ],
    ...checks.map(
      (check): Fact => [
        `${check.for ? checkNames[check.for] : 'Health'} check`,
        `${targetOf(check)}, every ${check.interval}`,
      ],
    ),
  ]
}

function targetOf({ type, command, path, port }: TaskSpec['checks'][number]): string {
  if (command) return command.join(' ')
  return `${type.toUpperCase()}${type === 'http' ? ` ${path}` : ''} on port ${port}`
}
