/** Reads an image of an engine as a file that other engines can load. */
import type { Readable } from 'node:stream'
import { readImage } from '../engine/answers.ts'
import { ask, connectDocker } from '../engine/engine.ts'

/** It is saved by its id and so without its names. An engine that loads it keeps the names that it has. */
export async function saveImage(name: string, host: string | undefined): Promise<Readable> {
  const docker = connectDocker({ host })
  const { Id } = readImage(await ask('image-missing', docker.getImage(name).inspect()))
  return (await ask('image-missing', docker.getImage(Id).get())) as Readable
}
