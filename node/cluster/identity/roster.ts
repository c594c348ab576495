/**
 * The roster says who may be linked to this agent, and who may get the cluster's key from it. Its sources are records
 * (protocol/records/trust.ts). It has a file of its own because it is needed before those arrive, and because a
 * revocation has to hold even if its record loses to one that was written at the same time.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import PQueue from 'p-queue'
import type { MemberId, Millis } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { boolean, check, type Infer, list, optional, text } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import {
  isLaterRotation,
  type Revoked,
  type Rotation,
  revokedSchema,
  rotationSchema,
} from '../../../protocol/records/trust.ts'
import { AgentError } from '../../base/errors.ts'
import { having } from '../../base/json/shapes.ts'
import { writeSecret } from '../../base/secret-file.ts'
import { keyName } from './cluster-key.ts'
import type { Keyring } from './keyring.ts'

/** One link is enough to learn of all other members. So many ids take 2 KiB. */
const introducedMax = 32

export const rosterSchema = having({
  isLocked: boolean(),
  /** The agent that has given us the key has named these as members. */
  introduced: list(text({ max: limits.memberIdLength }), introducedMax),
  /** It has all that any rotation has named, also one that has lost. */
  revoked: revokedSchema,
  rotation: optional(rotationSchema),
  /** This node has been a member while it had the join token with this id. */
  spentToken: optional(text({ max: 8 })),
})

export type RosterState = Infer<typeof rosterSchema>

export type RosterNews = { readonly [Part in keyof RosterState]?: RosterState[Part] | undefined }

export type Standing = 'member' | 'revoked' | 'uncertified'

type Known = Pick<ClusterView, 'record' | 'memberState'>

export class Roster {
  readonly #file: string
  #state: RosterState
  /** These had a certificate in the journal when the agent started. */
  #journaled: ReadonlySet<MemberId> = new Set()
  readonly #saves = new PQueue({ concurrency: 1 })

  constructor(directory: string, state?: RosterState) {
    this.#file = fileIn(directory)
    this.#state = state ?? { isLocked: false, introduced: [], revoked: [] }
  }

  /** Rejects with an AgentError if the file is damaged, because without it the agent would admit too many. */
  static async read(directory: string): Promise<Roster> {
    try {
      const checked = check(rosterSchema, JSON.parse(await readFile(fileIn(directory), 'utf8')))
      if (checked.ok) return new Roster(directory, checked.value)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return new Roster(directory)
    }
    const advice =
      'copy it from the data directory of another node. ' +
      'If there is none, write {"isLocked":true,"introduced":[],"revoked":[]} into it'
    throw new AgentError('data-unusable', `${fileIn(directory)} cannot be read: ${advice}`)
  }

  get isLocked(): boolean {
    return this.#state.isLocked
  }

  get spentToken(): string | undefined {
    return this.#state.spentToken
  }

  get rotation(): Rotation | undefined {
    return this.#state.rotation
  }

  get revoked(): readonly Revoked[] {
    return this.#state.revoked
  }

  /** A revoked node may have the newest key. That happens if two rotations were begun at once. */
  get isExposed(): boolean {
    const named = this.rotation?.revoked ?? []
    if (named.length === limits.revokedMembers) return false
    return named.length < this.revoked.length
  }

  isRevoked(member: MemberId): boolean {
    return this.revoked.some((each) => each.member === member)
  }

  noteJournaled(certified: readonly MemberId[]): void {
    this.#journaled = new Set(certified)
  }

  /** Says whether the member may get the key. A listed member counts, since its certificate may be on its way. */
  standingOf(member: MemberId, view: Known): Standing {
    if (this.isRevoked(member)) return 'revoked'
    const isCertified = Boolean(view.record(kinds.certificate.key(member))?.body)
    return isCertified || view.memberState(member) !== undefined ? 'member' : 'uncertified'
  }

  /** Says whether this agent believes what the member says. `view` is undefined until the agent is ready. */
  trusts(member: MemberId, view: Known | undefined): boolean {
    if (this.isRevoked(member)) return false
    if (view !== undefined && this.standingOf(member, view) === 'member') return true
    // A certificate that was withdrawn has a record without a body.
    if (view?.record(kinds.certificate.key(member)) !== undefined) return false
    return this.#journaled.has(member) || this.#state.introduced.includes(member)
  }

  /** Says whether a member that has proved the cluster's key may be linked. */
  standingOfKeyHolder(member: MemberId, view: Known | undefined): Standing {
    if (this.isRevoked(member)) return 'revoked'
    return !this.isLocked || this.trusts(member, view) ? 'member' : 'uncertified'
  }

  /**
   * Returns the keys whose API token and join tokens count, the newest first. Members go on proving an old key to each
   * other until all have the new one, but what follows from it ends as soon as this agent hears of the rotation.
   */
  soundKeys({ keys }: Pick<Keyring, 'keys'>, now: Millis): readonly Uint8Array[] {
    const { rotation } = this
    if (this.isExposed) return []
    if (rotation === undefined) return keys
    const newest = keys.filter((key) => keyName(key) === rotation.key)
    return now < rotation.graceUntil ? [...new Set([...newest, ...keys])] : newest
  }

  /** Takes in what records or another agent say. Returns whether anything has changed. */
  learn(news: RosterNews): boolean {
    const before = this.#state
    const named = [...(news.revoked ?? []), ...(news.rotation?.revoked ?? [])]
    const known = new Set(before.revoked.map(({ member }) => member))
    const added = named.filter(({ member }) => !known.has(member) && known.add(member))
    const isLater = news.rotation !== undefined && isLaterRotation(news.rotation, before.rotation)
    const { isLocked = before.isLocked, introduced = before.introduced } = news
    const { spentToken = before.spentToken } = news
    const isSame =
      isLocked === before.isLocked &&
      introduced === before.introduced &&
      spentToken === before.spentToken
    if (isSame && !isLater && added.length === 0) return false
    const revoked = [...before.revoked, ...added].slice(-limits.revokedMembers)
    const rotation = isLater ? news.rotation : before.rotation
    this.#state = {
      isLocked,
      introduced,
      revoked,
      ...(rotation && { rotation }),
      ...(spentToken && { spentToken }),
    }
    return true
  }

  /** Returns what goes to another agent together with the key. */
  toHandOver(view: Pick<ClusterView, 'self' | 'nodes'>): RosterState {
    const present = view.nodes().filter(({ id, state }) => isPresent(state) && !this.isRevoked(id))
    const introduced = [...new Set([view.self, ...present.map(({ id }) => id)])]
    const { spentToken: _, ...shared } = this.#state
    return { ...shared, introduced: introduced.slice(0, introducedMax) }
  }

  /** Writes happen one after the other, and each writes the newest state. */
  save(): Promise<void> {
    return this.#saves.add(() => writeSecret(this.#file, JSON.stringify(this.#state)))
  }
}

function fileIn(directory: string): string {
  return join(directory, 'roster.json')
}
