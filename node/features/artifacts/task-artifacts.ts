/** Gets all files that a task needs before it starts. A stop does not wait for them. */
import { createReadStream } from 'node:fs'
import type { FetchFiles } from '../../../protocol/contract/effect.ts'
import { type ArtifactSpec, isArchiveName } from '../../../protocol/records/job/artifact.ts'
import type { Context } from '../../api/feature.ts'
import { requireEndpoints } from '../../api/services/require-endpoints.ts'
import { FilesFailure } from '../../base/archive/failure.ts'
import { artifactLimits } from '../../base/limits.ts'
import { filesNeededBy } from '../../http/job-file/needed-files.ts'
import {
  type NodeFile,
  type NodeImage,
  RuntimeFailure,
  type TaskRef,
  type TaskStart,
  taskKey,
} from '../../tasks/runtime/runtime.ts'
import type { DeletionGate } from '../deletions/gate.ts'
import { Artifacts } from './artifacts.ts'
import { ArtifactCare } from './care.ts'
import { isKeptBy, isKeptElsewhere } from './kept-copies.ts'
import { askToFetch } from './needed-files.ts'
import { type AgentLinks, type Cluster, clusterOf, type GivenFile, isCarer } from './peers.ts'
import { ArtifactFailure } from './sources/failure.ts'
import { fileNameOf, thisMachine } from './sources/sources.ts'
import { ArtifactStore } from './store.ts'

export class TaskArtifacts {
  readonly artifacts: Artifacts
  readonly #store: ArtifactStore
  readonly #cluster: Cluster
  readonly care: ArtifactCare
  readonly #view: AgentLinks['view']
  readonly #starting = new Map<string, PromiseWithResolvers<never>>()

  constructor(
    dataDirectory: string,
    links: AgentLinks & Pick<Context, 'backend'>,
    gate: DeletionGate,
  ) {
    const [store, cluster] = [new ArtifactStore(dataDirectory), clusterOf(links)]
    this.#store = store
    const findService = async (name: string) => {
      await requireEndpoints(links.backend, [name])
      return links.view().service(name)
    }
    this.artifacts = new Artifacts(store, cluster, { ...thisMachine, findService })
    this.#cluster = cluster
    this.#view = () => links.view()
    this.care = new ArtifactCare({
      store,
      cluster,
      artifacts: this.artifacts,
      gate,
      now: () => Date.now(),
      view: this.#view,
      isKeptBy: (member, sha256) => isKeptBy(cluster, member, sha256),
    })
  }

  /** Gives a file to so many other nodes. It stays here, too, if this node is one of those that care for it. */
  async keepElsewhere({ sha256, path, size }: GivenFile, copies: number): Promise<void> {
    await this.artifacts.accept(sha256, {
      size,
      content: createReadStream(path),
      from: 'this node',
    })
    const held = await this.artifacts.spread(sha256, copies + 1)
    const { self, members } = this.#cluster
    if (!isCarer(self, sha256, members(), artifactLimits.copies)) await this.#store.remove(sha256)
    if (held === 1)
      throw new ArtifactFailure('artifact-unreachable', 'no other node could store the snapshot')
  }

  /** Resolves with the first of the files that no other node has. A node that is alone cannot tell. */
  async firstLostElsewhere(files: readonly string[]): Promise<string | undefined> {
    if (this.#cluster.members().length < 2) return undefined
    for (const sha256 of files) if (!(await isKeptElsewhere(this.#cluster, sha256))) return sha256
    return undefined
  }

  /** Lets a node get all files that tasks of the job need, before one of them comes there. */
  async fetchFor({ job: id, to }: Pick<FetchFiles, 'job' | 'to'>): Promise<void> {
    const job = this.#view().job(id)
    const needed = job === undefined ? [] : filesNeededBy(job.activeSpec)
    const isHere = to === this.#cluster.self
    const fetched = isHere ? this.fetchAll(needed) : askToFetch(this.#cluster, to, needed)
    await fetched.catch((error: Error) => {
      throw new RuntimeFailure('files-not-fetched', error.message, true, error)
    })
  }

  async fetchAll(artifacts: readonly ArtifactSpec[]): Promise<void> {
    await this.#getAll(artifacts)
  }

  /** Resolves with the path of the file once this node has it. */
  async fetch(sha256: string, source?: string, signal?: AbortSignal): Promise<string> {
    const wanted = { sha256, ...(source && { source }), destination: 'archive', unpack: false }
    return (await this.#get(wanted, signal).catch(refuse)).path
  }

  /** What the runtime has to wait for. */
  prepare(task: TaskStart): Pick<TaskStart, 'files' | 'image'> {
    this.#fetchForLast(task)
    const { artifacts = [], docker } = task.spec
    const archive = docker?.archive
    if (artifacts.length === 0 && archive === undefined) return {}
    const cancelled = Promise.withResolvers<never>()
    this.#starting.set(taskKey(task), cancelled)
    const files = Promise.race([this.#getAll(artifacts), cancelled.promise])
    const image = archive && Promise.race([this.#getImage(archive), cancelled.promise])
    void Promise.allSettled([files, image]).then(() => this.#starting.delete(taskKey(task)))
    return { files, ...(image && { image }) }
  }

  /** A last task has only its `stopGrace`, so its files come while the others run. Its own start tells what fails. */
  #fetchForLast({ job }: TaskStart): void {
    const all = this.#view().specs(job)?.activeSpec.tasks ?? []
    const tasks = all.filter(({ role }) => role === 'last')
    this.fetchAll(filesNeededBy({ tasks })).catch(() => undefined)
  }

  /** What is on its way goes on, as another task may wait for it. */
  cancel(ref: TaskRef): void {
    const message = 'the task was stopped before its artifacts were downloaded'
    this.#starting.get(taskKey(ref))?.reject(new RuntimeFailure('start-cancelled', message, true))
  }

  async #getAll(artifacts: readonly ArtifactSpec[]): Promise<NodeFile[]> {
    const files: NodeFile[] = []
    const waiting = [...artifacts.entries()]
    const work = async () => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
        files[next[0]] = await this.#get(next[1]).catch(refuse)
    }
    await Promise.all(Array.from({ length: artifactLimits.arrivals }, work))
    return files
  }

  async #getImage(sha256: string): Promise<NodeImage> {
    const { path } = await this.#get({ sha256, destination: 'image' }).catch(refuse)
    return { path, sha256 }
  }

  async #get(artifact: ArtifactSpec, signal?: AbortSignal): Promise<NodeFile> {
    const { sha256, source } = artifact
    await this.artifacts.obtain({ sha256, source }, signal).catch(async (error) => {
      if (!(error instanceof FilesFailure && error.code === 'disk-full')) throw error
      await this.care.tidy()
      await this.artifacts.obtain({ sha256, source }, signal)
    })
    const place = placeOf(artifact)
    if (isUnpacked(artifact)) return { path: await this.#store.tree(sha256), place }
    const file = await this.#store.find(sha256)
    if (file !== undefined) return { path: file.path, place }
    throw new ArtifactFailure('artifact-missing', `the file ${sha256} was removed from the node`)
  }
}

/** The task has not begun, so another start does no harm. */
function refuse(error: Error & { code?: string }): never {
  const isOurs = error instanceof RuntimeFailure || error instanceof FilesFailure
  if (!isOurs) throw error
  throw new RuntimeFailure(error.code, error.message, true, error)
}

export function isUnpacked({ source, unpack }: ArtifactSpec): boolean {
  if (unpack !== undefined || source === undefined) return unpack ?? false
  return isArchiveName(fileNameOf(source))
}

/** Where the task finds it. Only in a container that can be an absolute path. */
export function placeOf(artifact: ArtifactSpec): string {
  const { source, destination = './' } = artifact
  const isDirectory = /(^|\/)\.?$/.test(destination)
  if (isUnpacked(artifact) || !isDirectory || source === undefined) return destination
  return `${destination.replace(/\/?$/, '/')}${fileNameOf(source)}`
}
