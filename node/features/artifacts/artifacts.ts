/**
 * Gets the files that tasks need. Each file has a member that cares for it first, by the order of `carersOf`. All nodes
 * that need the file ask that one, so it is downloaded once. The carer looks among the members that may have the file,
 * then asks the source, and if it cannot reach that, it looks for a member that can. The bytes go on to all who wait
 * while they come.
 */
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { MemberId } from '../../../protocol/base/id.ts'
import { firstOf } from '../../base/first-of.ts'
import { artifactLimits } from '../../base/limits.ts'
import type { Progress, Supply, Underway } from './arrival.ts'
import { askPeer, type Cluster, carersOf, type Effort, givePeer, type Wanted } from './peers.ts'
import { download } from './sources/download.ts'
import { ArtifactFailure } from './sources/failure.ts'
import { locate, type Machine, thisMachine } from './sources/sources.ts'
import type { ArtifactStore, KeptFile } from './store.ts'

/** Members that may have a file, because they cared for it before others came or went. */
export const keepersAsked = 6
const keeperPauseMs = 100
/** A source that is not reached at all often does not answer, and a slow one should not be asked by many. */
const sourcePauseMs = 1000
/** A sender may end at any moment, and then another one takes its place. So many in a row may bring nothing. */
const triesMax = 4
/** Others who got it from the same sender offer what they have of it, until they notice that it has broken off. */
const breakPauseMs = 100
/** Others who want the file meanwhile hear why it cannot be had, and nobody downloads it again. */
const refusalMs = 10_000

export class Artifacts {
  readonly #store: ArtifactStore
  readonly #cluster: Cluster
  readonly #machine: Machine
  /** What is on its way here, by SHA-256. */
  readonly #arrivals = new Map<string, Promise<Underway>>()
  readonly #searches = new Map<string, Promise<Underway>>()
  readonly #refusals = new Map<string, ArtifactFailure>()
  /** How many tasks and other nodes wait for each file. */
  readonly #waiting = new Map<string, number>()
  /** Called when a file begins to arrive, whoever has asked for it. */
  readonly #onBegun = new Map<string, PromiseWithResolvers<void>>()
  /** It has reached a source that this node could not reach. */
  #gateway: MemberId | undefined

  constructor(store: ArtifactStore, cluster: Cluster, machine = thisMachine) {
    this.#store = store
    this.#machine = machine
    this.#cluster = cluster
  }

  /**
   * Resolves when this node has the whole file. Rejects with a failure that says what to do. After the signal it
   * rejects at once, and the file stops coming unless somebody else waits for it.
   */
  async obtain(wanted: Wanted, signal?: AbortSignal): Promise<void> {
    const release = this.#hold(wanted.sha256)
    const aborted = signal ? [once(signal, 'abort').then(() => signal.throwIfAborted())] : []
    try {
      await Promise.race([this.#tryAgainAndAgain(wanted, signal), ...aborted])
    } finally {
      release()
    }
  }

  async #tryAgainAndAgain(wanted: Wanted, signal: AbortSignal | undefined): Promise<void> {
    for (let tries = 1, behind = 0; ; tries++) {
      if ((await this.#store.find(wanted.sha256)) !== undefined) return
      const part = await this.#store.partOf(wanted.sha256)
      if (part > behind) tries = 1
      behind = part
      signal?.throwIfAborted()
      const { kept } = await (this.#arrivals.get(wanted.sha256) ?? this.#seek(wanted))
      const failure = await kept.then(
        () => undefined,
        (error) => error,
      )
      if (failure === undefined) return
      const isWorthATry = failure instanceof ArtifactFailure && !failure.isFinal
      if (!isWorthATry || tries === triesMax) throw failure
      await sleep(tries * breakPauseMs)
    }
  }

  /**
   * What another node has asked for: the file, or what comes of it. The signal says that it has got it, or has gone.
   */
  async supply(wanted: Wanted, effort: Effort, signal: AbortSignal): Promise<Supply> {
    const { sha256, behind = 0 } = wanted
    const from = 'this node'
    const file = await this.#store.find(sha256)
    // A stream that begins with an aborted signal fails before anybody listens, which would end the agent.
    signal.throwIfAborted()
    if (file !== undefined) {
      const content = createReadStream(file.path, { signal, start: behind })
      return { size: file.size, behind, content, from }
    }
    signal.addEventListener('abort', this.#hold(sha256), { once: true })
    const { arrival } = await (this.#arrivals.get(sha256) ?? this.#search(wanted, effort))
    const content = Readable.from(arrival.read(signal, behind))
    return { size: arrival.progress.size, behind, content, from }
  }

  /** Takes a file from somebody who has it. */
  async accept(sha256: string, supply: Supply): Promise<void> {
    const release = this.#hold(sha256)
    try {
      if ((await this.#store.find(sha256)) !== undefined) return
      const { kept } = await (this.#arrivals.get(sha256) ?? this.#take(sha256, supply))
      await kept
    } finally {
      release()
      supply.content.destroy()
    }
  }

  /** Takes a file that is in memory, and gives it to the member that others ask for it. */
  async put(sha256: string, bytes: Buffer): Promise<void> {
    await this.accept(sha256, {
      size: bytes.length,
      content: Readable.from([bytes]),
      from: 'this node',
    })
    await this.spread(sha256, 2)
  }

  /** The files that this node has. */
  kept(): Promise<KeptFile[]> {
    return this.#store.list()
  }

  remove(sha256: string): Promise<void> {
    return this.#store.remove(sha256)
  }

  /** How far each file is that is on its way here, by its SHA-256. */
  async arriving(): Promise<ReadonlyMap<string, Progress>> {
    const all = [...this.#arrivals].map(async ([sha256, underway]) => {
      const known = await Promise.race([underway, undefined]).catch(ignore)
      return known ? [[sha256, known.arrival.progress] as const] : []
    })
    return new Map((await Promise.all(all)).flat())
  }

  /** Gives the file to the members that care for it, until so many nodes have it. Resolves with how many do. */
  async spread(sha256: string, copies: number): Promise<number> {
    const carers = carersOf(sha256, this.#cluster.members())
    let held = 1
    for (const member of carers.filter((each) => each !== this.#cluster.self)) {
      const file = await this.#store.find(sha256)
      if (held >= copies || file === undefined) break
      const isGiven = await givePeer(this.#cluster, member, { sha256, ...file })
      if (isGiven) held++
    }
    return held
  }

  /** While somebody waits for the file, it goes on to arrive. */
  #hold(sha256: string): () => void {
    this.#waiting.set(sha256, (this.#waiting.get(sha256) ?? 0) + 1)
    return () => {
      const left = this.#waiting.get(sha256)! - 1
      if (left > 0) return void this.#waiting.set(sha256, left)
      this.#waiting.delete(sha256)
      this.#arrivals.get(sha256)?.then(({ arrival }) => arrival.giveUp(), ignore)
    }
  }

  /** Asks the carer of the file, or becomes active if that is this node, or cannot be asked. */
  async #seek(wanted: Wanted): Promise<Underway> {
    const { sha256 } = wanted
    const [carer] = carersOf(sha256, this.#cluster.members())
    if (carer === undefined || carer === this.#cluster.self)
      return await this.#search(wanted, 'anywhere')
    const stop = new AbortController()
    const begun = this.#whenBegun(sha256)
    const rest = { ...wanted, behind: await this.#store.partOf(sha256) }
    const asked = askPeer(this.#cluster, carer, rest, 'anywhere', stop.signal)
    try {
      // The carer may find out that this very node reaches the source.
      const supply = await Promise.race([asked, begun])
      if (supply) return await this.#take(sha256, supply)
      stop.abort()
      asked.then(({ content }) => content.destroy(), ignore)
      return await this.#arrivals.get(sha256)!
    } catch (error) {
      if (error instanceof ArtifactFailure) throw error
      return await this.#search(wanted, 'anywhere')
    }
  }

  #search(wanted: Wanted, effort: Effort): Promise<Underway> {
    if (effort === 'kept') return Promise.reject(notHere(wanted))
    const refusal = this.#refusals.get(wanted.sha256)
    if (refusal !== undefined) return Promise.reject(refusal)
    const key = `${effort} ${wanted.sha256}`
    const underway = this.#searches.get(key)
    if (underway !== undefined) return underway
    const search = effort === 'source' ? this.#fromSource(wanted) : this.#fromAnywhere(wanted)
    this.#searches.set(key, search)
    search.catch(ignore).finally(() => this.#searches.delete(key))
    return search
  }

  async #fromAnywhere(wanted: Wanted): Promise<Underway> {
    const { sha256, source } = wanted
    const { self } = this.#cluster
    const rest = { ...wanted, behind: await this.#store.partOf(sha256) }
    const others = carersOf(sha256, this.#cluster.members()).filter((member) => member !== self)
    const keepers = others
      .slice(0, keepersAsked)
      .map(
        (member) => (signal: AbortSignal) =>
          askPeer(this.#cluster, member, { ...rest, source: undefined }, 'kept', signal),
      )
    const kept = await firstOf(keepers, keeperPauseMs).catch(() => undefined)
    if (kept !== undefined) return await this.#take(sha256, kept)
    if (source === undefined) throw neverPushed(sha256)
    return await this.#throughGateway(rest, others)
  }

  /** Downloads the file, or finds a member that can. */
  async #throughGateway(wanted: Wanted, others: readonly MemberId[]): Promise<Underway> {
    const known = others.filter((member) => member === this.#gateway)
    const members = [...known, ...others.filter((member) => member !== this.#gateway)]
    const gateways = members.slice(0, artifactLimits.gatewaysAsked)
    const ways = gateways.map((member) => async (signal: AbortSignal) => {
      const supply = await askPeer(this.#cluster, member, wanted, 'source', signal)
      this.#gateway = member
      return await this.#take(wanted.sha256, supply)
    })
    const isFinal = (failure: unknown) => failure instanceof ArtifactFailure && failure.isFinal
    const own = () => this.#search(wanted, 'source')
    let first: Error | undefined
    const note = (failure: unknown): boolean => {
      first ??= failure as Error
      return isFinal(failure)
    }
    return await firstOf([own, ...ways], sourcePauseMs, undefined, note).catch((failure: Error) => {
      if (isFinal(failure) || gateways.length === 0) throw failure
      const message = `${first!.message}, and ${gateways.length} other nodes do not reach it either`
      throw new ArtifactFailure('artifact-unreachable', message, first)
    })
  }

  async #fromSource({ sha256, source }: Wanted): Promise<Underway> {
    if (source === undefined) throw neverPushed(sha256)
    const location = await locate(source, sha256, this.#machine)
    const behind = await this.#store.partOf(sha256)
    return await this.#take(sha256, await download(location, this.#machine.env, behind))
  }

  /**
   * If two clients send the same file, the first one goes on. A stream that is not read to its end has to be destroyed:
   * it would stay open, and after 64 such streams this node could ask the other one nothing more.
   */
  #take(sha256: string, supply: Supply): Promise<Underway> {
    const underway = this.#arrivals.get(sha256)
    if (underway !== undefined) {
      supply.content.destroy()
      return underway
    }
    const taken = this.#store.receive(sha256, supply)
    this.#arrivals.set(sha256, taken)
    this.#onBegun.get(sha256)?.resolve()
    this.#onBegun.delete(sha256)
    taken
      .then(({ kept }) => kept)
      .catch((failure) => {
        supply.content.destroy()
        this.#refuse(sha256, failure)
      })
      .finally(() => this.#arrivals.delete(sha256))
    return taken
  }

  #refuse(sha256: string, failure: unknown): void {
    if (!(failure instanceof ArtifactFailure && failure.isFinal)) return
    this.#refusals.set(sha256, failure)
    setTimeout(() => this.#refusals.delete(sha256), refusalMs).unref()
  }

  #whenBegun(sha256: string): Promise<void> {
    const known = this.#onBegun.get(sha256) ?? Promise.withResolvers<void>()
    this.#onBegun.set(sha256, known)
    return known.promise
  }
}

function notHere({ sha256 }: Wanted): ArtifactFailure {
  return new ArtifactFailure('artifact-missing', `this node does not have the file ${sha256}`)
}

function neverPushed(sha256: string): ArtifactFailure {
  const message = `no node has the file with the SHA-256 ${sha256}: \`starling push FILE\` uploads it to the cluster`
  return new ArtifactFailure('artifact-missing', message)
}

function ignore(): void {}
