/** An entry of the `volumes` at the top of a Compose file. */
import {
  isBind,
  isPlainVolume,
  localDriver,
  mountOptionsOf,
  type VolumeDriver,
} from '../../../protocol/records/job/volume-driver.ts'
import type { Field } from '../shared/field.ts'
import { volumeDriverOf } from '../shared/volume-driver.ts'
import { pathIn } from './project/documents.ts'

export interface DeclaredVolume {
  readonly givenName: string | undefined
  readonly isExternal: boolean
  /** The absolute host path for which the volume stands. */
  readonly bind?: { readonly source: string; readonly isReadOnly: boolean }
  /** It is left out for a plain volume. */
  readonly volume?: VolumeDriver
}

export function readVolume(declared: Field): DeclaredVolume {
  declared.get('labels')?.accept()
  const external = declared.get('external')
  const givenName = (external?.isMap ? external : declared).get('name')?.text()
  const isExternal = external?.isMap || external?.flag() === true
  const given = declared.get('driver_opts')
  const volume = volumeDriverOf(declared, declared.get('driver'), [...(given?.entries() ?? [])])
  const { driver = localDriver, options = {} } = volume
  if (driver === localDriver && isBind(options) && options.device) {
    const words = mountOptionsOf(options)
    for (const word of words.filter((each) => !/^(r?bind|r[ow]|defaults|)$/.test(each)))
      given!.remark(`The option ${word} is left out.`)
    const bind = { source: pathIn(given!, options.device), isReadOnly: words.includes('ro') }
    return { givenName, isExternal, bind }
  }
  if (isPlainVolume(volume)) return { givenName, isExternal }
  if (isExternal)
    declared.remark('An external volume keeps the driver and the options that it has.')
  return { givenName, isExternal, ...(!isExternal && { volume }) }
}
