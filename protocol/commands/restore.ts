/** Commands that begin and cancel a restore. The nodes do the rest (placement/volumes/restore.ts). */
import type { Value } from '../base/value.ts'
import type { PlacedVolume } from '../placement/state/volumes.ts'
import { firstVolumeOf, ownedBy, progressOf } from '../placement/volumes/restore.ts'
import { kinds } from '../records/kinds.ts'
import { isStaged, jobOfOwner, type RestoreBody, stagingOwner } from '../records/restore.ts'
import {
  type CommandOf,
  type Facts,
  type Outcome,
  type Rules,
  refusal,
  type Write,
} from './command.ts'

export const restoreRules: Rules<'restore-volumes' | 'cancel-restore'> = {
  'restore-volumes': { decide: begin, keysOf: ({ job }) => [kinds.restore.key(job)] },
  'cancel-restore': { decide: cancel, keysOf: ({ job }) => [kinds.restore.key(job)] },
}

function begin(command: CommandOf<'restore-volumes'>, facts: Facts): Outcome {
  const { job, restore, lost } = command
  const { previous, volumes } = restore
  if (
    volumes.length === 0 ||
    previous === job ||
    isStaged(previous) ||
    jobOfOwner(previous) !== job
  )
    return {
      problem: refusal('invalid', `a restore needs volumes, and an owner ${job}@beforeTIME`),
    }
  const obstacle = obstacleOf(command, facts)
  if (obstacle !== undefined) return { problem: refusal('exists', obstacle) }
  const deletions = [...facts.volumes.ofJob(job)]
    .filter(({ id }) => lost.includes(id))
    .map((volume) => deletionOf(volume, { stopsInstance: true }))
  const body = { ...restore, ...(facts.volumes.restoreOf(job) && { isReplacement: true }) }
  return {
    writes: [{ key: kinds.restore.key(job), body }, ...deletions],
    accepted: () => ({ created: true, id: job, version: null }),
  }
}

function obstacleOf(
  { job, restore, kept, lost }: CommandOf<'restore-volumes'>,
  facts: Facts,
): string | undefined {
  const staged = ownedBy(facts.volumes, stagingOwner(job)).filter(({ member }) =>
    facts.isPresent(member),
  )
  const missing = restore.volumes.find((id) => !staged.some((each) => each.id === id))
  if (missing !== undefined)
    return `the staged volume ${missing} is gone: its node is down, or this restore was cancelled or replaced`
  const held = ownedBy(facts.volumes, job)
  const isAsPlanned = ({ id, member }: PlacedVolume): boolean =>
    (facts.isPresent(member) ? kept : lost).includes(id)
  if (!held.every(isAsPlanned))
    return `the volumes of ${job} or their nodes have changed, perhaps by another restore: try again`
  return restoreObstacle(job, lost, facts)
}

/** Returns why the job cannot be restored, whichever volumes are staged. `lost` are those that the user gives up. */
export function restoreObstacle(
  job: string,
  lost: readonly string[],
  facts: Pick<Facts, 'keys' | 'record' | 'isPresent' | 'volumes' | 'job'>,
): string | undefined {
  for (const key of facts.keys(kinds.node.prefix)) {
    const node = kinds.node.read(facts.record(key)!.body)
    if (node && !node.hasCausalContext && facts.isPresent(kinds.node.idsOf(key)[0]))
      return `${node.name} runs an older release: upgrade it, or use \`starling backups extract\``
  }
  // The instance would prefer the snapshot of such a volume to the restored one.
  const recovered = [...facts.volumes.ofJob(job)]
    .flatMap(({ body }) => facts.volumes.recoveredOf(job, body.slot, body.name))
    .find(({ id }) => !lost.includes(id))
  if (recovered !== undefined)
    return `volume ${recovered.id} is being recovered from a snapshot: wait for that, or delete it`
  // A stopped instance of a batch job would count as complete.
  const isInUse = ownedBy(facts.volumes, job).some(({ body }) => body.allocation !== null)
  if (facts.job(job)?.spec.type === 'batch' && isInUse)
    return `the batch job ${job} is running: wait for it, or stop it`
  return undefined
}

function cancel(
  { job, isForced, isStagedOnly }: CommandOf<'cancel-restore'>,
  facts: Facts,
): Outcome {
  const { volumes } = facts
  const restore = volumes.restoreOf(job)
  if (restore && !isForced && isStagedOnly)
    return { problem: refusal('exists', `another restore of ${job} has begun`) }
  if (restore && !isForced) return askToCancel(job, restore, facts)
  // An absent node may have swapped its volumes. They must not compete with those of the next restore.
  const isLost = ({ member }: PlacedVolume): boolean =>
    restore !== undefined && isStagedOnly && !facts.isPresent(member)
  const writes = ownedBy(volumes, stagingOwner(job)).map((volume) =>
    deletionOf(volume, isLost(volume) ? { stopsInstance: true } : { ifStaged: true }),
  )
  if (restore && !isStagedOnly) writes.push({ key: kinds.restore.key(job), body: null })
  if (writes.length === 0) return { problem: refusal('not-found', `${job} is not being restored`) }
  return { writes, accepted: () => ({ created: false, id: job, version: null }) }
}

/** This agent may not know of a swap yet, so the node of the first volume decides. */
function askToCancel(job: string, restore: RestoreBody, facts: Facts): Outcome {
  const first = firstVolumeOf(facts.volumes, job, restore)
  const risk = riskOfCancelling(job, restore, facts)
  if (risk !== undefined || first === undefined)
    return {
      problem: refusal(
        'exists',
        risk ?? `a staged volume is missing: --force starts ${job} with the volumes that it has`,
      ),
    }
  return {
    writes: [{ key: kinds.restoreCancellation.key(first.member, first.id), body: {} }],
    accepted: () => ({ created: false, id: job, version: null }),
  }
}

function riskOfCancelling(job: string, restore: RestoreBody, facts: Facts): string | undefined {
  const mix = 'a mix of old and restored volumes'
  if (progressOf(facts.volumes, job, restore).swapped.length > 0)
    return `${job} is partly restored: --force starts it with ${mix}`
  if (restore.isReplacement)
    return `an earlier restore may have partly restored ${job}: --force starts it, perhaps with ${mix}`
  // A cancellation waits for every node.
  const absent = [job, stagingOwner(job)]
    .flatMap((owner) => ownedBy(facts.volumes, owner))
    .find(({ member }) => !facts.isPresent(member))
  if (absent === undefined) return undefined
  const node = kinds.node.read(facts.record(kinds.node.key(absent.member))?.body ?? null)
  return `${node?.name ?? absent.member} is down, and may return with restored data: --force starts ${job} anyway`
}

function deletionOf({ member, id }: PlacedVolume, body: Value): Write {
  return { key: kinds.volumeDeletion.key(member, id), body }
}
