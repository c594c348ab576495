/**
 * What is in the volumes of one machine, as node/features/volumes/ keeps it. Contents are opaque: each write makes a
 * new value, and copies and moves carry that value to other machines. They survive the agent and a power failure.
 *
 * Not modelled: the loss of a copy, and the time that it takes to unpack one.
 */
import type { AllocationId, MemberId } from '../../protocol/base/id.ts'
import type { SendVolumes, StoreWrite, TaskVolume } from '../../protocol/contract/effect.ts'
import type { StopRequest } from '../../protocol/placement/state/message.ts'

/** One set of data, which stays the same one when it is moved. */
export interface Dataset {
  /** The number of writes to it, on whichever machine. */
  writes: number
  /** The archive from which it was made. Undefined if it began empty. */
  readonly source: Archive | undefined
}

export interface Archive {
  readonly sha256: string
  readonly dataset: Dataset
}

export interface Directory {
  readonly member: MemberId
  readonly id: string
  readonly dataset: Dataset
  /** It has so many of the writes to its data set. An old copy has fewer than there are. */
  writes: number
}

/** The checker of S11. */
export interface VolumeWatcher {
  /** The agent of the member has asked its disk for these writes. */
  onPersist(member: MemberId, writes: readonly StoreWrite[]): void
  /** A task is about to write into the directory. */
  onOpened(directory: Directory, allocation: AllocationId): void
  /** The agent of the member has decided to ask for that. */
  onStopRequest(member: MemberId, request: StopRequest): void
  onReceived(directory: Directory): void
  onRestored(directory: Directory): void
  onRemoved(directory: Directory): void
  /** The disk of the member is back at its state of that time. */
  onRolledBack(member: MemberId, copiedUs: number): void
}

/** What the machines of a cluster share. */
export class SharedVolumes {
  readonly archives = new Map<string, Archive>()
  watcher: VolumeWatcher | undefined
  /** Returns the disk of a member whose agent another one can reach. */
  readonly reach: (from: MemberId, to: MemberId) => VolumeDisk | undefined

  constructor(reach: SharedVolumes['reach']) {
    this.reach = reach
  }
}

export interface VolumeMachine {
  readonly id?: MemberId
  /** Left out for a machine that is not part of a simulated cluster. */
  readonly sharedVolumes?: SharedVolumes
}

export class VolumeDisk {
  readonly #member: MemberId
  readonly #shared: SharedVolumes | undefined
  readonly #directories = new Map<string, Directory>()

  constructor({ id = '', sharedVolumes }: VolumeMachine) {
    this.#member = id
    this.#shared = sharedVolumes
  }

  /** A task of the allocation begins, and writes into its volumes. */
  open(allocation: AllocationId, volumes: readonly TaskVolume[]): void {
    for (const { id, beginsWith } of volumes) {
      if (id === null) continue
      const directory = this.#directories.get(id) ?? this.#make(id, beginsWith?.at(-1))
      this.#shared?.watcher?.onOpened(directory, allocation)
      this.write(id)
    }
  }

  /** Somebody puts the contents of an archive into the volume. */
  restore(id: string): void {
    this.write(id)
    this.#shared?.watcher?.onRestored(this.#directories.get(id)!)
  }

  /** Changes what is in the volume. */
  write(id: string): void {
    const directory = this.#directories.get(id) ?? this.#make(id, undefined)
    directory.writes = ++directory.dataset.writes
  }

  /** Returns the SHA-256 of a new archive of the volume. */
  pack(id: string): string {
    const { archives } = this.#shared ?? {}
    const sha256 = (archives?.size ?? 0).toString(16).padStart(64, '0')
    const dataset = this.#directories.get(id)?.dataset
    if (dataset !== undefined) archives?.set(sha256, { sha256, dataset })
    return sha256
  }

  /** Returns false if the other machine cannot be reached. */
  send({ to, volumes }: SendVolumes): boolean {
    if (this.#shared === undefined) return true
    const target = this.#shared.reach(this.#member, to)
    if (target === undefined) return false
    for (const { volume, as } of volumes) {
      const directory = this.#directories.get(volume)
      if (directory === undefined) continue
      const received = { ...directory, member: to, id: as }
      target.#directories.set(as, received)
      this.#shared.watcher?.onReceived(received)
    }
    return true
  }

  /** Returns a function that puts back the directories as they are now. */
  copy(): () => void {
    const copied = [...this.#directories.values()].map((each) => [each, each.writes] as const)
    return () => {
      this.#directories.clear()
      for (const [directory, writes] of copied) {
        directory.writes = writes
        this.#directories.set(directory.id, directory)
      }
    }
  }

  remove(id: string): void {
    const directory = this.#directories.get(id)
    this.#directories.delete(id)
    if (directory !== undefined) this.#shared?.watcher?.onRemoved(directory)
  }

  #make(id: string, sha256: string | undefined): Directory {
    const source = sha256 === undefined ? undefined : this.#shared?.archives.get(sha256)
    const directory = { member: this.#member, id, dataset: { writes: 0, source }, writes: 0 }
    this.#directories.set(id, directory)
    return directory
  }
}
