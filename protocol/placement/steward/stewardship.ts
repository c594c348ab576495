/**
 * Which jobs this member is the steward of. These are the jobs whose hashes fall on its arcs of the placement ring.
 * Jobs are kept in the order of their hashes. So when the membership changes, only the jobs on the arcs that moved are
 * looked at.
 *
 * Suspect members keep their arcs, because most suspicions are refuted. To hand their jobs over and back would cost
 * more than to do without a steward for two seconds.
 */

import { type BigMap, type BigMaps, plainMaps } from '../../base/big-map.ts'
import { compareText, type JobId, type MemberId } from '../../base/id.ts'
import { inserted, lowerBound, removed } from '../../base/list.ts'
import { shared } from '../../base/sharing.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { Resources } from '../../records/job/resources.ts'
import { AmendedRing } from '../state/amended-ring.ts'
import { type Arc, keyOfJob, PlacementRing, pointsOf } from '../state/placement-ring.ts'
import { isWorkerOnly, type RingWeight } from '../state/ring-weights.ts'

interface HashedJob {
  readonly key: number
  readonly job: JobId
}

/** Jobs whose steward this member has become, or is no longer. */
interface HandedOver {
  readonly gained: JobId[]
  readonly lost: JobId[]
}

/** If more members change at once, it is cheaper to look at every job. */
const amendedMax = 16

export class Stewardship {
  /** Grows whenever the ring may have changed, except by `removeUnrelated`. */
  version = 0
  readonly #self: MemberId
  #ring = new AmendedRing(PlacementRing.empty)
  readonly #maps: BigMaps
  #points: BigMap<number>
  /** The points of members that run things but are no stewards, and the ring with their points. */
  readonly #workers = new SparseMap<MemberId, number>()
  #ringWithWorkers: PlacementRing | undefined
  #jobs: HashedJob[] = []
  /** In a simulator, other members may hold the same list. Then it is replaced instead of changed. */
  #isShared = false
  readonly #mine = new SparseSet<JobId>()

  constructor(self: MemberId, maps: BigMaps = plainMaps) {
    this.#self = self
    this.#maps = maps
    this.#points = maps.create<number>('members')
  }

  /** Takes over the members and jobs of another one. Returns the jobs that this member is the steward of. */
  adopt(other: Stewardship): JobId[] {
    this.#ring = new AmendedRing(other.ring)
    this.#points = this.#maps.copy(other.#points)
    for (const [member, points] of other.#workers) this.#workers.set(member, points)
    this.#jobs = other.#jobs
    this.#isShared = true
    other.#isShared = true
    return this.#reclaim(this.#jobs).gained
  }

  /** The ring that is used to place slots. It includes the members that are no stewards. */
  get ring(): PlacementRing {
    if (this.#workers.size === 0) return this.#ring.whole()
    this.#ringWithWorkers ??= this.#ring.whole().patched(this.#workers)
    return this.#ringWithWorkers
  }

  /** How many members are no stewards, mostly because their clocks are wrong. */
  get workerOnlyCount(): number {
    return this.#workers.size
  }

  isMine(job: JobId): boolean {
    return this.#mine.has(job)
  }

  stewardOf(job: JobId): MemberId | undefined {
    const key = keyOfJob(job)
    return this.#ring.head(key) ?? this.ring.head(key)
  }

  /** Returns the first fit member after the job's hash that is not this one. Undefined if there is none. */
  witnessOf(job: JobId, isFit: (member: MemberId) => boolean = () => true): MemberId | undefined {
    const steward = this.stewardOf(job)
    if (steward !== undefined && steward !== this.#self && isFit(steward)) return steward
    for (const member of this.ring.walk(keyOfJob(job)))
      if (member !== this.#self && isFit(member)) return member
    return undefined
  }

  /** The jobs with this hash. Nearly always there is at most one. */
  jobsAt(key: number): JobId[] {
    return jobsBetween(this.#jobs, key - 1, key).map(({ job }) => job)
  }

  hasJob(job: JobId): boolean {
    return this.#jobs[positionOf(this.#jobs, { key: keyOfJob(job), job })]?.job === job
  }

  /** Returns true if this member is the steward of the job. */
  addJob(job: JobId): boolean {
    const hashed = { key: keyOfJob(job), job }
    const at = positionOf(this.#jobs, hashed)
    if (this.#jobs[at]?.job !== job) this.#change(at, hashed)
    return this.#claim(job)
  }

  removeJob(job: JobId): void {
    const at = positionOf(this.#jobs, { key: keyOfJob(job), job })
    if (this.#jobs[at]?.job === job) this.#change(at, undefined)
    this.#mine.delete(job)
  }

  /** Takes in members that came, went, or have another capacity now. */
  setMembers(changes: ReadonlyMap<MemberId, RingWeight>): HandedOver {
    const points = new Map<MemberId, number>()
    if (changes.size === 0) return { gained: [], lost: [] }
    this.version += 1
    const hadStewards = this.#points.size > 0
    this.#ringWithWorkers = undefined
    for (const [member, weight] of changes) {
      this.#setWorker(member, isWorkerOnly(weight) ? pointsOf(weight.workerOnly) : 0)
      const wanted = weight === undefined || isWorkerOnly(weight) ? 0 : pointsFor(weight)
      if (wanted !== this.#pointsOf(member)) points.set(member, wanted)
    }
    const handed = this.#setPoints(points)
    // Where there is no other steward, those with a wrong clock have to do.
    const isEnough = hadStewards && this.#points.size > 0
    return isEnough || this.#workers.size === 0 ? handed : joined(handed, this.#reclaim(this.#jobs))
  }

  #setWorker(member: MemberId, points: number): void {
    if (points > 0) this.#workers.set(member, points)
    else this.#workers.delete(member)
  }

  #setPoints(points: ReadonlyMap<MemberId, number>): HandedOver {
    if (points.size === 0) return { gained: [], lost: [] }
    if (points.size > amendedMax) {
      this.#ring.amendAll(points)
      for (const [member, count] of points) this.#note(member, count)
      return this.#reclaim(this.#jobs)
    }
    if ([...points.keys()].every((member) => member !== this.#self && !this.has(member))) {
      // Newcomers can only take jobs away.
      for (const [member, count] of points) this.#amend(member, count)
      return this.#reclaim([...this.#mine].map((job) => ({ job })))
    }
    const before = [...points.keys()].map((member) => this.#arcsOf(member))
    for (const [member, count] of points) this.#amend(member, count)
    const moved = [...points.keys()].flatMap((member, i) => [
      ...before[i]!,
      ...this.#arcsOf(member),
    ])
    return this.#reclaim(jobsOn(moved, this.#jobs))
  }

  /** Removes members that have died, when none of this member's jobs can be on their arcs. */
  removeUnrelated(members: readonly MemberId[]): void {
    for (const member of members) {
      this.#setWorker(member, 0)
      if (this.has(member)) this.#amend(member, 0)
    }
    this.#ringWithWorkers = undefined
  }

  has(member: MemberId): boolean {
    return this.#points.has(member)
  }

  /** Returns the next stewards of these jobs and of the jobs of `member`, once it and those in `gone` are dead. */
  nextStewardsOf(
    member: MemberId,
    gone: readonly MemberId[],
    jobs: readonly JobId[],
  ): Set<MemberId> {
    const ring = this.#ring.copy()
    for (const each of gone) ring.amend(each, this.#pointsOf(each), 0)
    const points = this.#pointsOf(member)
    const keys = jobsOn(ring.arcsOf(member, points), this.#jobs)
      .map(({ key }) => key)
      .concat(jobs.map(keyOfJob))
    ring.amend(member, points, 0)
    return new Set(keys.flatMap((key) => ring.head(key) ?? []))
  }

  #pointsOf(member: MemberId): number {
    return this.#points.get(member) ?? 0
  }

  #amend(member: MemberId, points: number): void {
    this.#ring.amend(member, this.#pointsOf(member), points)
    this.#note(member, points)
  }

  #note(member: MemberId, points: number): void {
    if (points > 0) this.#points.set(member, points)
    else this.#points.delete(member)
  }

  #arcsOf(member: MemberId): Arc[] {
    return this.#ring.arcsOf(member, this.#pointsOf(member))
  }

  #change(at: number, hashed: HashedJob | undefined): void {
    if (this.#isShared) this.#jobs = changed(this.#jobs, at, hashed?.job)
    else if (hashed === undefined) this.#jobs.splice(at, 1)
    else this.#jobs.splice(at, 0, hashed)
  }

  #reclaim(jobs: Iterable<Pick<HashedJob, 'job'>>): HandedOver {
    const gained: JobId[] = []
    const lost: JobId[] = []
    for (const { job } of jobs) {
      const was = this.#mine.has(job)
      const is = this.#claim(job)
      if (is && !was) gained.push(job)
      if (was && !is) lost.push(job)
    }
    return { gained, lost }
  }

  #claim(job: JobId): boolean {
    const isMine = this.stewardOf(job) === this.#self
    if (isMine) this.#mine.add(job)
    else this.#mine.delete(job)
    return isMine
  }
}

function pointsFor(weight: Resources | 'unknown'): number {
  return pointsOf(weight === 'unknown' ? undefined : weight)
}

function joined(one: HandedOver, other: HandedOver): HandedOver {
  return { gained: [...one.gained, ...other.gained], lost: [...one.lost, ...other.lost] }
}

function positionOf(jobs: readonly HashedJob[], { key, job }: HashedJob): number {
  return lowerBound(jobs, (at) => at.key < key || (at.key === key && compareText(at.job, job) < 0))
}

function jobsOn(arcs: readonly Arc[], jobs: readonly HashedJob[]): readonly HashedJob[] {
  return arcs.flatMap(({ after, upTo }) => {
    if (after < upTo) return jobsBetween(jobs, after, upTo)
    return [...jobsBetween(jobs, after, 0xffffffff), ...jobsBetween(jobs, -1, upTo)]
  })
}

/** The jobs with hashes above `after`, up to and including `upTo`. */
function jobsBetween(
  jobs: readonly HashedJob[],
  after: number,
  upTo: number,
): readonly HashedJob[] {
  const from = positionOf(jobs, { key: after + 1, job: '' })
  const to = positionOf(jobs, { key: upTo + 1, job: '' })
  return jobs.slice(from, to)
}

/** The list with another job inserted, or without the one at this place. */
const changed = shared((jobs: readonly HashedJob[], at: number, job: JobId | undefined) =>
  job === undefined ? removed(jobs, at) : inserted(jobs, at, { key: keyOfJob(job), job }),
)
