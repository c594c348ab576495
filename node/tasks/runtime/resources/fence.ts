/**
 * Keeps a process from the devices that it was not given. In a mount namespace of its own, each of their files is
 * mounted onto itself with `nodev`, after which not even root can open it. The files that it was given are replaced
 * with copies that belong to its user.
 *
 * Rejected: the device controller of control groups. In version 2 it takes a BPF program, which Node.js cannot load.
 */
import { spawnSync } from 'node:child_process'
import { defaultPath, type User } from '../command.ts'
import { unshareMounts } from '../isolation/isolation.ts'
import type { Lent } from '../runtime.ts'

/** Takes pairs of an owner and a file, and after `--` a command. A file without an owner is closed. */
const script = `set -e
while [ "$1" != -- ]; do
  if [ -n "$1" ]; then
    mount -n -t tmpfs -o mode=700 starling /dev/shm
    cp -RL "$2" /dev/shm/device
    chown "$1" /dev/shm/device
    chmod 600 /dev/shm/device
    mount -n --bind /dev/shm/device "$2"
    umount -n /dev/shm
  elif [ -e "$2" ]; then
    mount -n -o bind,nodev "$2" "$2"
  fi
  shift 2
done
shift
exec "$@"`

/** Returns the words that `fenced` takes, or undefined if there is nothing to do. */
export function fenceOf(lent: Lent | undefined, user: User | undefined): string[] | undefined {
  if (!lent?.canFence) return undefined
  const words = [
    ...lent.withheld.flatMap((file) => ['', file]),
    ...(user ? lent.files.flatMap((file) => [`${user.uid}:${user.gid}`, file]) : []),
  ]
  return words.length > 0 ? words : undefined
}

/** Returns a command for root, which becomes `command` behind the fence. */
export function fenced(fence: readonly string[], command: readonly string[]): string[] {
  return [...unshareMounts, '/bin/sh', '-c', script, 'starling', ...fence, '--', ...command]
}

/** Finds out by trying whether this agent can close the file to a process. */
export function canFence(file: string): boolean {
  const [program, ...rest] = fenced(['', file], ['setpriv', '--version'])
  return spawnSync(program!, rest, { env: { PATH: defaultPath }, stdio: 'ignore' }).status === 0
}
