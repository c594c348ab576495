/** How the Docker engine creates a volume that a container mounts, as with `docker volume create`. */
import {
  described,
  dictionary,
  type Infer,
  join,
  object,
  optional,
  refine,
  text,
} from '../../base/schema.ts'

/** The driver that is built into the engine. It passes `type`, `device` and `o` to mount(2). */
export const localDriver = 'local'

export const localOptions = ['type', 'device', 'o', 'size']

export const volumeDriverSchema = refine(
  object({
    driver: described(
      'The volume plugin. Default: `local`, which mounts a file system.',
      optional(
        text({
          min: 1,
          max: 256,
          // A node policy has `local:TYPE` for the types of the local driver.
          pattern: /^(?!local:)\w[\w./:-]*$/,
          hint: 'must be local or the name of a volume plugin',
        }),
      ),
      'rclone',
    ),
    options: described(
      'Driver options, visible to anyone who can read the job. `local` takes `type`, `device`, `o` and `size`.',
      optional(dictionary(text({ max: 4096 }), 32, /^[A-Za-z0-9._-]{1,64}$/)),
      { type: 'nfs', device: ':/media', o: 'addr=nas.example' },
    ),
  }),
  ({ driver = localDriver, options = {} }, path, complain) => {
    if (driver !== localDriver) return
    const at = (name: string): string => join(join(path, 'options'), name)
    for (const name of Object.keys(options))
      if (!localOptions.includes(name))
        complain(at(name), `must be one of ${localOptions.join(', ')}`)
    if (options.type || options.device || options.o)
      for (const name of ['type', 'device'])
        if (!options[name]) complain(at(name), 'is required to mount a file system')
    if (options.device && isBind(options) && !options.device.startsWith('/'))
      complain(at('device'), 'must be an absolute path for a bind')
  },
)

export type VolumeDriver = Infer<typeof volumeDriverSchema>
export type DriverOptions = NonNullable<VolumeDriver['options']>

/** Returns the mount options of the local driver. */
export function mountOptionsOf({ o = '' }: DriverOptions): string[] {
  return o.split(',')
}

/** With this option, the kernel ignores the type and mounts the directory `device`. */
export function isBind(options: DriverOptions): boolean {
  return mountOptionsOf(options).some((each) => each === 'bind' || each === 'rbind')
}

/** It is the directory that the engine makes if it is told nothing. */
export function isPlainVolume({ driver = localDriver, options = {} }: VolumeDriver): boolean {
  return driver === localDriver && Object.keys(options).length === 0
}
