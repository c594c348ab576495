/**
 * Proves that this agent has the writes that were acknowledged before. A plain write is on any two nodes, so
 * `all-but-one` covers the writes of all known nodes. Only `all` covers every write, because new nodes can join a
 * single node behind a network partition.
 */
import { text } from 'node:stream/consumers'
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { Schema } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { hasLeft } from '../../../protocol/placement/state/forgotten.ts'
import { compareRecords } from '../../../protocol/replication/store/record.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { ask } from '../../api/proxy.ts'
import { systemTimers, type Timers } from '../../base/controller/timers.ts'
import { having, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { usageLimits } from '../../base/limits.ts'
import { named } from '../../base/named.ts'
import {
  absentMembers,
  factsOf,
  hashesOf,
  isGone,
  membersOf,
  type Version,
  type Versions,
  versionsPath,
  versionsSchema,
} from './versions.ts'

const pollMs = 500

/** With `all`, every node must also have this agent's versions, so that none can still edit what is deleted here. */
export type Quorum = 'all-but-one' | 'all'

export interface Peers {
  view(): ClusterView
  /** Resolves with undefined if the member does not answer. */
  versionsAt(member: MemberId, hashes: string): Promise<Versions | undefined>
  /** Waits before the next round. Resolves with false to give up. */
  pause(hasProgressed: boolean): Promise<boolean>
}

/** Resolves with undefined once the state is current, or else with the reason why that is unknown. */
export async function catchUp(
  { view, versionsAt, pause }: Peers,
  quorum: Quorum = 'all-but-one',
): Promise<string | undefined> {
  const mentioned = new Set<MemberId>()
  /** What each member had at its first answer, and this agent still lacks. */
  const lacking = new Map<MemberId, Version[]>([[view().self, []]])
  const lacks = (version: Version): boolean => compareOwn(view(), version) < 0
  const compare = async (member: MemberId, hashes: string): Promise<void> => {
    const answer = await versionsAt(member, hashes)
    if (answer === undefined) return
    for (const each of answer.members) mentioned.add(each)
    const listed = answer.versions.filter((each) => quorum !== 'all' || compareOwn(view(), each))
    const differing = new Set(listed.map(({ key }) => key))
    const isOpen = (each: Version) => differing.has(each.key) && (quorum === 'all' || lacks(each))
    lacking.set(member, (lacking.get(member) ?? listed).filter(isOpen))
  }
  const members = (): MemberId[] => {
    const unknown = [...mentioned].filter((id) => !view().memberState(id) && !isGone(view(), id))
    return [...new Set([...lacking.keys(), ...membersOf(view()), ...unknown])]
  }
  const unconfirmed = (): MemberId[] => members().filter((id) => lacking.get(id)?.length !== 0)
  const toAsk = (): MemberId[] => unconfirmed().filter((id) => isPresent(view().memberState(id)))
  for (let asked = toAsk(); asked.length > 0; asked = toAsk()) {
    const hashes = await hashesOf(view())
    const { nodesAskedAtOnce } = usageLimits
    for (let i = 0; i < asked.length; i += nodesAskedAtOnce)
      await Promise.all(asked.slice(i, i + nodesAskedAtOnce).map((id) => compare(id, hashes)))
    const left = toAsk().length
    if (left > 0 && !(await pause(left < asked.length))) break
  }
  const missing = unconfirmed()
  const isAhead = missing.some((id) => lacking.get(id)?.some(lacks))
  return doubtAbout(view(), members(), missing, isAhead ? 'all' : quorum)
}

/** Negative if this agent's version is older. A tombstone that it lacks makes no difference. */
function compareOwn(view: ClusterView, version: Version): number {
  const own = view.record(version.key)
  return own === undefined ? (version.isDeleted ? 0 : -1) : compareRecords(own, version)
}

/** Tells without a message why no proof can succeed now, if that is so. */
export function absence(view: ClusterView, quorum: Quorum): string | undefined {
  const members = membersOf(view)
  return doubtAbout(view, members, absentMembers(view, members), quorum)
}

function doubtAbout(view: ClusterView, members: MemberId[], missing: MemberId[], quorum: Quorum) {
  // One node of two has every write with two copies, and is no minority if the other was shut down.
  const maySpare = members.length > 2 || missing.every((id) => hasLeft(factsOf(view), id))
  if (missing.length <= (quorum === 'all-but-one' && maySpare ? 1 : 0)) return undefined
  const names = named(missing.map((id) => nodeName(view, id)))
  return (
    `the cluster state may be outdated, because ${nodeName(view, view.self)} could not catch up with ${names}. ` +
    'If a node is permanently lost, run `starling nodes forget NODE`'
  )
}

/** Returns a `pause` that gives up when no further node was confirmed for `patienceMs`. */
export function patience(timers: Timers, patienceMs: number, signal?: AbortSignal): Peers['pause'] {
  let progressAt = timers.now()
  return async (hasProgressed) => {
    if (hasProgressed) progressAt = timers.now()
    await new Promise<void>((resolve) => timers.after(pollMs, resolve))
    signal?.throwIfAborted()
    return timers.now() < progressAt + patienceMs
  }
}

export function peersOf(backend: Backend, signal: AbortSignal, patienceMs: number): Peers {
  return {
    view: () => backend.view(),
    versionsAt: askVersions(backend, signal, patienceMs / 2),
    pause: patience(systemTimers, patienceMs, signal),
  }
}

export function askVersions(
  backend: Backend,
  signal: AbortSignal,
  answerMs: number,
): Peers['versionsAt'] {
  const get = async <T>(
    member: MemberId,
    path: string,
    schema: Schema<T>,
  ): Promise<T | undefined> => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(answerMs)])
    return readJson(await text(await ask(backend, member, path, limit, answerMs)), schema)
  }
  const versionsAt = async (member: MemberId, hashes: string): Promise<Versions | undefined> => {
    const answer = await get(member, `${versionsPath}?hashes=${hashes}`, versionsSchema)
    if (answer !== undefined) return answer
    // An earlier release can only show that its whole state is the same.
    const cluster = await get(member, '/v1/cluster', having({ digest: unlimitedText }))
    return cluster?.digest === backend.view().digest() ? { members: [], versions: [] } : undefined
  }
  return (member, hashes) => versionsAt(member, hashes).catch(() => undefined)
}
