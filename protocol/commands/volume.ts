/** Commands about a volume. */
import type { MemberId } from '../base/id.ts'
import { idProblem } from '../records/job/job-id.ts'
import { kinds } from '../records/kinds.ts'
import { isStaged, jobOfOwner } from '../records/restore.ts'
import { generationOf, isHandedOver, type VolumeBody } from '../records/volume.ts'
import { recordOrStandIn } from '../records/volume-stand-in.ts'
import {
  type CommandOf,
  type Facts,
  type Outcome,
  type Rules,
  refusal,
  type Write,
} from './command.ts'

export const volumeRules: Rules<'accept-volume' | 'delete-volume' | 'give-volume' | 'move-volume'> =
  {
    'accept-volume': {
      decide: accept,
      keysOf: ({ member, volume }) => [kinds.volumeAcceptance.key(member, volume)],
    },
    'give-volume': {
      decide: give,
      keysOf: ({ member, volume }) => [kinds.volumeGift.key(member, volume)],
    },
    'move-volume': {
      decide: move,
      keysOf: ({ member, volume }) => [kinds.volumeMove.key(member, volume)],
    },
    'delete-volume': {
      decide: remove,
      keysOf: ({ member, volume }) => [kinds.volumeDeletion.key(member, volume)],
    },
  }

const atOnce = { stopsInstance: true }

function volumeOf(facts: Facts, member: MemberId, id: string): VolumeBody | undefined {
  return kinds.volume.read(recordOrStandIn((key) => facts.record(key), member, id)?.body ?? null)
}

/**
 * The node that has the volume removes it. If that node is gone, it does so when it comes back, and the slot need not
 * wait for that.
 */
function remove(command: CommandOf<'delete-volume'>, facts: Facts): Outcome {
  const { member, volume, isForced, isDeferred = false, goesOn = false } = command
  const held = volumeOf(facts, member, volume)
  const deletion = kinds.volumeDeletion.key(member, volume)
  const accepted = { created: false, id: volume, version: null }
  if (held === undefined) return { problem: refusal('not-found', `no volume ${volume}`) }
  const restored = jobOfOwner(held.job)
  if (!isForced && facts.volumes.restoreOf(restored)?.volumes.includes(volume))
    return {
      problem: refusal(
        'exists',
        `volume ${volume} is being restored: run \`starling backups cancel ${restored}\` first`,
      ),
    }
  const written = kinds.volumeDeletion.read(facts.record(deletion)?.body ?? null)
  const asked = written?.ifStaged ? undefined : written
  const wasRecovered = asked?.goesOn === true
  const isAsked = goesOn ? wasRecovered : asked !== undefined && !wasRecovered && !asked.isKept
  if (isAsked) return { accepted, confirm: [deletion] }
  if (goesOn) {
    const why = asked === undefined ? whyNotRecovered(held, command, facts) : whyGivenUp(asked)
    if (why !== undefined) return { problem: refusal('exists', `volume ${volume} ${why}`) }
    const body = { goesOn, isKept: !command.isMissing, copy: held.copy! }
    return { writes: [{ key: deletion, body }], accepted: () => accepted }
  }
  if (asked !== undefined) {
    const writes = [{ key: deletion, body: atOnce }, ...endOfRecoveries(held, facts)]
    return { writes, accepted: () => accepted }
  }
  const { allocation, job } = held
  if (isOnItsWay(held) && !isForced)
    return {
      problem: refusal(
        'exists',
        `volume ${volume} is being moved: try again when the move is complete`,
      ),
    }
  if (allocation !== null && facts.isPresent(member) && !isDeferred)
    return {
      problem: refusal(
        'exists',
        facts.job(job) === undefined
          ? `${allocation} still uses volume ${volume}, and is about to end: try again in a moment`
          : `${allocation} uses volume ${volume}: stop the job ${job} first`,
      ),
    }
  if (allocation !== null && !facts.isPresent(member) && !isForced)
    return {
      problem: refusal(
        'exists',
        `the node of volume ${volume} is gone, and ${allocation} may still run there. With force its instance ` +
          `restarts elsewhere, with an empty volume: \`starling volume delete ${volume} --force\``,
      ),
    }
  // This agent may not know yet that the job has got the volume.
  const ifStaged = isStaged(job)
  const own = { key: deletion, body: { ...(!isDeferred && atOnce), ...(ifStaged && { ifStaged }) } }
  return { writes: [own, ...endOfRecoveries(held, facts)], accepted: () => accepted }
}

function whyGivenUp({ isKept }: { readonly isKept?: boolean | undefined }): string {
  return isKept ? 'was discarded by a recovery' : 'is already deleted'
}

/**
 * Whoever deletes the volume that a recovery has made wants an empty one, and not the old copy again. The recovered
 * volume stays on its node.
 */
function endOfRecoveries(held: VolumeBody, { volumes }: Facts): Write[] {
  if (!held.isUsed || held.isOfNode || isHandedOver(held)) return []
  return volumes
    .recoveredOf(held.job, held.slot, held.name)
    .filter(({ body }) => generationOf(body) < generationOf(held))
    .map(({ member, id }) => ({
      key: kinds.volumeDeletion.key(member, id),
      body: { ...atOnce, isKept: volumes.isKept(member, id) },
    }))
}

function whyNotRecovered(
  { job, slot, name, copy, isRolledBack }: VolumeBody,
  { member, volume, isMissing = false }: CommandOf<'delete-volume'>,
  facts: Facts,
): string | undefined {
  if (facts.isPresent(member) && !isMissing && !isRolledBack)
    return 'is on a node that is up, so nothing is lost'
  if (copy === undefined)
    return 'has no snapshot on other nodes: set `copies` in its job to create some'
  const last = facts.volumes.lastOf(job, slot, name)
  if (last?.member === member && last.id === volume) return undefined
  return `is stale: its instance now uses ${last?.id ?? 'another one'}`
}

function accept({ member, volume }: CommandOf<'accept-volume'>, facts: Facts): Outcome {
  const held = volumeOf(facts, member, volume)
  if (held === undefined) return { problem: refusal('not-found', `no volume ${volume}`) }
  const why = whyNotAccepted(held, facts.isPresent(member))
  if (why !== undefined) return { problem: refusal('exists', `volume ${volume} ${why}`) }
  const writes = [{ key: kinds.volumeAcceptance.key(member, volume), body: {} }]
  return { writes, accepted: () => ({ created: false, id: volume, version: null }) }
}

function whyNotAccepted(held: VolumeBody, isNodeHere: boolean): string | undefined {
  if (!held.isRolledBack) return 'was not rolled back, so there is nothing to accept'
  if (isHandedOver(held) || held.leftBehindAt !== undefined)
    return 'is left behind: archive it with --force, and restore that into the current volume'
  return isNodeHere ? undefined : 'cannot be accepted while its node is down'
}

/** Its member does it, unless an instance has taken the volume meanwhile (placement/volumes/own-volumes.ts). */
function give({ member, volume, job }: CommandOf<'give-volume'>, facts: Facts): Outcome {
  const held = volumeOf(facts, member, volume)
  if (held === undefined) return { problem: refusal('not-found', `no volume ${volume}`) }
  const wrongId = idProblem(job)
  if (wrongId !== undefined) return { problem: refusal('invalid', wrongId) }
  const deletion = facts.record(kinds.volumeDeletion.key(member, volume))
  const asked = kinds.volumeDeletion.read(deletion?.body ?? null)
  const why = asked === undefined ? whyNotGiven(held, facts.isPresent(member)) : whyGivenUp(asked)
  if (why !== undefined) return { problem: refusal('exists', `volume ${volume} ${why}`) }
  // Any other job may get old data, because that is how users look at it.
  const current = jobOfOwner(held.job) === job ? currentInPlaceOf(held, facts) : undefined
  if (current !== undefined && current !== volume)
    return {
      problem: refusal(
        'exists',
        `volume ${volume} is left behind, and ${current} has newer data: give that one, or delete it first`,
      ),
    }
  const accepted = { created: false, id: volume, version: null }
  const gift = kinds.volumeGift.key(member, volume)
  return { writes: [{ key: gift, body: { job } }], accepted: () => accepted }
}

function currentInPlaceOf(
  { job, slot, name, isOfNode, isOfSystemJob }: VolumeBody,
  { volumes }: Facts,
): string | undefined {
  return isOfNode || isOfSystemJob ? undefined : volumes.lastOf(job, slot, name)?.id
}

function whyNotGiven(held: VolumeBody, isNodeHere: boolean): string | undefined {
  if (!isNodeHere) return 'cannot be reassigned while its node is gone'
  if (held.allocation !== null)
    return `is used by ${held.allocation}: stop the job ${held.job} first`
  if (held.move === undefined) return undefined
  return isOnItsWay(held)
    ? 'is being moved: try again when the move is complete'
    : 'is stale: its instance now uses another volume'
}

/** Its member does it, once the slot can begin on the other node (placement/volumes/moves.ts). */
function move({ member, volume, to }: CommandOf<'move-volume'>, facts: Facts): Outcome {
  const held = volumeOf(facts, member, volume)
  if (held === undefined) return { problem: refusal('not-found', `no volume ${volume}`) }
  const why = whyNotMoved(held, { member, to }, facts)
  if (why !== undefined) return { problem: refusal('exists', `volume ${volume} ${why}`) }
  const accepted = { created: false, id: volume, version: null }
  const wish = kinds.volumeMove.key(member, volume)
  return { writes: [{ key: wish, body: { to } }], accepted: () => accepted }
}

function whyNotMoved(
  held: VolumeBody,
  { member, to }: Pick<CommandOf<'move-volume'>, 'member' | 'to'>,
  facts: Facts,
): string | undefined {
  if (held.isOfNode || facts.job(held.job)?.spec.type === 'system')
    return 'belongs to its node: instances on other nodes have their own'
  if (isStaged(held.job) || facts.volumes.restoreOf(held.job))
    return 'is part of a restore: wait for that'
  if (held.isReserved) return 'belongs to a reservation on its node'
  if (held.isShared && held.allocation !== null) return 'is shared: stop all jobs that use it first'
  if (isHandedOver(held)) return 'is stale: its instance now uses another volume'
  if (held.isRolledBack) return 'was rolled back: recover, restore or accept it first'
  if (member === to) return 'is already on that node'
  if (!facts.isPresent(member)) return 'cannot be copied, since its node is gone'
  if (!facts.isPresent(to)) return 'cannot go to a node that is gone'
  const drain = kinds.drain.read(facts.record(kinds.drain.key(to))?.body ?? null)
  return drain === undefined ? undefined : 'cannot go to a node that is drained or cordoned'
}

function isOnItsWay({ move }: VolumeBody): boolean {
  return move?.stage === 'copying' || move?.stage === 'handed-over'
}
