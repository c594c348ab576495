/**
 * Translates a program that Mesos would run into a task. Mesos frameworks, Marathon, Metronome and Chronos describe
 * the same program with different fields, and each converts its own into a `Program`.
 */
import { posix } from 'node:path'
import { leadsOutside } from '../../../../protocol/records/job/file.ts'
import { variableOf } from '../../../../protocol/records/job/placeholder.ts'
import type { Notes } from '../conversion.ts'
import { toDuration } from '../values.ts'
import { dockerOptionsOf } from './docker-parameters.ts'
import {
  type Mount,
  type Mounted,
  mountedOf,
  type Secrets,
  sandbox,
  secretNamed,
} from './mounts.ts'

export type Environment = { [name: string]: string | { readonly secret: string } }

/** A file that is downloaded into the sandbox. */
export interface Fetched {
  readonly uri: string
  readonly extract: boolean
  readonly executable: boolean
  readonly destPath?: string | undefined
}

export interface Fetching {
  /** Whether the job exists and was submitted as a native job, which has no sandbox. */
  readonly isNative: boolean
  /** Returns the SHA-256 of the file at a URL, or undefined if it has not been read. */
  digestOf(uri: string): string | undefined
}

type Limit = number | 'unlimited' | undefined

interface LinuxInfo {
  readonly seccomp?: { profileName?: string | undefined; unconfined: boolean } | undefined
  readonly ipcInfo?: { mode: 'PRIVATE' | 'SHARE_PARENT'; shmSize?: number | undefined } | undefined
}

export interface Image {
  readonly image: string
  readonly forcePullImage?: boolean | undefined
  readonly privileged?: boolean | undefined
  readonly parameters?: readonly { key: string; value: string }[] | undefined
  readonly pullConfig?: { secret: string } | undefined
  readonly credential?: unknown
}

export interface Program {
  readonly name: string
  /** Where the definition has these fields, for the notes. */
  readonly paths: { readonly [field in 'command' | 'image' | 'env' | 'fetch' | 'own']: string }
  readonly cmd?: string | undefined
  readonly args?: readonly string[] | undefined
  readonly overridesEntrypoint?: boolean | undefined
  readonly image?: Image | undefined
  /** Mesos would run the image without Docker, and with the sandbox as its working directory. */
  readonly isOfMesos?: boolean | undefined
  readonly network: 'host' | 'bridge' | 'group' | 'none'
  readonly resources: { cpus: number; mem: number; disk: number; gpus?: number }
  readonly limits?: { cpus?: Limit; mem?: Limit } | undefined
  readonly linuxInfo?: LinuxInfo | undefined
  readonly user?: string | undefined
  readonly env: Environment
  readonly secrets: Secrets
  readonly fetch: readonly Fetched[]
  readonly mounts: readonly Mount[]
  readonly graceSeconds?: number | undefined
  readonly tty?: boolean | undefined
}

export const shell = ['/bin/sh', '-c']
/** Only the task knows where its directory is. */
export const sandboxLine = 'export MESOS_SANDBOX="$PWD"; '
/** The first argument of a shell that links volumes, and then becomes the program. */
export const linker = 'link-volumes'

export function durationOfSeconds(seconds: number): string {
  return toDuration(Math.round(1000 * seconds))
}

export function taskOf(program: Program, fetching: Fetching, notes: Notes) {
  const { name, paths, cmd, args, image, resources, graceSeconds } = program
  if (cmd && args?.length) notes.refuse(paths.command, 'Give either a command or arguments.')
  if (!cmd && !args?.length && image === undefined)
    notes.refuse(paths.command, 'Give a command, arguments or an image.')
  const mounted = mountedOf(program.mounts, image !== undefined, program.secrets, notes)
  const runs: { env?: object } = image
    ? containerOf(program, image, mounted, notes)
    : processOf(program, mounted, notes)
  // Only a file makes the directory in a container.
  const needsSandbox = image && program.fetch.length === 0 && namesSandbox(program)
  return {
    name,
    ...runs,
    env: { ...runs.env, ...envOf(program, notes) },
    resources: {
      cpu: Math.round(1000 * resources.cpus),
      ...{ memory: Math.ceil(resources.mem), disk: Math.ceil(resources.disk) },
      gpu: resources.gpus ?? 0,
    },
    files: unlessEmpty([
      ...mounted.files,
      ...(needsSandbox ? [{ path: `${sandbox}/.keep`, text: '' }] : []),
    ]),
    artifacts: unlessEmpty(artifactsOf(program, fetching, notes)),
    stopGrace: graceSeconds === undefined ? undefined : durationOfSeconds(graceSeconds),
  }
}

export function unlessEmpty<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length === 0 ? undefined : list
}

/** A fetched script may name the sandbox, too. */
function scriptOf(cmd: string, { fetch }: Program): string {
  return cmd.includes('MESOS_SANDBOX') || fetch.length > 0 ? sandboxLine + cmd : cmd
}

function processOf(program: Program, { links }: Mounted, notes: Notes) {
  const { cmd, args = [], user, paths } = program
  const needsImage = 'Starling has this only for a container with an image.'
  if (program.tty) notes.warn(`${paths.own}tty`, needsImage)
  if (program.linuxInfo?.seccomp?.profileName)
    notes.refuse(`${linuxPathOf(program)}.seccomp`, noProfiles)
  else if (program.linuxInfo) notes.warn(linuxPathOf(program), needsImage)
  for (const name of Object.keys(program.env).filter((each) => /[.-]/.test(each)))
    notes.refuse(paths.env, `Only a container with an image can have the variable ${name}.`)
  const own = cmd ? [...shell, scriptOf(cmd, program)] : args
  const lines = links.map(
    ({ name }) => `ln -sfn -- "$${variableOf(`volume.${name}`)}" "$1" || exit; shift; `,
  )
  const before = [...shell, `${lines.join('')}exec "$@"`, linker, ...links.map(({ at }) => at)]
  const command = links.length === 0 ? own : [...before, ...own]
  // Mesos signals all processes of a task, so few commands `exec` their program.
  const process = { command, user: user || undefined }
  return { process, stopSignalTo: 'all', limits: limitsOf(program) } as object
}

function limitsOf({ limits }: Program) {
  const amount = (of: Limit, unit: number) => (of === 'unlimited' ? 0 : of && Math.ceil(of * unit))
  return limits && { cpu: amount(limits.cpus, 1000), memory: amount(limits.mem, 1) }
}

/** An app has this field within its container. */
function linuxPathOf({ paths }: Program): string {
  return `${paths.own || 'container.'}linuxInfo`
}

const noProfiles = 'Starling has no custom seccomp profiles, so it cannot enforce this one.'

function containerOf(program: Program, image: Image, mounted: Mounted, notes: Notes) {
  const { cmd, args, paths, linuxInfo, secrets } = program
  if (image.privileged)
    notes.refuse(
      `${paths.image}.privileged`,
      'This API runs no privileged containers. List what it needs with the parameter cap-add.',
    )
  if (image.credential !== undefined)
    notes.refuse(
      `${paths.image}.credential`,
      'Everybody who reads the app would see this password. Use pullConfig with a secret.',
    )
  const { profileName, unconfined } = linuxInfo?.seccomp ?? {}
  if (profileName) notes.refuse(`${linuxPathOf(program)}.seccomp`, noProfiles)
  else if (unconfined)
    notes.warn(
      `${linuxPathOf(program)}.seccomp`,
      "The Docker engine's default profile still applies.",
    )
  if (linuxInfo?.ipcInfo?.mode === 'SHARE_PARENT')
    notes.warn(`${linuxPathOf(program)}.ipcInfo`, 'Each container has shared memory of its own.')
  const { env, stopSignal, ...options } = dockerOptionsOf(
    image.parameters ?? [],
    `${paths.image}.parameters`,
    notes,
  )
  const given = unlessEmpty(args ?? [])
  const login = image.pullConfig?.secret
  const docker = {
    ...{ image: image.image, network: program.network, user: program.user || undefined },
    shmSize: linuxInfo?.ipcInfo?.shmSize,
    directory: directoryOf(program, options.directory, notes),
    ...options,
    ...(program.overridesEntrypoint ? { entrypoint: given } : { args: given }),
    ...(cmd && { entrypoint: shell, args: [cmd] }),
    pull: image.forcePullImage ? 'always' : 'missing',
    logins: login && [secretNamed(login, secrets, `${paths.image}.pullConfig`, notes)],
    limits: limitsOf(program),
    ...{ mounts: mounted.mounts, volumes: mounted.volumes, tty: program.tty || options.tty },
  }
  const hasSandbox = program.fetch.length > 0 || namesSandbox(program)
  return { docker, stopSignal, env: { ...(hasSandbox && { MESOS_SANDBOX: sandbox }), ...env } }
}

function namesSandbox({ cmd, args, env }: Program): boolean {
  return /MESOS_SANDBOX|\/mnt\/mesos\/sandbox/.test(JSON.stringify([cmd, args, env]))
}

/**
 * Mesos starts a program in its sandbox unless the image has a working directory, which is not known here. A command
 * that names something in the sandbox shows that it expects to be there.
 */
function directoryOf(program: Program, given: string | undefined, notes: Notes) {
  const { cmd, args = [], mounts, fetch, isOfMesos, paths } = program
  const within = mounts.flatMap(({ target }) => (target[0] === '/' ? [] : posix.normalize(target)))
  if (!isOfMesos || given !== undefined || within.length + fetch.length === 0) return undefined
  const line = cmd ?? args.join(' ')
  if (line !== '' && (fetch.length > 0 || within.some((path) => line.includes(path))))
    return sandbox
  const text = `Fetched files and relative volumes are in ${sandbox}, and the image starts in its own directory.`
  return notes.warn(paths.image, text)
}

function envOf({ env, secrets, paths }: Program, notes: Notes) {
  const entries = Object.entries(env).map(([name, value]) =>
    typeof value === 'string'
      ? [name, value]
      : [name, { secret: secretNamed(value.secret, secrets, `${paths.env}.${name}`, notes) }],
  )
  return Object.fromEntries(entries) as Environment
}

/** `name` is what the sandbox calls the file, unless it is unpacked. */
export function fetchedOf({ uri, extract, executable, destPath }: Fetched) {
  const name = destPath ?? posix.basename(uri.replace(/[?#].*/, ''))
  const isWanted = extract && !executable
  const unpack = isWanted && /\.(tar|tar\.gz|tgz|tar\.xz|txz|zip)$/.test(name)
  return { name, unpack, staysPacked: isWanted && !unpack && /\.(gz|bz2|tbz2|txz)$/.test(name) }
}

function artifactsOf(program: Program, fetching: Fetching, notes: Notes) {
  const { fetch, paths, image, mounts } = program
  // A native job has its files in the working directory of its container.
  const isInSandbox = image !== undefined && !fetching.isNative
  const all = fetch.flatMap((each, i) => {
    const path = `${paths.fetch}[${i}]`
    const sha256 = fetching.digestOf(each.uri)
    if (sha256 === undefined) {
      const text =
        'Starling fetches only by http and https here. `starling push` takes other files, and pullConfig ' +
        'the login for a registry.'
      return notes.refuse(path, text) ?? []
    }
    const { name, unpack, staysPacked } = fetchedOf(each)
    if (staysPacked)
      notes.warn(path, 'Starling does not unpack this format, so the task gets the archive.')
    // Mesos unpacks into the sandbox, whatever the archive is called there.
    const place = unpack ? undefined : each.destPath
    if (place !== undefined && leadsOutside(place))
      return notes.refuse(`${path}.destPath`, 'This must be within the sandbox.') ?? []
    const mounted = mounts.flatMap(({ file, target }) => (file === name ? target : []))
    return [isInSandbox ? `${sandbox}/${place ?? ''}` : place, ...mounted].map((destination) => ({
      ...{ source: each.uri, sha256 },
      ...{ unpack, destination },
    }))
  })
  // Of two files with one path a job keeps the first, and Mesos the last.
  return fetching.isNative ? all : all.reverse()
}
