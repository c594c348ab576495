/**
 * What the mesh and network policies mean for placement: which nodes can take a job, and which allocations have to be
 * replaced because their addresses are outdated. Stewards and hosts judge by the same records.
 */
import type { JobId, MemberId } from '../../base/id.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import type { RecordKind } from '../../records/kind.ts'
import { kinds } from '../../records/kinds.ts'
import { describeLacks, lacksFor } from '../../records/mesh.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Reason } from '../../records/reasons.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import type { NetworkWishes, PlacementContext } from './context.ts'
import type { MeshRecords } from './mesh.ts'
import type { Placed } from './placed.ts'

/** What a job needs of the network of a node. */
export interface NetworkNeeds extends NetworkWishes {
  readonly hasPorts: boolean
  /** Some members have `--mesh`, so they may refuse even a job without ports. */
  isRequiredByNodes(): boolean
  /** Returns why the member cannot provide that now. */
  refusalOf(member: MemberId): Reason | undefined
}

interface Sources {
  readonly mesh: MeshRecords
  node(member: MemberId): NodeBody | undefined
  job(id: JobId): Job | undefined
}

const refusals = {
  off: {
    code: 'network-policy-unenforced',
    message: 'network policy: it needs the mesh, which `starling mesh on` switches on',
  },
  unenforced: {
    code: 'network-policy-unenforced',
    message: 'network policy: the node cannot enforce it',
  },
  noBlock: { code: 'mesh-range-full', message: 'mesh: the range has no free block for the node' },
  settingUp: { code: 'mesh-starting', message: 'mesh: the node has not set up its tunnel yet' },
  required: {
    code: 'mesh-starting',
    message: 'mesh: the node has --mesh, and the mesh is not on yet, see `starling doctor`',
  },
  waiting: {
    code: 'mesh-starting',
    message: 'mesh: other nodes have not set up their tunnels yet, see `starling mesh`',
  },
} as const satisfies { readonly [name: string]: Reason }

const noWishes: NetworkWishes = { isUnderPolicy: false, wantsAddress: false }

export class Networking {
  readonly #context: Pick<PlacementContext, 'read' | 'networkWishesOf'>
  readonly #sources: Sources
  readonly #policyKeys = new SparseSet<string>()
  /** The members that were started with `--mesh`. */
  readonly #requiring = new SparseSet<MemberId>()
  #plainNeeds: NetworkNeeds | undefined
  /** It is emptied when a policy changes. */
  #needs: WeakMap<JobSpec, NetworkNeeds> | undefined

  static has(kind: RecordKind): boolean {
    return kind === kinds.isolation || kind === kinds.networkPolicy
  }

  constructor(context: Pick<PlacementContext, 'read' | 'networkWishesOf'>, sources: Sources) {
    this.#context = context
    this.#sources = sources
  }

  adopt(other: Networking): void {
    for (const key of other.#policyKeys) this.#policyKeys.add(key)
    for (const member of other.#requiring) this.#requiring.add(member)
  }

  noteNode(member: MemberId, node: NodeBody | undefined): void {
    if (node?.requiresMesh) this.#requiring.add(member)
    else this.#requiring.delete(member)
  }

  /** The record of an isolated folder or of a network policy has changed. */
  refresh(key: string): void {
    if ((this.#context.read(key)?.body ?? null) === null) this.#policyKeys.delete(key)
    else this.#policyKeys.add(key)
    this.#needs = undefined
  }

  /** Undefined if the job does not need the mesh now, and nothing restricts it. */
  needsOf(spec: JobSpec): NetworkNeeds | undefined {
    const { isOn } = this.#sources.mesh
    if (!isOn && this.#policyKeys.size === 0 && spec.network === undefined)
      return this.#needsOfPlain()
    this.#needs ??= new WeakMap()
    const needs = this.#needs.get(spec) ?? this.#findNeeds(spec)
    this.#needs.set(spec, needs)
    return needs.isUnderPolicy || (isOn && !this.#staysPlain(spec)) ? needs : this.#needsOfPlain()
  }

  /** A job that could do without the mesh still cannot run on a member that requires it. */
  #needsOfPlain(): NetworkNeeds | undefined {
    if (this.#requiring.size === 0 || this.#sources.mesh.setting?.isOn === false) return undefined
    this.#plainNeeds ??= {
      ...noWishes,
      hasPorts: false,
      isRequiredByNodes: () => true,
      refusalOf: (member) => this.#unprotected(member),
    }
    return this.#plainNeeds
  }

  /**
   * Until the mesh is ready, a job that is older than it goes on as before. Otherwise one node without its tunnel would
   * stop all failover.
   */
  #staysPlain({ id }: JobSpec): boolean {
    const { setting, isReady } = this.#sources.mesh
    return !isReady && (this.#sources.job(jobOfRun(id))?.born ?? Infinity) < (setting?.since ?? 0)
  }

  /** The block from which the member gives addresses to new allocations now. */
  openBlockOf(member: MemberId): string | undefined {
    const { mesh } = this.#sources
    return mesh.isReady ? mesh.servedBlockOf(member) : undefined
  }

  /** Returns why a member that was started with `--mesh` admits nothing now. */
  #unprotected(member: MemberId): Reason | undefined {
    const { setting } = this.#sources.mesh
    if (!this.#requiring.has(member) || setting?.isOn === false) return undefined
    if (setting === undefined) return refusals.required
    return this.openBlockOf(member) === undefined ? this.#whyClosed(member) : undefined
  }

  /** Whether a new allocation of the job on this member gets an address of its own. */
  givesAddress(spec: JobSpec, member: MemberId): boolean {
    if (this.openBlockOf(member) === undefined) return false
    const hasAddresses = this.#sources.node(member)?.mesh?.hasAddresses ?? false
    return hasAddresses && (this.needsOf(spec)?.wantsAddress ?? false)
  }

  /**
   * Whether the allocation has other addresses than a new one would get. A batch is left to finish. A reservation
   * stays, because its end would stop the jobs that use it. An agent that restarts changes nothing here.
   */
  isOutdated(job: Job, placed: Pick<Placed, 'member' | 'body'>): boolean {
    const { mesh } = this.#sources
    const { member, body } = placed
    if (mesh.setting === undefined) return false
    if (job.spec.type === 'batch' || body.reservation !== undefined) return false
    if (!mesh.setting.isOn) return body.host !== undefined
    if (mesh.hasLostBlock(placed)) return true
    if (body.host === undefined && this.openBlockOf(member) !== undefined) return true
    if (!mesh.isReady || body.address !== undefined) return false
    // Only the current version and its fallback are ever started again.
    const version = isCurrent(job, body) ? job : fallbackOf(job)
    if (version === undefined || !isCurrent(version, body)) return false
    return this.needsOf(version.spec)!.isUnderPolicy || this.givesAddress(version.spec, member)
  }

  #findNeeds(spec: JobSpec): NetworkNeeds {
    const needs: NetworkNeeds = {
      ...(this.#context.networkWishesOf?.(spec) ?? noWishes),
      hasPorts: spec.tasks.some(({ ports }) => ports.length > 0),
      isRequiredByNodes: () => this.#requiring.size > 0,
      refusalOf: (member) => this.#refusalOf(needs, member),
    }
    return needs
  }

  #refusalOf(needs: NetworkNeeds, member: MemberId): Reason | undefined {
    const { hasPorts, isUnderPolicy, unenforceable } = needs
    if (!this.#sources.mesh.isOn) return isUnderPolicy ? refusals.off : this.#unprotected(member)
    if (unenforceable !== undefined)
      return { code: 'network-policy-unenforced', message: `network policy: ${unenforceable}` }
    if (!hasPorts && !isUnderPolicy) return this.#unprotected(member)
    if (this.openBlockOf(member) === undefined) return this.#whyClosed(member)
    const { enforcesPolicy, hasAddresses } = this.#sources.node(member)?.mesh ?? {}
    return isUnderPolicy && !(enforcesPolicy && hasAddresses) ? refusals.unenforced : undefined
  }

  #whyClosed(member: MemberId): Reason {
    const { mesh } = this.#sources
    if (mesh.servedBlockOf(member) !== undefined) return refusals.waiting
    if (mesh.setting === undefined) return refusals.settingUp
    const node = this.#sources.node(member)
    const lacks = lacksFor(node?.mesh, mesh.setting.tunnel)
    if (lacks.length === 0) return node?.lacksBlock ? refusals.noBlock : refusals.settingUp
    const message = `mesh: the node lacks ${describeLacks(lacks)}`
    return { code: 'mesh-unavailable', detail: lacks.join(' '), message }
  }
}
