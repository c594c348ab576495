/** Finds the digest behind a tag: at its registry for a new version, and in the engine for a container that runs. */
import type Docker from 'dockerode'
import { digestPattern } from '../../../../../protocol/records/job/images.ts'
import { type ImageAccess, RuntimeFailure } from '../../runtime.ts'
import { type EngineImage, readDistribution } from '../engine/answers.ts'
import { ask, inspectImage } from '../engine/engine.ts'
import { givenLogin, type Login, storedLogin } from './login.ts'
import { isNameOfFile, repositoryOf, withTag } from './name.ts'
import { type RegistryPauses, troubleIn } from './registry-pauses.ts'

/** The caller gives up sooner. This only ends a request that nobody waits for. */
const resolveTimeoutMs = 20_000
/** The name becomes part of a path of the engine's API. */
const plainName = /^(?!.*(?:\.\.|\/\/))\w[\w.:/[\]-]*$/

/** Resolves with null if the engine has an image of this name that no registry has, and the task would take that. */
export async function resolveDigest(
  docker: Docker,
  { pulls, lookups }: { readonly pulls: RegistryPauses; readonly lookups: RegistryPauses },
  task: ImageAccess,
): Promise<string | null> {
  const { image, pull } = task.spec.docker!
  const name = withTag(image)
  if (!plainName.test(name)) throw new RuntimeFailure('image-missing', 'invalid image name', true)
  const held = pull === 'missing' ? await inspectImage(docker, name) : undefined
  const origin = held && originOf(held, name)
  if (origin === 'local') return null
  const login = givenLogin(task) ?? (await storedLogin(docker, name, task.logins))
  pulls.requireOpen(name, login)
  lookups.requireOpen(name, login)
  // Podman, which has no descriptors, cannot ask a registry at all.
  if (
    origin === 'unknown' &&
    held?.Descriptor &&
    (await isInRegistry(docker, held, name, login)) === false
  )
    return null
  const asking = docker.getImage(name).distribution({ authconfig: login.auth } as object)
  const found = await ask('image-missing', asking.then(readDistribution), resolveTimeoutMs).catch(
    (failure: RuntimeFailure) => {
      const said = failure.message.replace(/^\(HTTP code \d+\) [^-]*- /, '').trim()
      if (troubleIn(said, name) === 'rate-limit')
        throw lookups.note(name, login, 'rate-limit', said)
      throw new RuntimeFailure(failure.code, said, true)
    },
  )
  lookups.clear(name, login)
  const { digest } = found.Descriptor
  if (digestPattern.test(digest)) return digest
  throw new RuntimeFailure('image-missing', 'the registry returned no SHA-256 digest', true)
}

/** `local` is a build or a file. The containerd image store and Podman give those a digest, too. */
export function originOf(found: EngineImage, name: string): 'local' | 'registry' | 'unknown' {
  if (digestIn(found, name) === undefined) return 'local'
  if (found.Identity?.Pull?.length) return 'registry'
  // Podman calls its storage driver `overlay`, and Docker's is `overlay2`.
  return found.Descriptor || found.GraphDriver?.Name === 'overlay' ? 'unknown' : 'registry'
}

/** Whether the registry in the name has this very image. Undefined if it is down or limits requests. */
export async function isInRegistry(
  docker: Docker,
  found: EngineImage,
  name: string,
  { auth }: Login,
): Promise<boolean | undefined> {
  const pinned = `${repositoryOf(name)}@${digestIn(found, name)}`
  const asking = docker.getImage(pinned).distribution({ authconfig: auth } as object)
  return await ask('image-missing', asking, resolveTimeoutMs).then(
    () => true,
    ({ code, message }: RuntimeFailure) =>
      code !== 'image-missing' || troubleIn(message, name) ? undefined : false,
  )
}

/** The digest of a container's image, or the id of a local image. Undefined if the engine does not tell. */
export async function imageOfContainer(
  docker: Docker,
  { Config, Image }: Docker.ContainerInspectInfo,
): Promise<string | undefined> {
  const [, digest] = Config.Image.split('@')
  if (digest !== undefined || isNameOfFile(Config.Image)) return digest
  const found = await inspectImage(docker, Image).catch(() => undefined)
  return found && (digestIn(found, Config.Image) ?? found.Id)
}

function digestIn({ RepoDigests }: Docker.ImageInspectInfo, name: string): string | undefined {
  const repository = shortName(repositoryOf(name))
  return RepoDigests?.find((each) => shortName(repositoryOf(each)) === repository)?.split('@')[1]
}

/** The engine leaves out the default registry. */
function shortName(repository: string): string {
  return repository.replace(/^(index\.)?docker\.io\//, '').replace(/^library\//, '')
}
