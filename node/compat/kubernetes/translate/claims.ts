/**
 * Claims become volumes of the job: directories on the node of a slot, which stay with that slot. Nothing is shared
 * between pods, so workloads can use a claim only one after the other.
 */
import type { VolumeSpec } from '../../../../protocol/records/job/volume.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import { jobIdOf, workloadKinds } from './names.ts'
import { hasNewAgents, nameOf, objectsOf, type Pod } from './pod.ts'
import { amountOf, inUnits, mib } from './resources.ts'

/** Returns the size in MiB that the spec of a claim asks for. */
export function readClaim(spec: Fields): number {
  // Each volume is a directory on the disk of a node, which one pod uses.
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
  const hindrance = whyNever(name, pod) ?? (pod.count > 0 ? rival : undefined)
  if (hindrance !== undefined) return source.refuse('claimName', `is not possible: ${hindrance}`)
  const claim = objectsOf(pod, 'PersistentVolumeClaim').find((each) => nameOf(each) === name)
  const isTaken = holder !== undefined && !isOwn && !(mayTake && pod.count > 0)
  // A claim that is deleted stays for the pods that use it.
  const volume =
    claim === undefined ? had : { name, size: reservedFor(name, claim.child('spec'), pod) }
  if (volume !== undefined && rival === undefined && !isTaken) return volume
  pod.needs.awaited.push(jobIdOf('PersistentVolumeClaim', pod.namespace, name))
  if (claim === undefined)
    source.warn(
      'claimName',
      `names the claim ${name}, which does not exist: the pods wait until it is created`,
    )
  return undefined
}

function whyNever(claim: string, { kind, count, type, around }: Pod): string | undefined {
  const holder = around.holders?.get(claim)
  if (holder?.isOfSet)
    return `only ${holder.job} can mount the claims of its templates; \`starling volume archive\` gets their files`
  if (kind === 'CronJob')
    return 'each run is a job of its own, and cannot have the volume of another; send the results to a service'
  if (type === 'system') return 'each node would have a volume of its own; mount a hostPath'
  if (count <= 1) return undefined
  return `${count} pods cannot share a volume; run one pod, or a StatefulSet with volumeClaimTemplates`
}

/** Returns why the claim is not free now. */
function rivalFor(claim: string, pod: Pod): string | undefined {
  const other = otherUserOf(claim, pod)
  if (other !== undefined)
    return (
      `${other} uses the claim ${claim}, and two pods cannot share a volume; scale that to 0, let it end or ` +
      'delete it first, or put the containers into one pod'
    )
  const holder = pod.around.holders?.get(claim)
  return holder?.isInUse
    ? `a pod of ${holder.job} still uses the claim ${claim}; try again when it is gone`
    : undefined
}

function otherUserOf(claim: string, pod: Pod): string | undefined {
  for (const kind of workloadKinds)
    for (const other of objectsOf(pod, kind)) {
      if (kind === pod.kind && nameOf(other) === pod.name) continue
      if (pod.around.isIdle?.(jobIdOf(kind, pod.namespace, nameOf(other)))) continue
      const spec = (kind === 'Pod' ? other : other.child('spec').child('template')).child('spec')
      const names = spec
        .list('volumes')
        .map((each) => each.child('persistentVolumeClaim').text('claimName'))
      if (names.includes(claim)) return `the ${kind} ${nameOf(other)}`
    }
  return undefined
}
