/** The options of `docker run` that an app may name. One that is not known here might restrict it, and is refused. */

import type { Notes } from '../conversion.ts'
import { toMib } from '../values.ts'

export interface DockerOptions {
  user?: string
  hostname?: string
  directory?: string
  entrypoint?: string[]
  readOnly?: boolean
  shmSize?: number
  capabilities?: { add?: string[]; drop?: string[] }
  hosts?: { name: string; address: string }[]
  ulimits?: { [name: string]: { soft: number; hard: number } }
  sysctls?: { [name: string]: string }
  logs?: { driver?: string; options?: { [name: string]: string } }
  tmpfs?: { target: string; size: number | undefined }[]
  stopSignal?: string
  tty?: boolean
  env?: { [name: string]: string }
}

/** Returns the options that change, or undefined if the value has no form that the option takes. */
type Reader = (value: string, before: DockerOptions) => DockerOptions | undefined

function pairIn(value: string): { [name: string]: string } | undefined {
  const [, name, rest = ''] = /^([^=]+)=(.*)$/s.exec(value) ?? []
  return name === undefined ? undefined : { [name]: rest }
}

function capability(list: 'add' | 'drop'): Reader {
  return (value, { capabilities }) => {
    const names = [...(capabilities?.[list] ?? []), value.toUpperCase().replace(/^CAP_/, '')]
    return { capabilities: { ...capabilities, [list]: names } }
  }
}

const readers = new Map<string, Reader>(
  Object.entries({
    user: (user) => ({ user }),
    hostname: (hostname) => ({ hostname }),
    workdir: (directory) => ({ directory }),
    entrypoint: (program) => ({ entrypoint: [program] }),
    'read-only': (value) => ({ readOnly: value !== 'false' }),
    'stop-signal': (name) => ({ stopSignal: name.toUpperCase().replace(/^(SIG)?/, 'SIG') }),
    tmpfs: (value, { tmpfs = [] }) => {
      const [, target, size] = /^(\/[^:]*)(?::(?:rw,)?size=(\w+))?$/.exec(value) ?? []
      if (target === undefined) return undefined
      return { tmpfs: [...tmpfs, { target, size: size === undefined ? size : toMib(size) }] }
    },
    tty: (value) => ({ tty: value !== 'false' }),
    'cap-add': capability('add'),
    'cap-drop': capability('drop'),
    'log-driver': (driver, { logs }) => ({ logs: { ...logs, driver } }),
    'log-opt': (value, { logs }) =>
      pairIn(value) && { logs: { ...logs, options: { ...logs?.options, ...pairIn(value) } } },
    env: (value, { env }) => pairIn(value) && { env: { ...env, ...pairIn(value) } },
    sysctl: (value, { sysctls }) => pairIn(value) && { sysctls: { ...sysctls, ...pairIn(value) } },
    'shm-size': (value) => (toMib(value) ? { shmSize: toMib(value)! } : undefined),
    'add-host': (value, { hosts = [] }) => {
      const [, name, address = ''] = /^([^:]+):(.+)$/.exec(value) ?? []
      return name === undefined ? undefined : { hosts: [...hosts, { name, address }] }
    },
    ulimit: (value, { ulimits }) => {
      const [, name, soft, hard = soft] = /^(\w+)=(-?\d+)(?::(-?\d+))?$/.exec(value) ?? []
      if (name === undefined) return undefined
      return { ulimits: { ...ulimits, [name]: { soft: Number(soft), hard: Number(hard) } } }
    },
  } satisfies { [key: string]: Reader }),
)

/** A container does the same without these. */
const harmless = ['label', 'name', 'rm', 'init']

export function dockerOptionsOf(
  parameters: readonly { key: string; value: string }[],
  path: string,
  notes: Notes,
): DockerOptions {
  const options: DockerOptions = {}
  for (const [i, { key, value }] of parameters.entries()) {
    const [at, changed] = [`${path}[${i}]`, readers.get(key)?.(value, options)]
    if (changed !== undefined) Object.assign(options, changed)
    else if (harmless.includes(key))
      notes.warn(
        at,
        'Starling names, labels and removes its containers, and gives each an init process.',
      )
    else if (readers.has(key)) notes.refuse(at, `Starling does not accept this value for ${key}.`)
    else
      notes.refuse(at, `Starling has no ${key}. It accepts only ${[...readers.keys()].join(', ')}.`)
  }
  return options
}
