/** A task that is a container of the node's Docker engine. */

import { misspelt } from '../../base/nearest.ts'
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
  user: described('The user at the registry.', text({ min: 1, max: 256 }), 'deploy'),
  password: described(
    'The secret that has the password or the token.',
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
    meant
      ? `must be written as ${meant}`
      : 'must be a capability of Linux, such as NET_ADMIN, or ALL',
  )
})

const capabilitiesSchema = object({
  add: described(
    'What the container gets besides those that the engine gives to all. Those that lead out of it, such as ' +
      '`SYS_ADMIN`, need a node that names them in `--capabilities`.',
    optional(list(capability, 64)),
    ['IPC_LOCK'],
  ),
  drop: described(
    'What is taken from it. With `ALL` it has only those of `add`.',
    optional(list(capability, 64)),
    ['ALL'],
  ),
})

const deviceSchema = object({
  source: described('The device on the node.', absolutePath, '/dev/fuse'),
  target: described(
    'Where the container finds it. If it is left out, it is the same as on the node.',
    optional(absolutePath),
    '/dev/modem',
  ),
  readOnly: described('Whether the container may only read it.', withDefault(boolean(), false)),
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

const mib = integer(1, 16_777_216)

const tmpfsSchema = object({
  target: described('Where the container finds it.', absolutePath, '/tmp'),
  size: described('The most that it holds, in MiB.', withDefault(mib, 64)),
})

const logsSchema = object({
  size: described(
    'The size in MiB at which the engine begins a new file. If it is left out, it is 10.',
    optional(integer(1, 1024)),
    50,
  ),
  files: described(
    'How many files the engine keeps. If it is left out, it is 3.',
    optional(integer(1, 100)),
    5,
  ),
  driver: described(
    'The log driver of the engine. If it is left out, it is `json-file`. `starling logs` also works with one that ' +
      'sends the lines elsewhere, since Docker 20.10 and later keep a copy. With `none` there are no logs.',
    optional(text({ min: 1, max: 256 })),
    'syslog',
  ),
  options: described(
    'The options of the driver. Everybody who may read the job sees them, so they are no place for secrets.',
    optional(dictionary(text({ max: 1024 }), 32, /^[A-Za-z0-9._-]{1,64}$/)),
    { tag: 'shop' },
  ),
})

const hostSchema = object({
  name: described('The name.', text({ min: 1, max: 253, pattern: /^[\w.-]+$/ }), 'db.example'),
  address: described('Its IP address.', text({ min: 1, max: 45 }), '10.0.0.7'),
})

export const dockerSchema = part({
  image: described(
    'The image. Without a tag it is `latest`. When the job is submitted, the tag is resolved to a digest, which ' +
      'every start of that version gets. Submit the job again to roll out what the tag stands for then.',
    text({ min: 1, max: 512 }),
    'nginx:1.27',
  ),
  args: described(
    "The arguments, in place of the image's own (`CMD` in a Dockerfile).",
    withDefault(list(argument, 256), []),
    ['-p', '{starling.containerPort.http}'],
  ),
  entrypoint: described(
    "The program, in place of the image's own (`ENTRYPOINT` in a Dockerfile).",
    optional(list(argument, 64)),
    ['/bin/server'],
  ),
  archive: described(
    'The SHA-256 of the image as a file, as `starling push --image` prints it. The node gets that file from the ' +
      'cluster, and needs no registry. Then `image` is only a name for people.',
    optional(digestSchema),
    '5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03',
  ),
  directory: described(
    'The working directory. If it is left out, it is that of the image.',
    optional(absolutePath),
    '/app',
  ),
  network: described(
    'The network of the container.',
    withDefault(
      choice({
        bridge: 'a network of its own, with the ports of the task published on the node',
        group:
          'one network for all tasks of the instance that say so. They reach each other at `localhost`, and their ' +
          'ports are published on the node',
        host: 'the network of the node, if that has `--host-network allow`',
        none: 'no network',
      }),
      'bridge',
    ),
  ),
  user: described(
    'The user, and the group if you like, in the container. If it is left out, it is that of the image.',
    optional(text({ min: 1, max: 64 })),
    '1000:1000',
  ),
  mounts: described(
    'Directories of the node and volumes that the container sees.',
    withDefault(list(mountSchema, 32), []),
    [{ source: 'web-data', target: '/var/lib/data' }],
  ),
  readOnly: described(
    'Whether the container may write only to its mounts.',
    withDefault(boolean(), false),
  ),
  pull: described(
    'When the image is pulled.',
    withDefault(
      choice({
        missing: 'if the node does not have it',
        always:
          'for each new container. A task that is restarted in its instance keeps the one that it has',
        possible: 'the same, but if the pull fails and the node has the image, it takes that',
        never: 'not at all: the start fails if the node does not have the image',
      }),
      'missing',
    ),
  ),
  // These came later. They have no defaults, so that older jobs keep their hashes.
  credentials: described(
    'Who pulls the image. If it is left out, the node uses what `docker login` has stored for the user of its agent.',
    optional(writtenAs('{ user: NAME, password: { secret: NAME } }', credentialsSchema)),
    { user: 'deploy', password: { secret: 'shop/registry' } },
  ),
  capabilities: described(
    'What root may do in the container. The names are those of Linux, without `CAP_`.',
    optional(writtenAs('{ add: [NET_ADMIN], drop: [MKNOD] }', capabilitiesSchema)),
    { drop: ['ALL'], add: ['NET_BIND_SERVICE'] },
  ),
  devices: described(
    'Devices of the node that the container may use. The node has to name each of them in `--host-paths`. ' +
      'Several containers can have the same. One that `resources.devices` or `resources.gpu` gives is refused here.',
    optional(list(writtenAs('{ source: /dev/fuse }', deviceSchema), 32)),
    [{ source: '/dev/fuse' }],
  ),
  ulimits: described(
    `Limits of each process, by name: ${ulimitNames.join(', ')}. One number is both the soft and the hard limit, ` +
      'sizes are in bytes, and -1 is no limit.',
    optional(writtenAs('{ nofile: 4096 }', ulimitsSchema)),
    { memlock: -1, nofile: { soft: 1024, hard: 4096 } },
  ),
  tmpfs: described(
    'Directories in memory, which are empty at each start. What is in them counts towards `resources.memory`. ' +
      'They belong to `user` if that is a number, and otherwise to root. Everybody may write there, but with ' +
      'runc before 1.1.8 only the owner.',
    optional(list(writtenAs('{ target: /tmp, size: 64 }', tmpfsSchema), 32)),
    [{ target: '/tmp' }],
  ),
  shmSize: described(
    'The size of `/dev/shm` in MiB. If it is left out, the engine gives 64. What is in it counts towards ' +
      '`resources.memory`.',
    optional(mib),
    256,
  ),
  logs: described('What the engine does with the output.', optional(logsSchema), {
    size: 50,
    files: 5,
  }),
  volumes: described(
    'The volumes of the job that the container sees. If it is left out, it sees all, each at its `path`.',
    optional(list(volumeMountSchema, 32)),
    [{ name: 'data', target: '/var/lib/data' }],
  ),
  directories: described(
    'Directories with files from variables and secrets, which the container can only read. They are in the memory ' +
      'of the node, and follow changes while the task runs: all files of one at once.',
    optional(list(directorySchema, 32)),
    [{ target: '/etc/server', files: [{ variable: 'shop/settings' }] }],
  ),
  envFrom: described(
    'Environment variables from bundles, as they are when the task starts. Later ones win, and `env` wins over all.',
    optional(list(envSourceSchema, 256)),
    [{ secret: 'shop/db', key: 'password', as: 'DB_PASSWORD' }],
  ),
  expand: described(
    'Whether `$(NAME)` stands for an environment variable, and `$$` for `$`, as in Kubernetes. `entrypoint` and ' +
      '`args` can name all of them, and everybody on the node can read those. The texts in `env` ' +
      'cannot name each other.',
    optional(boolean()),
  ),
  logins: described(
    'Secrets with a `config.json` of Docker, as their value or under the key `.dockerconfigjson`. The first that ' +
      'knows the registry pulls the image. Those that are not set are passed over.',
    optional(list(jobIdSchema, 8)),
    ['shop/registry'],
  ),
  limits: described('The same as `limits` of the task, which came later.', optional(limitsSchema), {
    memory: 512,
  }),
  hostname: described(
    'The name of the host in the container. What follows its first dot is the domain. A group has that of the task ' +
      'that starts first.',
    optional(fillableText(512)),
    'db-{starling.slot}',
  ),
  hasAddress: described(
    'For `network: group` in a job with `slotAddresses`: programs can also listen on the address of their slot. The ' +
      'task that starts first decides. The agent has to be root, and its node needs `nft`.',
    optional(boolean()),
  ),
  hosts: described(
    'More lines for `/etc/hosts`. A group has those of the task that starts first.',
    optional(list(hostSchema, 64)),
    [{ name: 'db.example', address: '10.0.0.7' }],
  ),
  sysctls: described(
    "Settings of the kernel for the container's own network and IPC.",
    optional(dictionary(text({ max: 256 }), 32, /^[a-z][\w./-]{0,127}$/)),
    { 'net.core.somaxconn': '1024' },
  ),
  groups: described(
    'More groups of the user, by number or name.',
    optional(list(text({ min: 1, max: 64 }), 64)),
    ['999'],
  ),
  nonRoot: described(
    'Whether the start fails unless the user, here or in the image, is a number other than 0.',
    optional(boolean()),
  ),
  fresh: described(
    'Whether each restart of the task gets a new container, without the files that the last one has written. Only ' +
      'the logs of the last two containers are kept.',
    optional(boolean()),
  ),
  noNewPrivileges: described(
    'Whether programs with the setuid bit, such as `sudo`, get no more rights than their caller.',
    optional(boolean()),
  ),
  stdin: described(
    'Keeps the input of the program open, for `kubectl attach`. If it is left out, the input is empty.',
    optional(choice({ open: 'as long as it runs', once: 'until the first client ends its input' })),
    'once',
  ),
  tty: described('Whether the program has a terminal.', optional(boolean())),
})

export type DockerSpec = Infer<typeof dockerSchema>
