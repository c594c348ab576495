/**
 * The files of tasks that come from texts in their jobs, with the variables and secrets in them. While a task runs, its
 * files with `onChange` are kept up to date. Whatever happens in the cluster may have changed a text, so those are all
 * computed again soon after, which takes no time while there are few.
 *
 * A file with `onChange: restart` stays as it is, since its values belong to the version of the job that the instance
 * has.
 */
import { createHash } from 'node:crypto'
import type { AllocationId } from '../../../protocol/base/id.ts'
import type { GivenValue } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { variableNotSet } from '../../../protocol/placement/job/documents.ts'
import { type FileSpec, followsChanges } from '../../../protocol/records/job/file.ts'
import {
  bundlesOf,
  type DirectorySpec,
  hasLiveDirectories,
  mountedTexts,
} from '../../../protocol/records/job/mount.ts'
import { documentsIn, type OwnValues } from '../../../protocol/records/job/placeholder.ts'
import { attempt } from '../../base/attempt.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { accountIn, audiencesOf } from '../../cluster/identity/account-bundle.ts'
import { type PlacedTask, textsOf } from '../../tasks/runtime/environment.ts'
import {
  type FileLink,
  type Runtime,
  RuntimeFailure,
  type TaskRef,
  taskKey,
  type VolumeMount,
} from '../../tasks/runtime/runtime.ts'
import type { Secrets } from '../../tasks/secrets/secrets.ts'
import { type ReadDocument, readBundles, readLogins, secretLines } from './bundles.ts'
import { GivenSettings } from './given-settings.ts'
import { SecretFiles } from './secret-files.ts'
import { prepareDirectories, updateDirectories } from './task-directories.ts'

/** News that come together make one change. */
const gatherMs = 250
/** A file that could not be written is tried again. */
const retryMs = 5000
/** A program may still lack its handler when it has just started, and a signal would end it. */
const settleMs = 10_000

export interface TaskFilesInit {
  readonly view: () => Pick<ClusterView, 'variable' | 'secret' | 'specs'>
  readonly secrets: Pick<Secrets, 'valueOf' | 'open' | 'renewed' | 'accountOf'>
  readonly runtimes: Pick<Runtime, 'signal' | 'writeTexts'>
  /** Tells the agents of a machine apart. */
  readonly node: string
  readonly dataDir: string
  readonly warn: (text: string) => void
  /** How long a task has to run before it gets signals. @default 10_000 */
  readonly settleMs?: number
}

interface Watched {
  readonly ref: TaskRef
  /** No signal is sent before, by the monotonic clock. */
  readonly signalsFrom: number
  readonly placed: PlacedTask
  /** The secrets as they were then. Its variables keep those when they change. */
  readonly firstSecrets: OwnValues
  /** The same with the addresses that there are now. */
  readonly placedNow: () => PlacedTask
}

export class TaskFiles {
  readonly controller = new Controller({
    name: 'task-files',
    keys: () => [...this.#watched].flatMap(([key, each]) => (isFollowing(each) ? key : [])),
    reconcile: (key) => this.#reconcile(key),
  })
  readonly #init: TaskFilesInit
  readonly #secretFiles: SecretFiles
  readonly #settings: GivenSettings
  readonly #watched = new Map<string, Watched>()

  constructor(init: TaskFilesInit) {
    this.#init = init
    this.#secretFiles = new SecretFiles(init.node)
    this.#settings = new GivenSettings(init.dataDir, init.secrets)
  }

  /** Adds the values of all that the task names. Throws a RuntimeFailure if one is not set or cannot be opened. */
  complete(placed: PlacedTask): PlacedTask {
    const { env, files = [], docker } = placed.task
    const inEnv = Object.values(env).filter((value) => typeof value === 'string')
    const texts = [...inEnv, ...files.map(({ text }) => text), ...mountedTexts(docker)]
    const named = texts.flatMap(documentsIn)
    const given = Object.entries(this.#settings.of(placed.allocation, placed.given))
    const documents = Object.fromEntries(
      given.map(([name, value]) => [name, this.#open(name, value)]),
    )
    for (const { kind, name } of named)
      documents[`${kind}.${name}`] ??=
        kind === 'secret' ? this.#init.secrets.valueOf(name) : this.#variable(name)
    const read: ReadDocument = (document) => {
      const account = document.kind === 'secret' && accountIn(document.name, placed.job)
      return account
        ? this.#init.secrets.accountOf(
            account,
            placed.allocation,
            audiencesOf(placed.task, document.name),
          )
        : this.#read(document)
    }
    const values = usesValues(placed) ? this.#init.view().specs(placed.job)?.spec.values : undefined
    return { ...placed, documents, values, bundles: readBundles(docker, read) }
  }

  readonly #read: ReadDocument = ({ kind, name }) => {
    const { view, secrets } = this.#init
    if (kind === 'var') return view().variable(name)?.value
    return view().secret(name) && secrets.valueOf(name)
  }

  loginsOf({ task }: PlacedTask): string[] {
    return readLogins(task.docker, this.#read)
  }

  /** Writes the `directories` of a container that is about to start, and returns what it mounts. */
  mountsOf(placed: PlacedTask): VolumeMount[] {
    const { directories } = placed.task.docker ?? {}
    if (directories === undefined) return []
    // Every pod asks for a token, and few need one. So a node without memory for it starts them all the same.
    const isToken = ({ files }: DirectorySpec) =>
      files.every(({ secret }) => secret !== undefined && accountIn(secret, placed.job))
    if (directories.every(isToken) && !this.#secretFiles.isInMemory()) return []
    this.#secretFiles.makeRoomForDirectories(refOf(placed))
    return prepareDirectories(this.#secretFiles.placeOfDirectories(refOf(placed)), placed)
  }

  #open(name: string, given: GivenValue): string {
    if ('value' in given) return given.value
    return this.#init.secrets.open(name.replace(/^secret\./, ''), given.sealed)
  }

  #variable(name: string): string {
    const variable = this.#init.view().variable(name)
    if (variable !== undefined) return variable.value
    throw new RuntimeFailure('secret-missing', variableNotSet(name), true)
  }

  /** Writes the files with secrets for a task that is about to start. The runtime writes the others. */
  async prepare(placed: PlacedTask): Promise<FileLink[]> {
    const texts = textsOf(placed)
    const ref = refOf(placed)
    const links = await this.#secretFiles.write(ref, placed.task, texts.filter(isSecret))
    if (texts.some(followsChanges)) this.#secretFiles.note(ref, digestsOf(texts))
    return links
  }

  /** Nothing of the allocation is left. */
  async remove(allocation: AllocationId): Promise<void> {
    await this.#settings.remove(allocation)
  }

  /** The task has ended. */
  forget(ref: TaskRef): void {
    this.#secretFiles.remove(ref)
  }

  /** Removes what an earlier agent has left of tasks that do not run any more. */
  keepOnly(running: readonly TaskRef[]): void {
    this.#secretFiles.keepOnly(running).catch((error: Error) => this.#init.warn(error.message))
  }

  /** To be called for each task that runs, also for one that an earlier agent has started. */
  watch(placedNow: () => PlacedTask): void {
    const placed = placedNow()
    const { task } = placed
    const ref = refOf(placed)
    const waitMs = this.#init.settleMs ?? settleMs
    const signalsFrom = performance.now() + waitMs
    const firstSecrets = task.docker?.envFrom ? this.#secretsNow(placed) : {}
    this.#watched.set(taskKey(ref), { ref, signalsFrom, placed, placedNow, firstSecrets })
    if (isFollowing({ placed })) this.controller.resync(gatherMs)
  }

  unwatch(ref: TaskRef): void {
    this.#watched.delete(taskKey(ref))
  }

  /** The secrets in the files of a task that runs, so that they can be hidden in what its checks answer. */
  secretsOf(ref: TaskRef): OwnValues {
    const watched = this.#watched.get(taskKey(ref))
    if (watched === undefined) return {}
    const { firstSecrets, placed } = watched
    const all = { ...this.#secretsNow(placed) }
    for (const [name, first] of Object.entries(firstSecrets))
      all[name] = `${first}\n${all[name] ?? ''}`
    return all
  }

  #secretsNow(placed: PlacedTask): OwnValues {
    return attempt(() => secretsIn(this.complete(placed))) ?? {}
  }

  /** Something has happened in the cluster. */
  onChange(): void {
    if ([...this.#watched.values()].some(isFollowing)) this.controller.resync(gatherMs)
  }

  /** The template of a job may fail, so an error is no condition of the node. */
  async #reconcile(key: string): Promise<Result> {
    const watched = this.#watched.get(key)
    if (watched === undefined) return
    const unsettledMs = watched.signalsFrom - performance.now()
    try {
      await this.#update(watched)
    } catch (error) {
      const { code, message } = error as RuntimeFailure
      // What was deleted stays in the file until it is set again.
      if (code === 'secret-missing' || code === 'bundle-refused') return
      // The resolver's answer comes as a change.
      if (code === 'service-unknown') return
      // It is about to start again, with the files as they are then.
      if (code === 'not-running' || !this.#watched.has(key)) return
      this.#init.warn(`files of ${key} are not up to date: ${message}`)
      return { requeueAfterMs: retryMs }
    }
    if (unsettledMs > 0 && watched.placed.task.files?.some(sendsSignal))
      return { requeueAfterMs: unsettledMs }
  }

  async #update({ ref, signalsFrom, placedNow }: Watched): Promise<void> {
    const { runtimes } = this.#init
    const isSettled = performance.now() >= signalsFrom
    const secretFiles = this.#secretFiles
    const placed = this.complete(placedNow())
    // The files of a job that is being deleted stay as they are.
    if (usesValues(placed) && this.#init.view().specs(placed.job) === undefined) return
    updateDirectories(secretFiles.placeOfDirectories(ref), placed)
    placed.requireInstances?.()
    const texts = textsOf(placed)
    const [before, now] = [await secretFiles.noted(ref), digestsOf(texts)]
    // An old address serves a task better than its placeholder, so an incomplete file stays as it is.
    const changed = texts.filter(
      (text) =>
        followsChanges(text) &&
        text.isComplete &&
        before[text.path] !== now[text.path] &&
        (isSettled || !sendsSignal(text)),
    )
    if (changed.length === 0) return
    const plain = changed.filter((text) => !text.isSecret)
    if (plain.length > 0) await runtimes.writeTexts(ref, plain)
    if (changed.some(isSecret)) await secretFiles.write(ref, placed.task, texts.filter(isSecret))
    for (const signal of new Set(changed.flatMap(signalOf))) await runtimes.signal(ref, signal)
    // The signal may have ended the task, and its directory must not come back.
    if (this.#watched.has(taskKey(ref))) secretFiles.note(ref, { ...before, ...digestsOf(changed) })
  }
}

function isFollowing({ placed: { task } }: Pick<Watched, 'placed'>): boolean {
  return task.files?.some(followsChanges) || hasLiveDirectories(task.docker)
}

function usesValues({ task }: PlacedTask): boolean {
  return (task.docker?.directories ?? []).some(({ files }) => files.some(({ value }) => value))
}

function refOf({ allocation, task }: PlacedTask): TaskRef {
  return { allocation, task: task.name }
}

function isSecret(text: { readonly isSecret: boolean }): boolean {
  return text.isSecret
}

function sendsSignal({ onChange }: FileSpec): boolean {
  return onChange === 'signal'
}

function signalOf(file: FileSpec): NodeJS.Signals[] {
  return sendsSignal(file) ? [file.signal ?? 'SIGHUP'] : []
}

/** Returns the SHA-256 of each text, by the path of its file. */
function digestsOf(texts: readonly FileSpec[]): { readonly [path: string]: string } {
  const digest = (text: string) => createHash('sha256').update(text).digest('base64')
  return Object.fromEntries(texts.map(({ path, text }) => [path, digest(text)]))
}

function valuesInJson(text: string): string[] {
  const values: string[] = []
  // The text need not be JSON.
  attempt(() =>
    JSON.parse(text, (_, value) => void (typeof value === 'string' && values.push(value))),
  )
  return values
}

/** Those of the values that nobody else may see. */
export function secretsIn({ documents = {}, bundles = {}, task }: PlacedTask): OwnValues {
  const hasTemplate = task.files?.some(({ template }) => template)
  const whole = Object.entries(documents)
    .filter(([name]) => name.startsWith('secret.'))
    // A template may take single values out of a secret in JSON.
    .map(([name, value]) => [
      name,
      hasTemplate ? [value, ...valuesInJson(value)].join('\n') : value,
    ])
  // An optional bundle that is not set has nothing to hide.
  const named = bundlesOf(task.docker).flatMap(({ kind, name }) =>
    kind === 'secret' ? [[`secret.${name}`, '']] : [],
  )
  return { ...Object.fromEntries([...named, ...whole]), ...secretLines(bundles) }
}
