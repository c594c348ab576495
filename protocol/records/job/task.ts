/** One program of a job: what runs, with which environment, resources, ports and checks. */

import type { Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import {
  boolean,
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  list,
  literal,
  object,
  omittable,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'

import { wholeGpu } from '../devices/amounts.ts'
import { artifactSchema, outsideOfTask } from './artifact.ts'
import { checkSchema } from './check.ts'
import { dockerSchema } from './docker.ts'
import { duration, durationMs } from './duration.ts'
import { fileSchema, pathProblem, signals } from './file.ts'
import { shortName } from './job-id.ts'
import { envName } from './mount.ts'
import { part } from './part.ts'
import { argument } from './placeholder.ts'
import { limitsSchema, requestSchema } from './resources.ts'
import { isBeside, roleSchema } from './role.ts'
import { textOrSecret } from './variable.ts'

const environment = dictionary(textOrSecret(argument), 256, envName)
const shellName = /^[A-Za-z_][A-Za-z0-9_]*$/
const hook = list(text({ max: 16_384 }), 64, 1)

const processSchema = part({
  command: described(
    'The program and its arguments. There is no shell between, unless the program is one, as in `[sh, -c, "a | b"]`.',
    list(argument, 256, 1),
    ['python3', '-m', 'http.server', '{starling.port.http}'],
  ),
  directory: described(
    "The working directory. If it is left out, it is the task's own directory, which is empty at first.",
    optional(text({ min: 1, max: 4096 })),
    '/srv/web',
  ),
  user: described(
    'The user of the node as whom the program runs. A node that isolates processes, as an installed one does, gives ' +
      'each folder a user of its own, and takes only the names of its `--process-users` here. On other nodes the ' +
      'default is the user of the agent. `unprivileged` is for programs that refuse to run as root: it is the user ' +
      'of the folder, or `nobody` in place of root.',
    optional(text({ min: 1, max: 64 })),
    'www-data',
  ),
})

const portSchema = object({
  name: described(
    'The name of the port, which no other port of the job has. The port `http` is `{starling.port.http}` in an ' +
      'argument and `$PORT_HTTP` in the environment.',
    shortName,
    'http',
  ),
  host: described(
    'The number of the port on the node. If it is left out, it is a free one. With a number, two instances never run ' +
      'on one node.',
    optional(integer(1, 65_535)),
    8080,
  ),
  stable: described(
    'Whether each slot keeps the number of the port wherever it runs. Its first instance gets a free one. Later the ' +
      'slot does not run on a node where that number is taken.',
    optional(boolean()),
    true,
  ),
  container: described(
    'The port on which the program in the container listens. If it is left out, it is the same as on the node.',
    optional(integer(1, 65_535)),
    80,
  ),
  protocol: described(
    'What the program speaks at this port. If it is left out, it is `tcp`.',
    optional(
      choice({ tcp: 'connections, as HTTP and databases use them', udp: 'single packets, as DNS' }),
    ),
    'udp',
  ),
})

export const taskSchema = refine(
  part({
    name: described(
      'The name of the task, which no other task of the job has.',
      shortName,
      'server',
    ),
    process: described(
      'Runs a program of the node. Each task has either `process` or `docker`.',
      optional(processSchema),
      { command: ['sleep', '60'] },
    ),
    docker: described(
      'Runs a container. Each task has either `process` or `docker`.',
      optional(dockerSchema),
      { image: 'nginx:1.27' },
    ),
    env: described(
      'Environment variables. The program gets numbers, `true` and `false` exactly as you write them. ' +
        '`{ secret: NAME }` stands for the value of a secret, `{starling.port.http}` for a port, and ' +
        '`{starling.var.shop/limit}` for a variable.',
      withDefault(environment, {}),
      {
        DEBUG: true,
        URL: 'http://{starling.host}:{starling.port.http}',
        KEY: { secret: 'shop/key' },
      },
    ),
    resources: described(
      'What the task asks for. The node keeps it free for the task.',
      omittable(requestSchema),
      { cpu: 500, memory: 256 },
    ),
    limits: described('What the task may use beyond its `resources`.', optional(limitsSchema), {
      memory: 512,
    }),
    files: described(
      'Files that are written before each start, such as the settings of the program.',
      optional(list(fileSchema, limits.filesPerTask)),
      [{ path: 'server.properties', text: 'port={starling.port.http}\n' }],
    ),
    ports: described(
      'The ports on which the task listens.',
      withDefault(list(portSchema, limits.portsPerTask), []),
      [{ name: 'http' }],
    ),
    checks: described(
      'How to tell whether the task is healthy. Without a check it is healthy while it runs.',
      withDefault(list(checkSchema, 8), []),
      [{ type: 'http', port: 'http', path: '/healthz' }],
    ),
    stopGrace: described(
      'How long the task has to end after its stop signal. Then it is killed. Before that signal, an instance of a ' +
        'service waits for its open requests, for this time at most.',
      withDefault(duration, '10s'),
    ),
    stopSignal: described(
      'The signal that asks the task to end. If it is left out, it is SIGTERM, or what the image asks for.',
      optional(literal(...signals)),
      'SIGINT',
    ),
    // Fields without a default in the schema came later. Agents that do not know them would refuse every job.
    role: described(
      'When the task runs. If it is left out, it is `main`.',
      optional(roleSchema),
      'init',
    ),
    artifacts: described(
      "Files that the node gets before the task starts, and puts into the task's directory. A cluster downloads each " +
        'of them once. If two have a file at the same path, the task gets that of the first.',
      optional(list(artifactSchema, limits.artifactsPerTask)),
      [
        {
          source: 'maven:org.postgresql:postgresql:42.7.4',
          sha256: '188976721ead8e8627eb6d8389d500dccc0c9bebd885268a3047180274a6031e',
          destination: 'lib/',
        },
      ],
    ),
    stopSignalTo: described(
      'Who gets the stop signal. If it is left out, it is `main`. A container has only that.',
      optional(
        choice({
          main: 'the main process. What is left of the task when that has ended is killed',
          all: 'the whole process group, as with Ctrl-C. A shell that does not `exec` its program needs this',
        }),
      ),
    ),
    stopDelay: described(
      'How long a task that is to stop goes on after its instance has left the services, and before it gets its stop ' +
        'signal. Clients that still know the instance are served until then. If it is left out, it is `2s` if the ' +
        'job has a service, and `0s` otherwise. Make it longer than clients remember an address. A process goes on ' +
        'for up to 5 s more while new connections come to its ports.',
      optional(duration),
      '10s',
    ),
    afterStart: described(
      'A command that runs beside the task right after each start. The task counts as started when that has ended ' +
        'with 0. If it fails, or takes more than five minutes, the start has failed.',
      optional(hook),
      ['/bin/warm-up'],
    ),
    beforeStop: described(
      'A command that runs beside the task before it gets its stop signal. Its time is taken from `stopGrace`.',
      optional(hook),
      ['nginx', '-s', 'quit'],
    ),
    startsFirst: described(
      'For a sidecar: it takes its turn among the `init` tasks, in the order of the list. Those behind it, and the ' +
        'main tasks, start when it runs and its checks for `startup` have passed.',
      optional(boolean()),
    ),
    mayFinish: described(
      'For a main task of a service: if it ends with 0 while another one goes on, it is not started again.',
      optional(boolean()),
    ),
    withoutEnv: described(
      'Environment variables of Starling that the task does not get. `own` are those such as `HOST` and ' +
        '`PORT_HTTP`, whose names do not begin with `STARLING_`. `services` are those such as `DB_SERVICE_HOST`. ' +
        '`token` are `STARLING_TOKEN` and `STARLING_API`.',
      optional(list(literal('own', 'services', 'token'), 3)),
      ['own'],
    ),
    revision: described(
      'Any text. Like every change of a task, another one replaces the instances.',
      optional(text({ max: 256 })),
      '2026-12-18',
    ),
  }),
  (value, path, complain) => {
    if ((value.process === undefined) === (value.docker === undefined))
      complain(path, 'must have exactly one of process and docker')
    if (value.limits !== undefined && value.docker?.limits !== undefined)
      complain(`${path}.docker.limits`, 'must be left out, since the task has limits')
    for (const name of ['cpu', 'memory'] as const)
      if ((value.limits?.[name] || Infinity) < value.resources[name])
        complain(
          `${path}.limits.${name}`,
          `must be at least resources.${name}, which is ${value.resources[name]}`,
        )
    if (value.startsFirst && value.role !== 'sidecar')
      complain(`${path}.startsFirst`, 'is only for a task with role: sidecar')
    for (const name of value.process ? Object.keys(value.env) : [])
      if (!shellName.test(name)) complain(`${path}.env.${name}`, 'is not a valid name')
    value.artifacts?.forEach(({ destination }, i) => {
      if (value.process && destination?.startsWith('/'))
        complain(`${path}.artifacts[${i}].destination`, outsideOfTask)
    })
    value.files?.forEach((file, i) => {
      const problem = pathProblem(file, value.docker !== undefined)
      if (problem !== undefined) complain(`${path}.files[${i}].path`, problem)
    })
    const ports = new Set(value.ports.map((port) => port.name))
    if (ports.size < value.ports.length) complain(`${path}.ports`, 'must have different names')
    if (!isBeside(value) && value.checks.length > 0)
      complain(`${path}.checks`, `must be left out: a task with role ${value.role} has to end`)
    value.checks.forEach((each, i) => {
      if (each.type === 'image' && value.docker === undefined)
        complain(
          `${path}.checks[${i}].type`,
          'must not be image, since a process has none: write a `command` check',
        )
      const port = value.ports.find(({ name }) => name === each.port)
      if (each.port !== undefined && port === undefined && value.docker?.network !== 'group')
        complain(`${path}.checks[${i}].port`, `names no port of this task`)
      if (port?.protocol === 'udp')
        complain(
          `${path}.checks[${i}].port`,
          'names a port for UDP, which only a `command` can check',
        )
    })
  },
)

export type TaskSpec = Infer<typeof taskSchema>

/** The most that the task gets, in millicores and MiB. 0 is no limit. */
export function limitsOf({
  resources,
  limits,
  docker,
}: Pick<TaskSpec, 'resources' | 'limits' | 'docker'>) {
  const { cpu = 0, memory = resources.memory } = limits ?? docker?.limits ?? {}
  return { cpu, memory }
}

/** The thousandths of a GPU that the tasks of a slot need at once. They all get the same GPU. */
export function gpuShareOf(tasks: readonly TaskSpec[]): number {
  let [beside, alone] = [0, 0]
  for (const task of tasks)
    if (isBeside(task)) beside += task.resources.gpuShare ?? 0
    else alone = Math.max(alone, task.resources.gpuShare ?? 0)
  return Math.max(beside, alone)
}

export function checkDevices(
  tasks: readonly TaskSpec[],
  path: string,
  complain: (path: string, message: string) => void,
): void {
  const share = gpuShareOf(tasks)
  if (share > wholeGpu)
    complain(path, `share one GPU, so their gpuShare must not add up to ${share}`)
  if (share > 0 && tasks.some(({ resources }) => resources.gpu > 0))
    complain(path, 'must ask either for whole GPUs or for a gpuShare, not for both')
}

/** Enough for clients that ask for the addresses once a second. */
export const stopDelayDefaultMs = 2000

/** How long the task goes on after everybody was told that its allocation stops. */
export function stopDelayMs(
  task: Pick<TaskSpec, 'stopDelay'> | undefined,
  hasService: boolean,
): Millis {
  if (task?.stopDelay !== undefined) return durationMs(task.stopDelay)
  return hasService ? stopDelayDefaultMs : 0
}
