/** The driver of a Docker volume and its options, as Compose and Nomad write them. */
import { localDriver, type VolumeDriver } from '../../../protocol/records/job/volume-driver.ts'
import type { Field } from './field.ts'

const credential = /pass(word|wd)?2?(=|$)|secret|token|key(=|$)/i

/** `source` gets the notes. */
export function volumeDriverOf(
  source: Field,
  name: Field | undefined,
  given: readonly (readonly [string, Field])[],
): VolumeDriver {
  const driver = name?.text() || localDriver
  const pairs = given.map(([key, value]) => [key, value.text() ?? ''] as const)
  if (pairs.some(([key, value]) => credential.test(key === 'o' ? value : key)))
    source.remark(
      'Everybody who can read the job sees the credentials in these options. To hide them, create the volume on ' +
        'the node with `docker volume create`, and mount it by its name.',
    )
  return {
    ...(driver !== localDriver && { driver }),
    ...(pairs.length > 0 && { options: Object.fromEntries(pairs) }),
  }
}
