/**
 * Gets the images of a stack ready. Those with a `build` are built by the engine of this machine. What that engine has
 * and no registry has is sent to the cluster. Of the others a node says which ports they expose.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Job } from '../../api/jobs.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { Build, WantedImage } from '../../compat/compose/image.ts'
import { imageLabelOf, type KnownImage } from '../../compat/compose/stack.ts'
import type { StackJob } from '../../compat/compose/translate.ts'
import { engineHost, whyUnsupported } from '../../tasks/runtime/docker/engine/host.ts'
import { canBePulled, lookAtLocalImage } from '../../tasks/runtime/docker/images/facts.ts'
import type { ImageFacts } from '../../tasks/runtime/runtime.ts'
import { pushImage } from '../artifacts/push.ts'
import { pathOf } from '../names.ts'
import { tell } from './project.ts'

export interface ImageWork {
  readonly client: Client
  /** The jobs that the stack has now. */
  readonly present: readonly Job[]
  /** The node that is asked about images. Undefined if none runs containers. */
  readonly node: string | undefined
  /** Build also what the engine has already. */
  readonly rebuilds: boolean
  /** Build nothing, and send nothing. */
  readonly isDryRun: boolean
}

/** Resolves with what is known of the image of each service. An image that nobody can get is left out. */
export async function prepareImages(jobs: readonly StackJob[], work: ImageWork) {
  const unsupported = whyUnsupported(engineHost())
  if (unsupported) tell(`warning: local images are not used: ${unsupported}`)
  const members = jobs.flatMap((each) => each.members)
  const byName = Map.groupBy(members, ({ image }) => image.name)
  const wanted = [...byName.values()].map(
    (same) => (same.find((it) => it.image.build) ?? same[0]!).image,
  )
  const known = new Map<string, KnownImage | undefined>()
  // Builds write to the terminal, so they come one after the other.
  for (const image of wanted) known.set(image.name, await fromThisMachine(image, work))
  const others = wanted.filter(({ name, build }) => known.get(name) === undefined && !build)
  await Promise.all(others.map(async (image) => known.set(image.name, await fromNode(image, work))))
  return new Map(
    members.flatMap(({ service, image }) => {
      const facts = known.get(image.name)
      return facts === undefined ? [] : [[service, facts] as const]
    }),
  )
}

/** Resolves with what the engine of this machine knows of the images, by service. Nothing is pulled or built. */
export async function localImages(jobs: readonly StackJob[]): Promise<Map<string, KnownImage>> {
  const looks = jobs
    .flatMap((each) => each.members)
    .map(async ({ service, image }) => {
      const facts = await lookAtLocalImage(image.name, engineHost())
      return facts === undefined ? [] : [[service, facts] as const]
    })
  return new Map((await Promise.all(looks)).flat())
}

async function fromThisMachine(
  image: WantedImage,
  work: ImageWork,
): Promise<KnownImage | undefined> {
  const { name, build } = image
  let facts = await lookAtLocalImage(name, engineHost())
  if (build && (facts === undefined || build.isAlways || work.rebuilds)) {
    if (work.isDryRun)
      tell(`${name} would be built first, so this plan omits its ports and volumes`)
    else facts = await buildImage(name, build)
  }
  if (facts === undefined || (!build && (await canBePulled(name, engineHost())))) return facts
  return { ...facts, archive: await archiveOf(name, facts, work) }
}

/** The program `docker` knows BuildKit, `.dockerignore`, logins and repositories, which the engine's API does not. */
async function buildImage(name: string, build: Build): Promise<ImageFacts> {
  tell(`building ${name}`)
  // The image has to end up in the engine from which it is read then, whatever context `docker` is set to.
  const DOCKER_HOST = engineHost()
  const child = spawn('docker', ['build', '--force-rm', `--tag=${name}`, ...build.arguments], {
    env: { ...process.env, DOCKER_HOST },
    stdio: ['pipe', process.stderr, process.stderr],
  })
  child.stdin.on('error', () => undefined).end(build.input)
  const [code] = await once(child, 'exit').catch(() => {
    throw new CommandFailure(
      `${name} cannot be built without the Docker CLI: install it, or name an image`,
    )
  })
  const facts = code === 0 ? await lookAtLocalImage(name, DOCKER_HOST) : undefined
  if (facts === undefined)
    throw new CommandFailure(`the build of ${name} failed; nothing was changed`)
  return facts
}

async function archiveOf(name: string, { id }: ImageFacts, work: ImageWork): Promise<string> {
  const [same] = work.present.flatMap(({ spec }) =>
    spec.tasks.filter((_, i) => spec.labels[imageLabelOf(i)] === id),
  )
  const archive = same?.docker?.archive
  if (archive !== undefined) return archive
  // A plan only has to show that it is another image.
  if (work.isDryRun) return id.slice(-64)
  tell(`sending ${name} to the cluster`)
  return (await pushImage(work.client, name, {})).sha256
}

async function fromNode({ name, pull }: WantedImage, { client, node, present }: ImageWork) {
  if (node === undefined) return undefined
  const slow = setTimeout(() => tell(`${node} pulls ${name}`), slowMs)
  try {
    const path = `${pathOf('nodes', node)}/images`
    const query = { image: name, pull: pull !== 'never' }
    return await client.post<ImageFacts>(path, undefined, query)
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    // The jobs that run would lose the ports and the volumes that they have from the image.
    if (
      present.some(
        ({ spec, running }) =>
          running > 0 && spec.tasks.some(({ docker }) => docker?.image === name),
      )
    )
      throw new CommandFailure(
        `${node} cannot inspect the image ${name}, so nothing was changed: ${error.message}`,
        ['try again when it can pull the image, or on a machine that has it'],
      )
    tell(`warning: the ports and volumes of ${name} are not known: ${error.message}`)
    return undefined
  } finally {
    clearTimeout(slow)
  }
}

/** A node that has the image answers sooner. */
const slowMs = 2000
