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
import { artifactSchema, outsideOfTask } from './artifact.ts'
import { checkSchema } from './check.ts'
import { wholeGpu } from './device-amounts.ts'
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
    'The program and its arguments, run without a shell. For a shell, write `[sh, -c, "a | b"]`.',
    list(argument, 256, 1),
    ['python3', '-m', 'http.server', '{starling.port.http}'],
  ),
  directory: described(
    'The working directory. Default: the task directory, which starts empty.',
    optional(text({ min: 1, max: 4096 })),
    '/srv/web',
  ),
  user: described(
    'The user to run as. A node with process isolation, such as an installed one, defaults to one user per folder ' +
      "and accepts only its `--process-users`. Other nodes default to the agent's user. `unprivileged` selects the " +
      "folder's user, or `nobody` instead of root.",
    optional(text({ min: 1, max: 64 })),
    'www-data',
  ),
  ownAddress: described(
    "With the mesh on, runs the instance's processes in a network namespace with its own IP address, which is then " +
      '`$HOST`. A job under a network policy always gets one.',
    optional(boolean()),
    true,
  ),
})

const bindSchema = text({
  max: 128,
  pattern: /^(\d{1,3}(\.\d{1,3}){3}|[0-9a-f]*:[0-9a-f:]+|\{starling\.label\.[\w./-]+\})$/,
  hint: 'must be an IP address, or {starling.label.NAME}',
})

const portSchema = object({
  name: described(
    'The port name, unique in the job. The port `http` is available as `{starling.port.http}` and `$PORT_HTTP`.',
    shortName,
    'http',
  ),
  host: described(
    'A fixed host port, which allows only one instance per node. Default: a free port.',
    optional(integer(1, 65_535)),
    8080,
  ),
  stable: described(
    'Keeps the first host port assigned to each instance index. The instance then runs only on nodes where that ' +
      'port is free.',
    optional(boolean()),
    true,
  ),
  container: described(
    'The port inside the container. Default: the host port.',
    optional(integer(1, 65_535)),
    80,
  ),
  protocol: described(
    'The transport protocol. Default: `tcp`.',
    optional(choice({ tcp: 'TCP connections', udp: 'UDP datagrams' })),
    'udp',
  ),
  public: described(
    'With the mesh on, opens the port to machines outside the cluster. Default: true for a fixed `host` port.',
    optional(boolean()),
    true,
  ),
  bind: described(
    "Opens a container's host port only at this IP address of the node, such as `127.0.0.1` or " +
      '`{starling.label.lan}`. Services reach such a port only with the mesh on.',
    optional(bindSchema),
    '127.0.0.1',
  ),
})

export type PortSpec = Infer<typeof portSchema>

/** With the mesh on, only members can reach the other ports. */
export function isPublished(port: Pick<PortSpec, 'host' | 'public' | 'bind'>): boolean {
  return port.bind === undefined && (port.public ?? port.host !== undefined)
}

export const taskSchema = refine(
  part({
    name: described('The task name, unique in the job.', shortName, 'server'),
    process: described(
      'Runs a process on the node. Set either `process` or `docker`.',
      optional(processSchema),
      { command: ['sleep', '60'] },
    ),
    docker: described(
      'Runs a container. Set either `process` or `docker`.',
      optional(dockerSchema),
      { image: 'nginx:1.27' },
    ),
    env: described(
      'Environment variables. Numbers and booleans are passed as written. Use `{ secret: NAME }` for a secret, ' +
        '`{starling.port.http}` for a port and `{starling.var.shop/limit}` for a variable.',
      withDefault(environment, {}),
      {
        DEBUG: true,
        URL: 'http://{starling.host}:{starling.port.http}',
        KEY: { secret: 'shop/key' },
      },
    ),
    resources: described(
      'Resource requests, which the node reserves for the task.',
      omittable(requestSchema),
      { cpu: 500, memory: 256 },
    ),
    limits: described('Resource limits, which may exceed the requests.', optional(limitsSchema), {
      memory: 512,
    }),
    files: described(
      'Files rendered from templates before each start.',
      optional(list(fileSchema, limits.filesPerTask)),
      [{ path: 'server.properties', text: 'port={starling.port.http}\n' }],
    ),
    ports: described(
      'The ports that the task listens on.',
      withDefault(list(portSchema, limits.portsPerTask), []),
      [{ name: 'http' }],
    ),
    checks: described(
      'Health checks. Without one, a running task is healthy.',
      withDefault(list(checkSchema, 8), []),
      [{ type: 'http', port: 'http', path: '/healthz' }],
    ),
    stopGrace: described(
      'The grace period between the stop signal and SIGKILL. Before the signal, a service instance also waits up ' +
        'to this long for open requests.',
      withDefault(duration, '10s'),
    ),
    stopSignal: described(
      "The stop signal. Default: the image's stop signal, or `SIGTERM`.",
      optional(literal(...signals)),
      'SIGINT',
    ),
    // Fields without a default in the schema came later. Agents that do not know them would refuse every job.
    role: described('When the task runs. Default: `main`.', optional(roleSchema), 'init'),
    artifacts: described(
      'Files fetched into the task directory before the task starts. The cluster downloads each once. If paths ' +
        'collide, the first artifact wins.',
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
      'Which processes get the stop signal. Default: `main`, the only option for containers.',
      optional(
        choice({
          main: 'the main process. Remaining processes are killed when it exits',
          all: 'the whole process group. A shell that does not `exec` its program needs this',
        }),
      ),
    ),
    stopDelay: described(
      'The delay between removal from services and the stop signal. Set it longer than clients cache addresses. ' +
        'Default: `2s` if the job has a service, otherwise `0s`. A process gets up to 5 s more while new connections ' +
        'arrive.',
      optional(duration),
      '10s',
    ),
    afterStart: described(
      'A hook command that runs after each start. The task counts as started only if it exits with 0 within five ' +
        'minutes. Otherwise the start fails. If the agent restarts meanwhile, the command runs again.',
      optional(hook),
      ['/bin/warm-up'],
    ),
    beforeStop: described(
      'A hook command that runs before the stop signal. Its time counts towards `stopGrace`.',
      optional(hook),
      ['nginx', '-s', 'quit'],
    ),
    handoff: described(
      'A command that must exit with 0 before a planned stop, while the task still serves. It gets the arguments ' +
        '`restart`, `remove COUNT` or `cancel`, and is repeated until it succeeds. Exit code 3 refuses a scale-down.',
      optional(hook),
      ['sh', 'handoff.sh'],
    ),
    startsFirst: described(
      'Starts a sidecar in list order among the `init` tasks. Later tasks and main tasks wait until it runs and ' +
        'passes its `startup` checks.',
      optional(boolean()),
    ),
    mayFinish: described(
      'Lets a main task of a service exit with 0 without a restart, while another main task still runs.',
      optional(boolean()),
    ),
    withoutEnv: described(
      'Built-in environment variables to omit. `own` covers those without the `STARLING_` prefix, such as `HOST` ' +
        'and `PORT_HTTP`. `services` covers those such as `DB_SERVICE_HOST`. `token` covers `STARLING_TOKEN` and ' +
        '`STARLING_API`.',
      optional(list(literal('own', 'services', 'token'), 3)),
      ['own'],
    ),
    revision: described(
      'An arbitrary string. Changing it replaces the instances.',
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
    const hasOwnNetwork = value.docker?.network === 'bridge' || value.docker?.network === 'group'
    value.ports.forEach((port, i) => {
      if (port.bind !== undefined && (!hasOwnNetwork || port.public))
        complain(
          `${path}.ports[${i}].bind`,
          'is only for a container with a network of its own, and a port that is not public',
        )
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
        complain(`${path}.checks[${i}].port`, 'names a UDP port, which only a `command` can check')
    })
  },
)

export type TaskSpec = Infer<typeof taskSchema>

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
    complain(path, 'must request either whole GPUs or a gpuShare, not both')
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
