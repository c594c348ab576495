/**
 * What an isolated process sees of the machine: all that any user sees, except the agent's data directory, and with a
 * /tmp and a /dev/shm of its own. Its own directories are mounted again at their usual paths. These mounts are made by
 * root in a new mount namespace, which ends with its last process, so nothing has to be unmounted.
 */
import { realpath, stat } from 'node:fs/promises'
import { dirname, relative } from 'node:path'
import type { TaskPaths } from '../task-directory.ts'

const memory = '/dev/shm'
const temporary = ['/tmp', '/var/tmp']

/**
 * Takes the data directory, then steps of three words each, and after `--` a command. The sources of mounts are
 * covered by the time that they are needed, so they are reached through open files. A volume may come from anybody's
 * archive, so devices and setuid bits in it count for nothing. Only Linux 5.8 and newer can hide processes from one
 * namespace alone.
 */
const script = `set -e
umask 022
exec 8<${memory} 9<"$1"
shift
while [ "$1" != -- ]; do
  case $1 in
    cover) mkdir -p "$3"; mount -n -t tmpfs -o "nodev,nosuid,mode=$2" starling "$3" ;;
    directory) mkdir -p "$3"; mount -n -c -o bind,nodev,nosuid "$2" "$3" ;;
    file) [ ! -e "$3" ] || mount -n -c --bind "$2" "$3" ;;
  esac
  shift 3
done
shift
mount -n -t proc -o nodev,nosuid,noexec,hidepid=invisible proc /proc 2>/dev/null || :
exec 8<&- 9<&-
exec "$@"`

/** Returns a command that makes the mounts in the namespace that it is started in, and then becomes `command`. */
export function withMounts(mounts: readonly string[], command: readonly string[]): string[] {
  return ['/bin/sh', '-c', script, 'starling', ...mounts, '--', ...command]
}

export interface Seen {
  readonly dataDir: string
  readonly paths: TaskPaths
  /** Directories in the data directory. */
  readonly volumes: readonly string[]
  /** The directory in /dev/shm that has the task's files with secrets. */
  readonly secrets: string | undefined
  /** Files and directories outside of the data directory that are empty for the task. */
  readonly hidden: readonly string[]
  readonly resolverFile: string | undefined
}

/** Resolves with the words that `withMounts` takes. */
export async function mountsOf(seen: Seen): Promise<string[]> {
  const { dataDir, paths, secrets, resolverFile } = seen
  const own = (path: string) => `/proc/self/fd/9/${relative(dataDir, path)}`
  const places = [...new Set([await realpath(dataDir), dataDir])]
  const covers = await Promise.all(places.map(coverOf))
  return [
    dataDir,
    ...(await Promise.all(seen.hidden.map(hiding))).flat(),
    ...['file', own(paths.passwd), '/etc/passwd', 'file', own(paths.group), '/etc/group'],
    ...(resolverFile ? ['file', own(resolverFile), '/etc/resolv.conf'] : []),
    ...temporary.flatMap((path) => ['directory', own(paths.tmp), path]),
    ...['cover', '1777', memory],
    ...[...new Set(covers)].flatMap((path) => ['cover', '755', path]),
    ...[paths.work, ...seen.volumes].flatMap((path) => ['directory', own(path), path]),
    ...(secrets ? ['directory', `/proc/self/fd/8/${relative(memory, secrets)}`, secrets] : []),
  ]
}

/** A directory is covered as a whole, so that files which are put there later are hidden, too. */
async function hiding(path: string): Promise<string[]> {
  const isDirectory = (await stat(path).catch(() => undefined))?.isDirectory()
  return isDirectory ? ['cover', '755', path] : ['file', '/dev/null', path]
}

/**
 * Resolves with the directory to cover. That is the data directory, unless a directory above it would keep the task
 * from its own files, such as /root. In /tmp it is the topmost one, so that the task can put no link on the way.
 */
async function coverOf(dataDir: string): Promise<string> {
  let cover = dataDir
  for (let at = dataDir; at !== dirname(at); at = dirname(at)) {
    const isClosed = ((await stat(at)).mode & 0o001) === 0
    if (isClosed || [...temporary, memory].includes(dirname(at))) cover = at
  }
  return cover
}
