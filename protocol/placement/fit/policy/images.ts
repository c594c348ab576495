/** Whether an image is one of those that a pattern names, such as `registry.example/shop/*` or `nginx:1.*`. */
import { matchesGlob } from './glob.ts'

/** Stands for each image that comes as a file, by `starling push --image`. Its name in the job proves nothing. */
export const pushed = 'pushed'

interface ImageName {
  readonly registry: string
  readonly repository: string
  readonly tag: string | undefined
  readonly digest: string | undefined
}

/** Completes a name as Docker does: `nginx` is `docker.io/library/nginx`. */
function parse(name: string): ImageName {
  const [tagged = '', digest] = name.split('@')
  const [, host] = /^([^/.:A-Z]*[.:A-Z][^/]*|localhost)\//.exec(tagged) ?? []
  const [path = '', tag] = tagged.slice(host === undefined ? 0 : host.length + 1).split(':')
  const registry = host === undefined || host === 'index.docker.io' ? 'docker.io' : host
  const isOfficial = registry === 'docker.io' && !path.includes('/') && path !== '*'
  return { registry, repository: isOfficial ? `library/${path}` : path, tag, digest }
}

/** Each part is compared by itself, so a star in the registry cannot reach into the path of another registry. */
export function matchesImage(pattern: string, image: string): boolean {
  if (pattern === pushed || image === pushed) return pattern === image
  const [wanted, found] = [parse(pattern), parse(image)]
  // The engine ignores a tag that stands beside a digest.
  const tag = found.digest === undefined ? (found.tag ?? 'latest') : undefined
  return (
    !image.includes('..') &&
    matchesGlob(wanted.registry, found.registry) &&
    matchesGlob(wanted.repository, found.repository) &&
    (wanted.tag === undefined || (tag !== undefined && matchesGlob(wanted.tag, tag))) &&
    (wanted.digest === undefined || wanted.digest === found.digest)
  )
}

export function isPinned(image: string): boolean {
  return image === pushed || /@sha256:[0-9a-f]{64}$/.test(image)
}
