/**
 * What containers may reach of the machine, as its operator has said. A mount is not the only way to a file:
 * the device of a disk, some capabilities, and the options of log drivers lead there, too.
 */
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import { RuntimeFailure } from '../runtime.ts'

/** Those that the engine gives to all, and those that lead to no file outside of the container. */
const confined = (
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID ' +
  'SYS_CHROOT IPC_LOCK IPC_OWNER LEASE NET_ADMIN NET_BROADCAST SYS_NICE SYS_RESOURCE'
).split(' ')

/** Throws if the container would reach more of the machine than it may. */
export async function requireAccess(
  spec: DockerSpec,
  allowed: readonly string[] | undefined,
): Promise<void> {
  for (const { source } of spec.devices ?? []) await requireDevice(source, allowed)
  if (allowed === undefined) return
  await requireHostPaths(
    [...spec.mounts.map(({ source }) => source), ...pathsOfLogs(spec)],
    allowed,
  )
  const wide = spec.capabilities?.add?.find(
    (name) => !confined.includes(name) || (name === 'NET_ADMIN' && spec.network === 'host'),
  )
  if (wide !== undefined)
    throw refusal(
      `the capability ${wide} would let the container get around --host-paths of this node: leave it out, or use a ` +
        'node without that setting',
    )
}

/** A container can make a device for any disk in a directory that it mounts, so no device in such a one counts. */
async function requireDevice(
  source: string,
  allowed: readonly string[] | undefined,
): Promise<void> {
  const path = await real(source)
  if (/^\/(dev(\/nvidia\d+)?)?$/.test(path))
    throw refusal(
      `the device ${source} could give it the GPU of another task: write resources: { gpu: 1 } for a GPU`,
    )
  if (allowed === undefined) return
  const roots = (await Promise.all(allowed.map(real))).filter((root) => isWithin(root, path))
  const isDirectory = (await stat(path).catch(() => undefined))?.isDirectory()
  if (roots.length > 0 && roots.every((root) => root === path) && !isDirectory) return
  throw refusal(
    `containers on this node may not use the device ${source}: --host-paths of the agent has to name the device ` +
      'itself, and no directory that it is in',
  )
}

/** The engine itself opens these sockets and files of keys, as root. */
function pathsOfLogs({ logs }: DockerSpec): string[] {
  return Object.entries(logs?.options ?? {}).flatMap(([name, value]) => {
    const socket = /^unix\w*:(?:\/\/[^/]*)?(.*)/is.exec(value)?.[1]
    const path = socket ?? (/(cert|key|path)$/.test(name) ? value : undefined)
    if (path === undefined) return []
    // The engine would read these signs in another way than we do.
    if (/[%?#]|\.\./.test(path))
      throw refusal(`the log option ${name} must have a path without %, ?, # and ..`)
    return resolve('/', path)
  })
}

/** Throws if a container is to see a path that is not in one of these. Volumes of the engine have names, not paths. */
export async function requireHostPaths(
  sources: readonly string[],
  allowed: readonly string[] | undefined,
): Promise<void> {
  if (allowed === undefined) return
  const roots = await Promise.all(allowed.map(real))
  for (const source of sources.filter((each) => each.startsWith('/'))) {
    const path = await real(source)
    if (roots.some((root) => isWithin(root, path))) continue
    const what = allowed.length === 0 ? 'no directories' : `only ${allowed.join(', ')}`
    const message =
      `containers on this node may mount ${what} of the machine, and not ${source}: use a volume of the job, or add ` +
      'the directory to --host-paths of the agent'
    throw refusal(message)
  }
}

function isWithin(root: string, path: string): boolean {
  return `${path}/`.startsWith(root.replace(/\/*$/, '/'))
}

function refusal(message: string): RuntimeFailure {
  return new RuntimeFailure('host-path-refused', message, true)
}

/** A link could lead outside, also on the way to a directory that the engine is still to make. */
async function real(path: string): Promise<string> {
  const ofParent = async () => join(await real(dirname(path)), basename(path))
  return await realpath(path).catch(() => (dirname(path) === path ? path : ofParent()))
}
