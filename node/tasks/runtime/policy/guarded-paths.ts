/** The paths of this machine that give all of it away, and where the links in a path lead. */
import { realpath } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'

/** The engine, the services of the machine, the settings of an installed agent, the kernel, and secrets in /dev/shm. */
const everywhere = [
  ...['/var/run/docker.sock', '/run/docker', '/run/containerd', '/run/podman', '/run/systemd'],
  ...['/run/dbus', '/var/lib/docker', '/var/lib/containerd', '/etc/starling'],
  ...['/proc', '/sys', '/dev'],
]

/** Resolves with each of them as it is written, and as it is without links. `own` are those of this agent. */
export async function guardedPaths(own: readonly string[]): Promise<string[]> {
  const written = [...own.map((path) => resolve(path)), ...everywhere]
  return [...new Set([...written, ...(await Promise.all(written.map(realPathOf)))])]
}

/** A link could lead outside, also on the way to a directory that the engine is still to make. */
export async function realPathOf(path: string): Promise<string> {
  const ofParent = async () => join(await realPathOf(dirname(path)), basename(path))
  return await realpath(path).catch(() => (dirname(path) === path ? path : ofParent()))
}
