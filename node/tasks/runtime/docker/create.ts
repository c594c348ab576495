/** Makes the container of a task, after pulling its image where that is needed. */

import { hostname } from 'node:os'
import { basename, dirname } from 'node:path'
import type Docker from 'dockerode'
import type { Wish } from '../../../../protocol/placement/fit/policy/rules.ts'
import { registryUnavailable } from '../../../../protocol/placement/tasks/task-answers.ts'
import { tarOf, type WholeEntry } from '../../../base/archive/tar.ts'
import { archiveOfTexts } from '../files.ts'
import type { NodePolicy } from '../policy/node-policy.ts'
import { RuntimeFailure, type TaskStart, type VolumeMount } from '../runtime.ts'
import { secretVariablesOf } from '../secret-variables.ts'
import { isOn, resolverMount } from './bridges.ts'
import {
  type Attachments,
  type ContainerSettings,
  containerOptions,
  payloadPath,
} from './container.ts'
import { ask, infoOf, inspect, inspectImage, removeContainer } from './engine/engine.ts'
import { statusOf } from './engine/failure.ts'
import { containerName, previousName, readLabels, tagLabel } from './engine/labels.ts'
import { fillFromImage } from './engine/volumes.ts'
import { hasAddresses, sliceFor } from './examine.ts'
import type { GroupNetworks } from './group-networks.ts'
import { healthCommandOf } from './health-command.ts'
import type { Images } from './images/images.ts'
import { repositoryOf, withTag } from './images/name.ts'
import { Signatures } from './images/signatures.ts'
import { logMountsOf } from './log-mounts.ts'
import { putNodeFiles } from './node-files.ts'
import { requirePermission, requireUser, wishesOfFound } from './permission.ts'
import { resolverFor } from './resolver.ts'
import { resultMountsOf } from './result-file.ts'

/** Where a container finds the files that are kept elsewhere. */
const linkedPath = '/starling-files'

/** The programs of s6-overlay and systemd. */
const ownInit = /^(\/usr)?(\/sbin)?\/init$|\/systemd$/

interface Parts {
  /** Where files are kept for a moment. */
  readonly directory: string
  readonly images: Images
  readonly networks: GroupNetworks
}

/** `signed` is the digest to run in place of the name in the job. */
interface Given extends Attachments {
  readonly signed: string | undefined
}

export class ContainerCreator {
  readonly #docker: Docker
  readonly #settings: ContainerSettings
  readonly #images: Images
  readonly #networks: GroupNetworks
  readonly #signatures: Signatures
  readonly #directory: string
  readonly #policy: NodePolicy

  constructor(
    docker: Docker,
    settings: ContainerSettings,
    { directory, images, networks }: Parts,
    policy: NodePolicy,
  ) {
    this.#directory = directory
    this.#policy = policy
    this.#docker = docker
    this.#settings = settings
    this.#images = images
    this.#networks = networks
    this.#signatures = new Signatures(docker, policy, images.dataDir)
  }

  /** Resolves with what a container has that an earlier agent has made, in the terms of a policy. */
  async wishesOf(found: Docker.ContainerInspectInfo): Promise<Wish[]> {
    return wishesOfFound(found, this.#directory, await this.#signatures.askedAs(found.Config.Image))
  }

  /**
   * Resolves with the id of a container in which the task can start: the one that it had, if that is up to date, or a
   * new one. What it may reach is checked each time, since settings and links can have changed.
   */
  async prepare(
    task: TaskStart,
    had: Docker.ContainerInspectInfo | undefined,
    signal: AbortSignal,
  ): Promise<string> {
    await requirePermission(this.#docker, this.#policy, task)
    const kept = had && !isSpent(had, task) ? had.Config.Image : undefined
    const signed = await unlessCancelled(this.#signatures.pin(task, kept), signal)
    // The directories that it mounts are written anew for each start.
    await task.volumes
    const { bridge } = (await task.network) ?? {}
    const [lent, group] = [await task.lent, await this.#networks.open(task)]
    const attached = { lent, group, bridge, signed }
    // A container that has never run may lack the files that its creation copies into it.
    const id =
      had && had.State.Status !== 'created' && this.#isUsable(had, task, attached)
        ? had.Id
        : await this.#create(task, attached, signal)
    await requireUser(this.#docker, this.#policy, id)
    if (task.spec.docker!.nonRoot) requireNonRoot((await inspect(this.#docker, id))?.Config.User)
    // Without a HEALTHCHECK the start fails now, and not when the grace of the check is over.
    if (task.spec.checks.some(({ type }) => type === 'image'))
      await healthCommandOf(this.#docker, id)
    // A pull may have taken minutes, in which a link can have changed.
    if (task.spec.docker!.mounts.length > 0)
      await requirePermission(this.#docker, this.#policy, task)
    await this.#writeTexts(id, task)
    return id
  }

  /** It also finds the container that an earlier attempt has made. */
  async #create(task: TaskStart, attached: Given, signal: AbortSignal): Promise<string> {
    const [resolver, volumes] = [await resolverFor(task, this.#docker), await task.volumes]
    const file = task.image && (await task.image)
    const loaded = file && (await unlessCancelled(this.#images.load(file), signal))
    const [link] = (await task.links) ?? []
    const linked = link && { source: dirname(link.source), target: linkedPath, readOnly: true }
    const mounts = [
      ...(volumes ?? []),
      ...(linked ? [linked] : []),
      ...(await logMountsOf(this.#directory, task.spec.docker!)),
    ]
    if (attached.bridge && resolver) {
      const file = await resolverMount(this.#directory, resolver)
      const taken = [...mounts, ...task.spec.docker!.mounts].map(({ target }) => target)
      const written = (task.spec.files ?? []).map(({ path }) => path)
      if (![...taken, ...written].includes(file.target)) mounts.push(file)
    }
    const pinned = attached.signed ?? (await this.#pinned(task, signal))
    const needsInfo = mounts.length > 0 || task.spec.docker!.tmpfs || task.spec.docker!.resultFile
    const engine = needsInfo ? await infoOf(this.#docker) : undefined
    // An engine in a virtual machine, or outside the agent's container, may not see the data directory.
    if (engine?.Name === hostname())
      mounts.push(...(await resultMountsOf(this.#directory, task, mounts)))
    const slice = await sliceFor(this.#docker, engine)
    const given = { ...attached, engine, slice, resolver, volumes: mounts, image: loaded ?? pinned }
    const options = containerOptions(task, this.#settings, given)
    const { pull, image } = task.spec.docker!
    if (pinned !== attached.signed) options.Labels = { ...options.Labels, [tagLabel]: image }
    if ((pull === 'always' || pull === 'possible') && file === undefined)
      await unlessCancelled(this.#images.pull(task, pinned), signal).catch(
        async (failure: RuntimeFailure) => {
          const mayGoOn =
            failure.code === registryUnavailable
              ? pull === 'possible' || task.imageDigest !== undefined
              : pull === 'possible' && failure.code === 'image-missing'
          if (!mayGoOn || !(await inspectImage(this.#docker, options.Image!))) throw failure
        },
      )
    const create = () => this.#createWith(options)
    const created = await ask('create-failed', create()).catch(async (failure: RuntimeFailure) => {
      const status = statusOf(failure.cause)
      // Podman answers 500 if the name is taken.
      if (status === 409 || (status === 500 && (await inspect(this.#docker, containerName(task)))))
        return (await this.#reuse(task, attached)) ?? (await create())
      if (status !== 404) throw failure
      if (pull === 'never') throw missingImage(options.Image!)
      await unlessCancelled(this.#images.pull(task, pinned), signal)
      return await ask('create-failed', create())
    })
    await this.#fillVolumes(task, options.Image!, volumes ?? [])
    const files = ((await task.files) ?? []).filter((_, i) => !task.spec.artifacts?.[i]?.mount)
    await putNodeFiles(this.#docker, created.id, files, this.#directory)
    if (task.payload !== undefined) await this.#addPayload(created.id, task.payload)
    return created.id
  }

  /**
   * Resolves with the name of the digest that the version has pinned. A node that cannot pull it, and has got an image
   * with that tag by hand, runs that one. `status` then shows the difference.
   */
  async #pinned(task: TaskStart, signal: AbortSignal): Promise<string | undefined> {
    if (task.imageDigest === undefined) return undefined
    const { image, pull } = task.spec.docker!
    const pinned = `${repositoryOf(image)}@${task.imageDigest}`
    if (pull === 'always' || (await inspectImage(this.#docker, pinned))) return pinned
    if (!(await this.#images.mayBeLocal(withTag(image)))) return pinned
    const pulling = this.#images.pull(task, pinned).then(
      () => pinned,
      () => undefined,
    )
    return await unlessCancelled(pulling, signal)
  }

  /** An image that begins with an init process of its own gets none of the engine, since that has to be the first. */
  async #createWith(options: Docker.ContainerCreateOptions): Promise<Docker.Container> {
    const { Config } = (await inspectImage(this.#docker, options.Image!)) ?? {}
    const [program = ''] = [
      options.Entrypoint ?? Config?.Entrypoint ?? [],
      options.Cmd ?? Config?.Cmd ?? [],
    ].flat()
    const HostConfig = {
      ...options.HostConfig,
      Init: options.HostConfig?.Init === true && !ownInit.test(program),
    }
    return await this.#docker.createContainer({ ...options, HostConfig })
  }

  async #fillVolumes(
    task: TaskStart,
    image: string,
    mounts: readonly VolumeMount[],
  ): Promise<void> {
    const filled = task.spec.docker!.volumes?.filter(({ fromImage }) => fromImage) ?? []
    const wanted = mounts.filter(({ target }) => filled.some((each) => each.target === target))
    await fillFromImage(this.#docker, { name: `${containerName(task)}-fill`, image }, wanted)
  }

  /** Writes the files that come from texts in the job. The engine makes the directories that are missing. */
  async #writeTexts(container: string, { texts = [], links }: TaskStart): Promise<void> {
    if (texts.length > 0) await this.#put(container, await archiveOfTexts(texts))
    const linked = (await links) ?? []
    if (linked.length === 0) return
    const entries = linked.map(
      ({ path, source }): WholeEntry => [
        { name: path.slice(1), type: 'symlink', linkname: `${linkedPath}/${basename(source)}` },
      ],
    )
    await this.#put(container, tarOf(entries))
  }

  async #addPayload(container: string, payload: Buffer): Promise<void> {
    const header = { name: payloadPath.slice(1), mode: 0o444, mtime: new Date(0) }
    await this.#put(container, tarOf([[header, payload]]))
  }

  async #put(id: string, archive: NodeJS.ReadableStream): Promise<void> {
    await ask('create-failed', this.#docker.getContainer(id).putArchive(archive, { path: '/' }))
  }

  /** Resolves with undefined if the container that was there has made way. */
  async #reuse(task: TaskStart, attached: Given): Promise<{ id: string } | undefined> {
    const name = containerName(task)
    const found = await inspect(this.#docker, name)
    if (!found || readLabels(found.Config.Labels)?.node !== this.#settings.node)
      throw new RuntimeFailure('name-taken', `container ${name} is not this node's`, true)
    if (found.State.Running || this.#isUsable(found, task, attached)) return { id: found.Id }
    if (isSpent(found, task)) await this.#setAside(found.Id, task)
    else await removeContainer(this.#docker, found.Id)
    return undefined
  }

  #isUsable(found: Docker.ContainerInspectInfo, task: TaskStart, attached: Given): boolean {
    if (!isUpToDate(found, task, attached)) return false
    // The mesh addresses of an allocation never change.
    if (task.mesh === undefined) return hasAddresses(found, this.#settings.hostIp, task.env)
    const { bridge, group } = attached
    return bridge === undefined || group !== undefined || isOn(found, bridge)
  }

  async #setAside(id: string, task: TaskStart): Promise<void> {
    const name = previousName(task)
    await removeContainer(this.#docker, name)
    await ask('create-failed', this.#docker.getContainer(id).rename({ name }))
  }
}

/** Whether the container has run, and its task wants a new one for each start. */
function isSpent({ State }: Docker.ContainerInspectInfo, { spec }: TaskStart): boolean {
  const { fresh, inPlace, resultFile } = spec.docker!
  // Even one that has not run may have the old image.
  if (inPlace) return true
  return (fresh === true || resultFile !== undefined) && State.Status !== 'created'
}

/** Whether a container has the signed image, the secrets, the devices and the network that the task has now. */
function isUpToDate(
  found: Docker.ContainerInspectInfo,
  task: TaskStart,
  { lent, group, signed }: Given,
): boolean {
  if (isSpent(found, task) || (signed !== undefined && found.Config.Image !== signed)) return false
  const [{ Config, HostConfig }, { env, spec, fromBundles = [] }] = [found, task]
  const names = [...secretVariablesOf(spec), ...fromBundles]
  const secrets = Object.fromEntries(names.map((name) => [name, env[name]]))
  return (
    Object.entries({ ...secrets, ...lent?.env }).every((pair) =>
      Config.Env.includes(pair.join('=')),
    ) &&
    (group === undefined || HostConfig.NetworkMode === group)
  )
}

/** Only the image knows the number of a user that has a name, so that may be 0. */
function requireNonRoot(user = ''): void {
  if (/^0*[1-9]\d*(:|$)/.test(user)) return
  const message =
    'the container must not run as root, ' +
    `but its user is ${user || 'root'}: set the numeric ID of another user`
  throw new RuntimeFailure('user-refused', message, true)
}

export function cancelled(): RuntimeFailure {
  return new RuntimeFailure('start-cancelled', 'the container was stopped before it started', true)
}

/** Waits for a pull until the signal. The pull itself goes on, as another task may wait for the same image. */
export async function unlessCancelled<T>(pulling: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>()
  const onAbort = (): void => reject(cancelled())
  signal.addEventListener('abort', onAbort, { once: true })
  if (signal.aborted) onAbort()
  try {
    return await Promise.race([pulling, promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}

function missingImage(image: string): RuntimeFailure {
  const message = `image ${image} is not on this machine, and the job says never to pull it`
  return new RuntimeFailure('image-missing', message, true)
}
