/** Describes the specification of a task. */
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { limitsOf } from '../../../protocol/records/job/task-limits.ts'
import { bytes, cores } from '../../client/units.ts'

type Fact = readonly [name: string, text: string]

const checkNames = {
  startup: 'Startup',
  readiness: 'Readiness',
  liveness: 'Liveness',
  service: 'Service',
  alert: 'Alert',
}

export function factsOfTask(task: TaskSpec): Fact[] {
  const { docker, process, resources, checks } = task
  const { cpu, memory } = limitsOf(task)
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
