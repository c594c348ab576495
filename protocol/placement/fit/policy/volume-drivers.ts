/** What a Docker volume with a driver or options asks of its node. The engine mounts it as root. */
import {
  type DriverOptions,
  isBind,
  isPlainVolume,
  localDriver,
  mountOptionsOf,
  type VolumeDriver,
} from '../../../records/job/volume-driver.ts'
import type { Wish } from './rules.ts'

/** Their `device` is a server or a word. Other types, such as overlay, ext4 or proc, reach the machine. */
const typesWithoutPaths = ['nfs', 'nfs4', 'cifs', 'smb3', 'tmpfs']

/** Podman runs mount(8), which reads quotes, and for which these options open or move files of the machine. */
const ofMountProgram = /["']|^(x-|cred|(r?bind|move|loop)\b)/i

export function wishesOfDriver(volume: VolumeDriver, isReadOnly: boolean): Wish[] {
  if (isPlainVolume(volume)) return []
  const { driver = localDriver, options = {} } = volume
  if (driver !== localDriver) return [{ rule: 'volume-driver', value: driver }]
  const type = isBind(options) ? 'bind' : options.type
  if (!type) return [{ rule: 'volume-driver', value: localDriver }]
  return [
    { rule: 'volume-driver', value: `${localDriver}:${type}` },
    ...hostPathsOf(options).map((value): Wish => ({ rule: 'host-path', value, isReadOnly })),
  ]
}

/** `/` stands for a mount that could reach any path. */
function hostPathsOf(options: DriverOptions): string[] {
  const others = mountOptionsOf(options).filter((each) => each !== 'bind' && each !== 'rbind')
  if (others.some((each) => ofMountProgram.test(each.trim()))) return ['/']
  if (isBind(options)) return [options.device ?? '/']
  return typesWithoutPaths.includes(options.type ?? '') ? [] : ['/']
}
