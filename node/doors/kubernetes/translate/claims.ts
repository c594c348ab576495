/**
 * Claims become volumes of the job: directories on the node of a slot, which stay with that slot. Nothing is shared
 * between pods, so a claim that several would use is refused.
 */
import type { VolumeSpec } from '../../../../protocol/records/job/volume.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'
import { jobIdOf, workloadKinds } from './names.ts'
import { nameOf, objectsOf, type Pod } from './pod.ts'
import { amountOf, inUnits, mib } from './resources.ts'

/** Returns the size in MiB that the spec of a claim asks for. */
export function readClaim(spec: Fields): number {
  // Each volume is a directory on the disk of a node, which one pod uses.
  spec.accept('accessModes')
  spec.ignore('storageClassName', 'each volume is a directory on the disk of its node')
  for (const name of ['volumeName', 'selector'])
    spec.ignore(name, 'a claim begins as an empty directory; mount a hostPath for what a node has')
  spec.forbid('volumeMode', 'a volume is a directory; write Filesystem', 'Filesystem')
  for (const name of ['dataSource', 'dataSourceRef'])
    spec.forbid(name, 'a claim begins as an empty directory; fill it with an init container')
  const requests = spec.child('resources').child('requests')
  return (
    inUnits(amountOf(requests, 'storage'), mib) ?? requests.refuse('storage', 'is required') ?? 0
  )
}

/** Returns the volume for the claim that a pod names, or undefined if there is none. */
export function claimedVolume(source: Fields, pod: Pod): Draft<VolumeSpec> | undefined {
  const name = source.required('claimName')
  const hindrance = whyNotAlone(name, pod)
  if (hindrance !== undefined) return source.refuse('claimName', `is not possible: ${hindrance}`)
  const claim = objectsOf(pod, 'PersistentVolumeClaim').find((each) => nameOf(each) === name)
  if (claim !== undefined) return { name, size: readClaim(claim.child('spec')) }
  // A claim that is deleted stays for the pods that use it.
  const had = pod.around.previous?.volumes?.find((each) => each.name === name && !each.keep)
  if (had !== undefined) return had
  pod.needs.awaited.push(jobIdOf('PersistentVolumeClaim', pod.namespace, name))
  return source.warn(
    'claimName',
    `names the claim ${name}, which does not exist: the pods wait until it is created`,
  )
}

function whyNotAlone(claim: string, pod: Pod): string | undefined {
  const { kind, count, type } = pod
  if (kind === 'CronJob')
    return 'each run is a job of its own, and cannot have the volume of another; send the results to a service'
  if (type === 'system') return 'each node would have a volume of its own; mount a hostPath'
  if (count > 1)
    return `${count} pods cannot share a volume; run one pod, or a StatefulSet with volumeClaimTemplates`
  const holders = pod.around.holders?.get(claim) ?? []
  if (holders.length > 0 && !holders.includes(jobIdOf(kind, pod.namespace, pod.name)))
    return (
      `what is in the claim belongs to the job ${holders[0]}, and no other can have it; ` +
      'give the workload the kind and the name of that one, or use a new claim'
    )
  const isUser = pod.around.previous?.volumes?.some(({ name }) => name === claim)
  const other = isUser ? undefined : otherUserOf(claim, pod)
  return (
    other &&
    `${other} uses the claim ${claim}, and two pods cannot share a volume; put the containers into one pod`
  )
}

function otherUserOf(claim: string, pod: Pod): string | undefined {
  for (const kind of workloadKinds)
    for (const other of objectsOf(pod, kind)) {
      if (kind === pod.kind && nameOf(other) === pod.name) continue
      const spec = (kind === 'Pod' ? other : other.child('spec').child('template')).child('spec')
      const names = spec
        .list('volumes')
        .map((each) => each.child('persistentVolumeClaim').text('claimName'))
      if (names.includes(claim)) return `the ${kind} ${nameOf(other)}`
    }
  return undefined
}
