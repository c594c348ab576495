/**
 * The images of one version of a job: for each task, the digest that its tag stood for when the version was submitted.
 * They stand beside the spec, so the spec stays as its user wrote it.
 */
import { limits } from '../../base/limits.ts'
import { dictionary, type Schema, text } from '../../base/schema.ts'
import type { DockerSpec } from './docker.ts'

export type Images = { readonly [task: string]: string }

/** What registries have answered. null means that the image is a local one. A task without an answer is left out. */
export type ResolvedImages = { readonly [task: string]: string | null }

export const digestPattern = /^sha256:[0-9a-f]{64}$/

export const imagesSchema: Schema<Images> = dictionary(
  text({ max: 71, pattern: digestPattern, hint: 'must be a digest' }),
  limits.tasksPerJob,
)

/** Whether the image comes from a registry by a tag, which may move and is therefore pinned. */
export function hasTag(docker: DockerSpec | undefined): docker is DockerSpec {
  if (docker === undefined || docker.archive !== undefined || docker.inPlace) return false
  return docker.pull !== 'never' && !docker.image.includes('@')
}

export function digestOf<Digest>(
  images: { readonly [task: string]: Digest } | undefined,
  task: string,
): Digest | undefined {
  return images !== undefined && Object.hasOwn(images, task) ? images[task] : undefined
}
