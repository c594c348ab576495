/** What tasks of whole agents were started with, and what each volume has in it by then. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type {
  FetchFiles,
  GivenValues,
  SendVolumes,
  StartTask,
} from '../../../protocol/contract/effect.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import { slotOf } from './described.ts'

export interface Start {
  readonly allocation: string
  readonly slot: string
  readonly at: MemberId
  readonly ms: number
  readonly command: string
  readonly digest: string | undefined
  readonly volumes: readonly (string | null)[]
  /** The archives from which they are made. */
  readonly archives: readonly string[]
  readonly given: GivenValues
}

export function startOf(
  { allocation, task, volumes = [], given = {}, imageDigest }: StartTask,
  at: MemberId,
  ms: number,
): Start {
  return {
    allocation,
    slot: slotOf(allocation),
    at,
    ms,
    digest: imageDigest,
    command: (task.process?.command ?? []).join(' '),
    volumes: volumes.map((volume) => volume.id),
    archives: volumes.flatMap((volume) => volume.beginsWith ?? []),
    given,
  }
}

/** Every task writes its allocation into its volumes, behind what is there. */
export class VolumeContents {
  readonly #written = new Map<string, readonly string[]>()

  all(): Iterable<readonly string[]> {
    return this.#written.values()
  }

  of(member: MemberId, volume: string | null): readonly string[] {
    return this.#written.get(`${member}/${volume}`) ?? []
  }

  write(member: MemberId, { allocation, volumes = [] }: StartTask): void {
    for (const { id } of volumes)
      this.#written.set(`${member}/${id}`, [...this.of(member, id), allocation])
  }

  /** The target may be gone by the time at which all of it would be there. */
  send(from: MemberId, effect: SendVolumes | FetchFiles, isThere: boolean): Event {
    const { id, to } = effect
    const failure = { code: 'unreachable', detail: 'no link', definite: true }
    if (!isThere) return { type: 'effect-failed', id, ...failure }
    if (effect.type === 'fetch-files') return { type: 'files-fetched', id }
    for (const { volume, as } of effect.volumes)
      this.#written.set(`${to}/${as}`, this.of(from, volume))
    return { type: 'volumes-sent', id }
  }
}
