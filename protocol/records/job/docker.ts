/** A task that is a container of the node's Docker engine. */

import { misspelt } from '../../base/nearest.ts'
import { mebibytes } from '../../base/quantity.ts'
import {
  boolean,
  choice,
  described,
  dictionary,
  type Infer,
  integer,
  list,
  object,
  optional,
  refine,
  type Schema,
  text,
  withDefault,
} from '../../base/schema.ts'
import { digestSchema } from './artifact.ts'
import { jobIdSchema } from './job-id.ts'
import {
  absolutePath,
  directorySchema,
  envSourceSchema,
  mountSchema,
  volumeMountSchema,
} from './mount.ts'
import { part } from './part.ts'
import { argument, fillableText } from './placeholder.ts'
import { limitsSchema } from './resources.ts'
import { secretReference } from './variable.ts'

/** People write these fields as they know them from `docker run`, so the refusal shows the form that is meant. */
function writtenAs<T>(form: string, schema: Schema<T>): Schema<T> {
  return {
    ...schema,
    read(value, path, issues) {
      const isMap = typeof value === 'object' && value !== null && !Array.isArray(value)
      if (!isMap) issues.push({ path, message: `must be written as ${form}` })
      return schema.read(value, path, isMap ? issues : [])
    },
  }
}

const credentialsSchema = object({
  user: described('The registry user.', text({ min: 1, max: 256 }), 'deploy'),
  password: described(
    'The secret with the password or token.',
    writtenAs(
      '{ secret: NAME }, since others can read the job; `starling secret set NAME` sets it',
      secretReference,
    ),
    { secret: 'shop/registry' },
  ),
})

const capabilityNames = (
  'ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN DAC_OVERRIDE DAC_READ_SEARCH ' +
  'FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN ' +
  'NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON SETFCAP SETGID SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT ' +
  'SYS_CHROOT SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM'
).split(' ')

const capability = refine(text({ min: 1, max: 32 }), (name, path, complain) => {
  if (capabilityNames.includes(name)) return
  const meant = misspelt(name.toUpperCase().replace(/^CAP_/, ''), capabilityNames)
  complain(
    path,
    meant ? `must be written as ${meant}` : 'must be a Linux capability, such as NET_ADMIN, or ALL',
  )
})

const capabilitiesSchema = object({
  add: described(
    "Capabilities to add to Docker's defaults. Those that allow a container escape, such as `SYS_ADMIN`, must be " +
      "in the node's `--capabilities`.",
    optional(list(capability, 64)),
    ['IPC_LOCK'],
  ),
  drop: described(
    'Capabilities to remove. `ALL` leaves only those in `add`.',
    optional(list(capability, 64)),
    ['ALL'],
  ),
})

const deviceSchema = object({
  source: described('The device path on the node.', absolutePath, '/dev/fuse'),
  target: described(
    'The path in the container. Default: `source`.',
    optional(absolutePath),
    '/dev/modem',
  ),
  readOnly: described('Makes the device read-only.', withDefault(boolean(), false)),
})

const ulimitNames = `core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime
  sigpending stack`.split(/\s+/)

const limit = integer(-1, Number.MAX_SAFE_INTEGER)

const softAndHard = refine(
  object({ soft: limit, hard: limit }),
  ({ soft, hard }, path, complain) => {
    if (hard !== -1 && (soft === -1 || soft > hard))
      complain(`${path}.soft`, 'must not be more than hard')
  },
)

const ulimit: Schema<number | Infer<typeof softAndHard>> = {
  json: { title: 'limit', anyOf: [limit.json, softAndHard.json] },
  read(value, path, issues) {
    const form = 'a number, with -1 for no limit, or as { soft: 1024, hard: 4096 }'
    const schema = typeof value === 'number' ? limit : writtenAs(form, softAndHard)
    return schema.read(value, path, issues)
  },
}

const ulimitsSchema = refine(dictionary(ulimit, ulimitNames.length), (ulimits, path, complain) => {
  for (const name of Object.keys(ulimits))
    if (!ulimitNames.includes(name))
      complain(`${path}.${name}`, `must be one of ${ulimitNames.join(', ')}`)
})

const mib = mebibytes(1, 16_777_216)

const tmpfsSchema = object({
  target: described('The mount path.', absolutePath, '/tmp'),
  size: described('The size limit in MiB.', withDefault(mib, 64)),
  noExec: described('Prevents running programs from it.', optional(boolean())),
})

const logsSchema = object({
  size: described(
    'The size in MiB at which a log file is rotated. Default: 10.',
    optional(mebibytes(1, 1024)),
    50,
  ),
  files: described('How many log files are kept. Default: 3.', optional(integer(1, 100)), 5),
  driver: described(
    'The Docker log driver. Default: `json-file`. `starling logs` also works with remote drivers on Docker 20.10 ' +
      'or later. `none` disables logs.',
    optional(text({ min: 1, max: 256 })),
    'syslog',
  ),
  options: described(
    'Log driver options, visible to anyone who can read the job.',
    optional(dictionary(text({ max: 1024 }), 32, /^[A-Za-z0-9._-]{1,64}$/)),
    { tag: 'shop' },
  ),
})

const hostSchema = object({
  name: described('The hostname.', text({ min: 1, max: 253, pattern: /^[\w.-]+$/ }), 'db.example'),
  address: described('The IP address.', text({ min: 1, max: 45 }), '10.0.0.7'),
})

export const logDirectories = ['pods', 'containers'] as const

/** The path that a node's policy has to allow for `logMounts`. */
export const podLogsPath = '/var/log/pods'

const logMountSchema = object({
  source: described(
    'The directory.',
    choice({
      pods: 'the files `NAMESPACE_POD_UID/CONTAINER/RESTARTS.log`, in CRI format',
      containers: 'a link to each of those. It needs `pods` mounted beside it',
    }),
    'pods',
  ),
  target: described('The mount path.', absolutePath, '/var/log/pods'),
})

const upstreamSchema = object({
  port: described('The TCP port at 127.0.0.1.', integer(1, 65_535), 5432),
  to: described(
    'The service, as a placeholder. The start fails while the service does not exist.',
    fillableText(128),
    '{starling.service.db}',
  ),
})

const loopbackSchema = object({
  upstreams: described(
    "Ports of 127.0.0.1 that lead to services of the job's folder.",
    optional(list(upstreamSchema, 64)),
    [{ port: 5432, to: '{starling.service.db}' }],
  ),
  ports: described(
    'TCP ports of the container whose incoming connections go to 127.0.0.1, for a program that listens only there.',
    optional(list(integer(1, 65_535), 32)),
    [8080],
  ),
})

export const dockerSchema = part({
  image: described(
    'The container image. The tag (default `latest`) is pinned to a digest at submission. Resubmit the job to roll ' +
      'out a tag that has moved.',
    text({ min: 1, max: 512 }),
    'nginx:1.27',
  ),
  args: described("Overrides the image's `CMD`.", withDefault(list(argument, 256), []), [
    '-p',
    '{starling.containerPort.http}',
  ]),
  entrypoint: described("Overrides the image's `ENTRYPOINT`.", optional(list(argument, 64)), [
    '/bin/server',
  ]),
  archive: described(
    'The SHA-256 that `starling push --image` prints. Nodes load the image from the cluster instead of a registry, ' +
      'and `image` is only a display name.',
    optional(digestSchema),
    '5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03',
  ),
  directory: described("Overrides the image's working directory.", optional(absolutePath), '/app'),
  network: described(
    'The network mode.',
    withDefault(
      choice({
        bridge: "a private network namespace, with the task's ports published on the node",
        group:
          "like `bridge`, but the instance's `group` tasks share the namespace and `localhost`, as in a pod",
        host: 'the host network. The node needs `--host-network allow`',
        none: 'no network',
      }),
      'bridge',
    ),
  ),
  user: described(
    "Overrides the image's user, and optionally its group.",
    optional(text({ min: 1, max: 64 })),
    '1000:1000',
  ),
  mounts: described(
    'Host paths and Docker volumes to mount.',
    withDefault(list(mountSchema, 32), []),
    [{ source: 'web-data', target: '/var/lib/data' }],
  ),
  readOnly: described('Makes the root file system read-only.', withDefault(boolean(), false)),
  pull: described(
    'The image pull policy.',
    withDefault(
      choice({
        missing: 'pulls if the node lacks the image',
        always: 'pulls for each new container, but not when a task restarts in its existing one',
        possible: 'like `always`, but uses the local image if the pull fails',
        never: 'fails the start if the node lacks the image',
      }),
      'missing',
    ),
  ),
  // These came later. They have no defaults, so that older jobs keep their hashes.
  credentials: described(
    "Registry credentials. Default: the `docker login` of the agent's user.",
    optional(writtenAs('{ user: NAME, password: { secret: NAME } }', credentialsSchema)),
    { user: 'deploy', password: { secret: 'shop/registry' } },
  ),
  capabilities: described(
    'Linux capabilities, without the `CAP_` prefix.',
    optional(writtenAs('{ add: [NET_ADMIN], drop: [MKNOD] }', capabilitiesSchema)),
    { drop: ['ALL'], add: ['NET_BIND_SERVICE'] },
  ),
  devices: described(
    "Host devices, which containers may share. Each must be in the node's `--host-paths`. Devices allocated " +
      'through `resources.devices` or `resources.gpu` are rejected.',
    optional(list(writtenAs('{ source: /dev/fuse }', deviceSchema), 32)),
    [{ source: '/dev/fuse' }],
  ),
  ulimits: described(
    `Per-process limits: ${ulimitNames.join(', ')}. One number sets both the soft and hard limit. Sizes are in ` +
      'bytes, and -1 is unlimited.',
    optional(writtenAs('{ nofile: 4096 }', ulimitsSchema)),
    { memlock: -1, nofile: { soft: 1024, hard: 4096 } },
  ),
  tmpfs: described(
    'In-memory directories, which start empty and count towards `resources.memory`. The owner is `user` if ' +
      'numeric, otherwise root. They are world-writable with runc 1.1.8 or later.',
    optional(list(writtenAs('{ target: /tmp, size: 64 }', tmpfsSchema), 32)),
    [{ target: '/tmp' }],
  ),
  shmSize: described(
    'The size of `/dev/shm` in MiB. Default: 64. Its contents count towards `resources.memory`.',
    optional(mib),
    256,
  ),
  logs: described('Log rotation and the log driver.', optional(logsSchema), {
    size: 50,
    files: 5,
  }),
  volumes: described(
    'The job volumes to mount. Default: all, each at its `path`.',
    optional(list(volumeMountSchema, 32)),
    [{ name: 'data', target: '/var/lib/data' }],
  ),
  directories: described(
    'Read-only, in-memory directories of files from variables and secrets. Each is updated atomically while the ' +
      'task runs.',
    optional(list(directorySchema, 32)),
    [{ target: '/etc/server', files: [{ variable: 'shop/settings' }] }],
  ),
  envFrom: described(
    'Environment variables from the keys of variables and secrets, read at task start. Later entries win, and ' +
      '`env` overrides them all.',
    optional(list(envSourceSchema, 256)),
    [{ secret: 'shop/db', key: 'password', as: 'DB_PASSWORD' }],
  ),
  expand: described(
    'Expands `$(NAME)` to an environment variable and `$$` to `$`, as in Kubernetes. `entrypoint` and `args` can ' +
      'reference any variable, which exposes it to all users of the node. `env` values cannot reference each other.',
    optional(boolean()),
  ),
  logins: described(
    'Image pull secrets that hold a Docker `config.json`, directly or under the key `.dockerconfigjson`. The first ' +
      'that matches the registry is used. Missing secrets are skipped.',
    optional(list(jobIdSchema, 8)),
    ['shop/registry'],
  ),
  limits: described("An alias for the task's `limits`.", optional(limitsSchema), {
    memory: 512,
  }),
  hostname: described(
    'The hostname. The part after the first dot is the domain. In a network group, the first task to start sets it.',
    optional(fillableText(512)),
    'db-{starling.slot}',
  ),
  hasAddress: described(
    "With `network: group` and `slotAddresses`, lets programs bind to the instance's virtual IP. The first task to " +
      "start sets it. It needs a root agent and `nft`. With the mesh on, `{starling.address}` is the instance's own " +
      'address instead.',
    optional(boolean()),
  ),
  sharesProcesses: described(
    "With `network: group`, the instance's tasks see and can signal each other's processes. All of them need it.",
    optional(boolean()),
  ),
  loopback: described(
    "With `network: group`, connects the group's 127.0.0.1 with the cluster, as a sidecar proxy would. It needs a " +
      'root agent and `nft`.',
    optional(loopbackSchema),
    { upstreams: [{ port: 5432, to: '{starling.service.db}' }] },
  ),
  logMounts: described(
    "Read-only directories with the logs of all tasks on the node, laid out as a kubelet's are, for a log collector. " +
      "The node's `--host-paths` must cover `/var/log/pods`, although the machine's own `/var/log` is not touched.",
    optional(list(logMountSchema, 8, 1)),
    [{ source: 'pods', target: '/var/log/pods' }],
  ),
  hosts: described(
    'Extra `/etc/hosts` entries. In a network group, the first task to start sets them.',
    optional(list(hostSchema, 64)),
    [{ name: 'db.example', address: '10.0.0.7' }],
  ),
  sysctls: described(
    "Kernel parameters for the container's network and IPC namespaces.",
    optional(dictionary(text({ max: 256 }), 32, /^[a-z][\w./-]{0,127}$/)),
    { 'net.core.somaxconn': '1024' },
  ),
  groups: described(
    'Supplementary groups, by GID or name.',
    optional(list(text({ min: 1, max: 64 }), 64)),
    ['999'],
  ),
  nonRoot: described(
    'Fails the start unless the user, here or in the image, is a non-zero numeric UID.',
    optional(boolean()),
  ),
  fresh: described(
    "Recreates the container on each restart, discarding its files. Only the last two containers' logs are kept.",
    optional(boolean()),
  ),
  inPlace: described(
    'A new `image` replaces only this container, in all running instances at once and without a rollout. ' +
      'Its tag is not pinned to a digest. Implies `fresh`.',
    optional(boolean()),
  ),
  resultFile: described(
    "A file that the container may write. When it ends, the first 4 KiB become the task's `result`, and 12 KiB " +
      'for all tasks together. Implies `fresh`.',
    optional(absolutePath),
    '/tmp/result',
  ),
  privileged: described(
    "Gives the container all capabilities and devices, and so control of its node. The image must be in the node's " +
      '`--privileged-images`.',
    optional(boolean()),
  ),
  noNewPrivileges: described(
    'Prevents privilege escalation through setuid programs such as `sudo`.',
    optional(boolean()),
  ),
  stdin: described(
    'Keeps standard input open for `kubectl attach`. By default it is empty.',
    optional(choice({ open: 'while the program runs', once: 'until the first client closes it' })),
    'once',
  ),
  tty: described('Allocates a terminal.', optional(boolean())),
})

export type DockerSpec = Infer<typeof dockerSchema>
