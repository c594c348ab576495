/** The names under which an engine has the images of tasks. */
import type { DockerSpec } from '../../../../../protocol/records/job/docker.ts'

/** Adds the tag `latest` if there is none, because the engine would then pull all tags. */
export function withTag(image: string): string {
  const last = image.slice(image.lastIndexOf('/') + 1)
  return last.includes(':') || image.includes('@') ? image : `${image}:latest`
}

/** Returns the name without its tag and its digest. */
export function repositoryOf(image: string): string {
  return image.split('@')[0]!.replace(/:[^/:]*$/, '')
}

const ofFiles = 'starling-pushed:'

export function nameOfFile(sha256: string): string {
  return ofFiles + sha256.slice(0, 16)
}

export function isNameOfFile(image: string): boolean {
  return image.startsWith(ofFiles)
}

export function imageOf({ image, archive }: DockerSpec): string {
  return archive === undefined ? withTag(image) : nameOfFile(archive)
}

/** Undefined if the name has no host. Then the engine asks its default registry. */
export function registryOf(image: string): string | undefined {
  return /^([^/.:]*[.:][^/]*|localhost)\//.exec(image)?.[1]
}
