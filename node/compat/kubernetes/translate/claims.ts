/**
 * Claims become volumes of the job: directories on the node of a slot, which stay with that slot. A workload with one
 * pod has its claim to itself, and hands it to the next one. Several pods at once share it, on the node that has it.
 */
import { compareText } from '../../../../protocol/base/id.ts'
import type { VolumeSpec } from '../../../../protocol/records/job/volume.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import { jobIdOf, workloadKinds } from './names.ts'
import { hasNewAgents, nameOf, objectsOf, type Pod } from './pod.ts'
import { amountOf, inUnits, mib } from './resources.ts'

/** Returns the size in MiB that the spec of a claim asks for. */
export function readClaim(spec: Fields): number {
  // Each volume is a directory on the disk of a node.
  spec.accept('accessModes')
  spec.ignore('storageClassName', 'each volume is a directory on the disk of its node')
  spec.accept('volumeName')
  spec.ignore(
    'selector',
    'a claim gets a PersistentVolume by its storageClassName or its volumeName',
  )
  spec.forbid('volumeMode', 'a volume is a directory; write Filesystem', 'Filesystem')
  for (const name of ['dataSource', 'dataSourceRef'])
    spec.forbid(name, 'a claim starts as an empty directory; fill it with an init container')
  const requests = spec.child('resources').child('requests')
  return (
    inUnits(amountOf(requests, 'storage'), mib) ?? requests.refuse('storage', 'is required') ?? 0
  )
}

/**
 * Returns the MiB that the volume of a claim reserves on its node. Charts ask for 8 GiB without a thought, so that is
 * nothing. A volume of an earlier release keeps its size, because another one would replace its pod. Older agents
 * would write the size back, and a converted file shows it for a person to decide.
 */
export function reservedFor(volume: string, claim: Fields, pod: Pod): number {
  const asked = readClaim(claim)
  const had = pod.around.previous?.volumes?.find(({ name }) => name === volume)?.size
  return hasNewAgents(pod) ? (had ?? 0) : asked
}

/**
 * Returns the `hostPath` of the PersistentVolume that the claim has. That is null if it has another kind of volume, and
 * undefined if it has none.
 */
export function boundPath(source: Fields, pod: Pod): Fields | null | undefined {
  const specOf = (kind: string, name: string | undefined) =>
    objectsOf(pod, kind)
      .find((each) => nameOf(each) === name)
      ?.child('spec')
  const name = specOf('PersistentVolumeClaim', source.text('claimName'))?.text('volumeName')
  if (name === undefined) return undefined
  const volume = specOf('PersistentVolume', name)
  if (volume?.has('hostPath')) return volume.child('hostPath')
  source.refuse(
    'claimName',
    `is not possible: the PersistentVolume ${name} ${volume ? 'is not a hostPath' : 'does not exist'}; mount its ` +
      'files on each node and give it a hostPath, or write a claim without it to get an empty volume',
  )
  return null
}

/** Returns the volume for the claim that a pod names, or undefined if there is none. */
export function claimedVolume(source: Fields, pod: Pod): Draft<VolumeSpec> | undefined {
  const name = source.required('claimName')
  const { previous, holders, isIdle, mayTake } = pod.around
  const id = jobIdOf(pod.kind, pod.namespace, pod.name)
  const had = previous?.volumes?.find((each) => each.name === name && !each.keep)
  // Any other answer would begin the work of a batch again that has ended.
  if (had !== undefined && pod.type === 'batch' && isIdle?.(id)) return had
  const holder = holders?.get(name)
  const isOwn = holder === undefined ? had !== undefined && pod.count > 0 : holder.job === id
  const rival = isOwn ? undefined : rivalFor(name, pod)
  if (holder?.split !== undefined) source.warn('claimName', `is split: ${holder.split}`)
  const claim = objectsOf(pod, 'PersistentVolumeClaim').find(
    (each) => nameOf(each) === name && !each.child('metadata').has('deletionTimestamp'),
  )
  const modes = claim?.child('spec').texts('accessModes') ?? []
  const conflict = whyNotAlone(pod) ?? (pod.count > 0 ? rival : undefined)
  const hasToShare = conflict !== undefined || had?.sharedAs !== undefined
  const isMeantForMany = holder?.isShared || modes.some((mode) => mode.endsWith('Many'))
  const whyNot = whyNotShared(modes, pod)
  const isShared = whyNot === undefined && (hasToShare || (isMeantForMany && !(isOwn && had)))
  const hindrance =
    whyNever(name, pod) ?? (isShared || !conflict ? undefined : `${conflict}: ${whyNot}`)
  if (hindrance !== undefined) return source.refuse('claimName', `is not possible: ${hindrance}`)
  const isTaken = holder !== undefined && !isOwn && !(mayTake && pod.count > 0)
  // A claim that is deleted stays for the pods that use it.
  const volume =
    claim === undefined ? had : { name, size: reservedFor(name, claim.child('spec'), pod) }
  if (volume !== undefined && isShared) {
    if (had !== undefined && had.sharedAs === undefined && holder?.isInUse)
      source.warn('claimName', 'is shared from now on, so the running pod is replaced once')
    return { ...volume, sharedAs: holder?.job ?? creatorOf(name, pod) }
  }
  if (volume !== undefined && rival === undefined && !isTaken) return volume
  pod.needs.awaited.push(jobIdOf('PersistentVolumeClaim', pod.namespace, name))
  if (claim === undefined)
    source.warn(
      'claimName',
      `names the claim ${name}, which does not exist: the pods wait until it is created`,
    )
  return undefined
}

function whyNever(claim: string, { type, around }: Pod): string | undefined {
  const holder = around.holders?.get(claim)
  if (holder?.isOfSet)
    return `only ${holder.job} can mount the claims of its templates; \`starling volume archive\` gets their files`
  return type === 'system'
    ? 'each node would have a volume of its own; mount a hostPath'
    : undefined
}

function whyNotAlone({ kind, count }: Pod): string | undefined {
  if (kind === 'CronJob')
    return 'each run is a job of its own, and cannot have the volume of another'
  return count > 1 ? `${count} pods cannot share a volume` : undefined
}

function whyNotShared(modes: readonly string[], pod: Pod): string | undefined {
  if (modes.includes('ReadWriteOncePod')) return 'the claim is ReadWriteOncePod'
  if (hasNewAgents(pod)) return undefined
  const older = pod.around.olderNode?.()
  return older === undefined
    ? 'give each user of the volume the same `sharedAs` in its job, or apply the manifests with kubectl'
    : `upgrade the agent of the node ${older}, which cannot share volumes`
}

/** Returns why the claim is not free now. */
function rivalFor(claim: string, pod: Pod): string | undefined {
  const [other] = otherUsersOf(claim, pod)
  if (other !== undefined)
    return `the ${other.kind} ${other.name} uses the claim ${claim}, and two pods cannot share a volume`
  const holder = pod.around.holders?.get(claim)
  return holder?.isInUse ? `a pod of ${holder.job} still uses the claim ${claim}` : undefined
}

/** All users have to name the same job. One that has the volume to itself creates it anyway, and a CronJob is late. */
function creatorOf(claim: string, pod: Pod): string {
  const own = { kind: pod.kind, id: jobIdOf(pod.kind, pod.namespace, pod.name) }
  const rankOf = ({ kind, id }: { kind: string; id: string }): number => {
    const volume =
      id === own.id ? undefined : pod.around.volumesOf?.(id)?.find((it) => it.name === claim)
    if (volume !== undefined && volume.sharedAs === undefined) return 0
    return kind === 'CronJob' ? 2 : 1
  }
  const users = [...otherUsersOf(claim, pod), ...(pod.count > 0 ? [own] : [])]
  return users.sort((a, b) => rankOf(a) - rankOf(b) || compareText(a.id, b.id))[0]?.id ?? own.id
}

interface User {
  readonly kind: string
  readonly name: string
  readonly id: string
}

/** Returns the other workloads that name the claim, and have or want pods. */
function otherUsersOf(claim: string, pod: Pod): User[] {
  return workloadKinds.flatMap((kind) =>
    objectsOf(pod, kind).flatMap((other) => {
      const name = nameOf(other)
      const id = jobIdOf(kind, pod.namespace, name)
      if ((kind === pod.kind && name === pod.name) || pod.around.isIdle?.(id)) return []
      const owner = kind === 'CronJob' ? other.child('spec').child('jobTemplate') : other
      const spec = (kind === 'Pod' ? other : owner.child('spec').child('template')).child('spec')
      const names = spec
        .list('volumes')
        .map((each) => each.child('persistentVolumeClaim').text('claimName'))
      return names.includes(claim) ? [{ kind, name, id }] : []
    }),
  )
}
