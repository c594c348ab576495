/** The names of archive entries. This file does not load the tar library. */
import { FilesFailure } from './failure.ts'

/** The parts of a name in an archive. Nobody who means well names a place outside of the archive. */
export function partsOf(name: string): string[] {
  const parts = name.split('/').filter((part) => part !== '' && part !== '.')
  if (name.startsWith('/') || parts.includes('..'))
    throw new FilesFailure('copy-impossible', `the archive has ${name}, which is outside of it`)
  return parts
}
