/** Reads the setting `image-keys`, whose entries are `PATTERN=FILE`, or `PATTERN=none` for unsigned images. */
import { all } from '../../../records/policy.ts'
import { matchesImage, pushed } from './images.ts'

/**
 * Returns the files of the keys of which one must have signed the image, and none if it needs no signature. The first
 * pattern that matches counts, with all of its entries. Returns undefined if the image may not run at all.
 */
export function keysFor(entries: readonly string[], image: string): string[] | undefined {
  const pairs = entries.map((entry) => entry.split(/=(.*)/s, 2) as [string, string])
  const [first] = pairs.find(([pattern]) => pattern === all || matchesImage(pattern, image)) ?? []
  if (first === undefined) return undefined
  const files = pairs.filter(([pattern, file]) => pattern === first && file !== 'none')
  // Signatures are kept in a registry, and a pushed image is in none.
  return image === pushed && files.length > 0 ? undefined : files.map(([, file]) => file)
}
