/** `push`: gives a file or an image of this machine to the cluster, so that tasks can name it. */

import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { Command } from 'commander'
import { isArchiveName } from '../../../protocol/records/job/artifact.ts'
import type { Node } from '../../api/nodes.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { nodeCount } from '../../client/units.ts'
import type { KeptArtifact } from '../../features/artifacts/routes.ts'
import { engineHost } from '../../tasks/runtime/docker/engine/host.ts'
import { type CommonOptions, clientOf, print, printJson, reading, readNumber } from '../command.ts'

interface PushOptions extends CommonOptions {
  readonly copies?: number
  readonly image?: string
  readonly platform?: string
}

export function addPush(program: Command): void {
  reading(program, 'push [file]', 'Upload a file or an image to the cluster')
    .option('--image <NAME>', 'push an image from the local Docker engine instead of a file')
    .option('--platform <OS/ARCH>', 'the platform of the image (default: that of the nodes)')
    .option(
      '--copies <number>',
      'nodes that must store the file before it is acknowledged (default: 2)',
      readNumber,
    )
    .action(async (file: string | undefined, options: PushOptions, command: Command) => {
      const { image, json } = options
      if ((file === undefined) === (image === undefined))
        command.error('error: name a file, or an image with --image')
      const client = clientOf(options, command)
      const kept =
        image === undefined
          ? await pushFile(client, file!, options)
          : await pushImage(client, image, options)
      if (json) return printJson(kept)
      const nodes = nodeCount(kept.copies)
      const entry = image === undefined ? entryFor(file!, kept) : imageEntry(image, kept)
      print(`${file ?? image} is on ${nodes}. A task gets it with\n  ${entry}\n`)
      if (options.copies !== undefined && kept.copies < options.copies)
        throw new CommandFailure(`${options.copies} replicas were requested, but it is on ${nodes}`)
    })
}

export async function pushFile(
  client: Client,
  file: string,
  { copies }: PushOptions,
): Promise<KeptArtifact> {
  const sha256 = await digestOf(file)
  const { size } = await stat(file)
  return await upload(client, { sha256, size, content: createReadStream(file) }, copies)
}

/** `size` is in bytes. The agent may answer before it has read all of `content`. */
export async function upload(
  client: Client,
  { sha256, size, content }: { sha256: string; size: number; content: Readable },
  copies?: number,
): Promise<KeptArtifact> {
  const { body } = await client.ask({
    method: 'PUT',
    path: `/v1/artifacts/${sha256}`,
    query: { w: copies },
    archive: content,
    headers: { 'content-type': 'application/octet-stream', 'content-length': `${size}` },
  })
  return body as KeptArtifact
}

/** Its checksum has to be known first, so it is kept on the disk for a moment. */
export async function pushImage(client: Client, name: string, options: PushOptions) {
  const { saveImage } = await import('../../tasks/runtime/docker/images/save.ts')
  const wanted = options.platform ? [options.platform] : await platformsOfNodes(client)
  const directory = await mkdtemp(join(tmpdir(), 'starling-image-'))
  const file = join(directory, 'image.tar')
  try {
    const saved = await saveImage(name, engineHost(), wanted).catch((error: Error) => {
      throw new CommandFailure(
        `image ${name} cannot be exported from the local Docker engine: ${error.message}`,
      )
    })
    if (saved.lacks.length > 0)
      process.stderr.write(
        `warning: ${name} will not run on the nodes with ${saved.lacks.join(' or ')}\n`,
      )
    await pipeline(saved.content, createWriteStream(file))
    return await pushFile(client, file, options)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/** The most common comes first. Older agents do not report theirs, and then any image may be right. */
async function platformsOfNodes(client: Client): Promise<string[]> {
  const nodes = (await client.list<Node>('/v1/nodes')).filter(
    ({ state, runtimes }) => state === 'alive' && runtimes.includes('docker'),
  )
  if (nodes.some(({ platform }) => platform === undefined)) return []
  const groups = [...Map.groupBy(nodes, ({ platform }) => platform!)]
  return groups.sort(([, a], [, b]) => b.length - a.length).map(([platform]) => platform)
}

export async function digestOf(file: string): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EISDIR')
      throw new CommandFailure(
        `${file} is a directory: push an archive of it, such as \`tar czf\` makes`,
      )
    throw new CommandFailure(`${file} cannot be read: ${error.message}`)
  })
  return hash.digest('hex')
}

function entryFor(file: string, { sha256 }: KeptArtifact): string {
  const name = basename(file)
  const rest = isArchiveName(name) ? 'unpack: true' : `destination: ${JSON.stringify(name)}`
  return `artifacts: [{ sha256: ${sha256}, ${rest} }]`
}

function imageEntry(image: string, { sha256 }: KeptArtifact): string {
  return `docker: { image: ${JSON.stringify(image)}, archive: ${sha256} }`
}
