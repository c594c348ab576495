/** Reads an image of an engine as a file that other engines can load. */

import type { Readable } from 'node:stream'
import type Docker from 'dockerode'
import { RuntimeFailure } from '../../runtime.ts'
import { type EngineImage, type Platform, readImage } from '../engine/answers.ts'
import { connectDocker, dial, imageName } from '../engine/engine.ts'

export interface SavedImage {
  readonly content: Readable
  /** The wanted platforms that the file lacks. */
  readonly lacks: readonly string[]
}

/**
 * It is saved by its id and so without its names. An engine that loads it keeps the names that it has. `wanted` has
 * platforms such as `linux/amd64`, the most important first. Rejects if the image has none of them.
 */
export async function saveImage(
  name: string,
  host: string,
  wanted: readonly string[] = [],
): Promise<SavedImage> {
  const docker = connectDocker({ host })
  if (!imageName.test(name)) throw new RuntimeFailure('image-missing', 'invalid image name', true)
  const found = readImage(await get(docker, `${name}/json`, { manifests: true }))
  const held = platformsOf(found)
  const fitting = wanted.flatMap((each) => held.filter((platform) => matches(platform, each)))
  if (wanted.length > 0 && fitting.length === 0) {
    const advice = `build or pull it with --platform ${wanted[0]}`
    const message = `it is for ${held.map(nameOf).join(', ')}, and not for ${wanted.join(' or ')}: ${advice}`
    throw new RuntimeFailure('image-missing', message, true)
  }
  // The containerd image store may have only some platforms of an image, and then cannot export it as a whole.
  const only = found.Manifests?.some(({ Available }) => !Available)
    ? (fitting[0] ?? held[0])
    : undefined
  const query = only ? { platform: JSON.stringify(only) } : {}
  const saved = only ? [only] : held
  return {
    content: (await get(docker, `${found.Id}/get`, query, true)) as Readable,
    lacks: wanted.filter((each) => !saved.some((platform) => matches(platform, each))),
  }
}

/** The client's own methods for images send no query. */
function get(docker: Docker, path: string, options: object, isStream = false): Promise<unknown> {
  const statusCodes = { 200: true, 404: 'no such image' }
  const request = { method: 'GET', path: `/images/${path}?`, options, isStream, statusCodes }
  return dial(docker, 'image-missing', request)
}

function platformsOf({ Manifests, Os, Architecture }: EngineImage): Platform[] {
  const listed = Manifests?.flatMap(({ Available, ImageData }) =>
    Available && ImageData ? [ImageData.Platform] : [],
  )
  return listed?.length ? listed : [{ os: Os, architecture: Architecture }]
}

function nameOf({ os, architecture }: Platform): string {
  return `${os}/${architecture}`
}

/** Variants, such as the `v8` of `linux/arm64/v8`, are not compared. */
function matches(platform: Platform, wanted: string): boolean {
  return !platform.architecture || `${wanted}/`.startsWith(`${nameOf(platform)}/`)
}
