/** What a pod may be told about itself, by `fieldRef` and `resourceFieldRef`. The texts may have placeholders. */

import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { FileSource } from '../../../../protocol/records/job/mount.ts'
import { slotsWithAddress } from '../../../../protocol/records/job/service.ts'
import { accountNameOf } from './account.ts'
import type { Draft } from './draft.ts'
import type { Fields, Labels } from './fields.ts'
import { containersOf, hasNewAgents, type Pod, runningJob } from './pod.ts'
import { amountOf, inUnits, limitOf, requestOf } from './resources.ts'

/** `source` has one of the two references. Returns undefined if there is no value to tell. */
export function downwardValue(source: Fields, container: Fields, pod: Pod): string | undefined {
  if (source.has('fieldRef')) return fieldValue(source.child('fieldRef'), pod)
  return resourceValue(source.child('resourceFieldRef'), container, pod)
}

const mapPath = /^metadata\.(labels|annotations)(?:\['(.*)'\])?$/

/** The labels and annotations of a bare pod can change while it runs, so their files follow the job's `values`. */
export function downwardFile(item: Fields, pod: Pod): Draft<FileSource> | undefined {
  const text = downwardValue(item, pod.spec.list('containers')[0] ?? item, pod)
  const [path, map, key] = mapPath.exec(item.child('fieldRef').text('fieldPath') ?? '') ?? []
  const running = runningJob(pod)
  const hasValues = running ? running.values !== undefined : hasNewAgents(pod, 'hasNeighbours')
  if (path === undefined || pod.kind !== 'Pod' || !hasValues)
    return text === undefined ? undefined : { text }
  const value = `${map}-${fingerprint(path)}`
  pod.needs.values.set(value, fromMap(pod.metadata.labels(map!), key))
  return { text: '', value }
}

function fieldValue(reference: Fields, pod: Pod): string | undefined {
  reference.accept('apiVersion')
  const path = reference.required('fieldPath')
  const [, map, key] = mapPath.exec(path) ?? []
  if (map !== undefined) return fromMap(map === 'labels' ? pod.labels : pod.annotations, key)
  if (/^status\.podIPs?$/.test(path)) return addressOf(reference, pod)
  const values = new Map([
    ['metadata.name', pod.podName],
    ['metadata.namespace', pod.namespace],
    ['metadata.uid', '{starling.allocation}'],
    ['spec.nodeName', '{starling.node}'],
    ['spec.serviceAccountName', accountNameOf(pod)],
    ['status.hostIP', '{starling.host}'],
    ['status.hostIPs', '{starling.host}'],
  ])
  return (
    values.get(path) ??
    reference.refuse(
      'fieldPath',
      `must be a label, an annotation, status.podIP or one of ${[...values.keys()].join(', ')}`,
    )
  )
}

function fromMap(map: Labels, key: string | undefined): string {
  if (key !== undefined) return Object.hasOwn(map, key) ? map[key]! : ''
  const keys = Object.keys(map).sort()
  return keys.map((each) => `${each}=${JSON.stringify(map[each])}`).join('\n')
}

/**
 * Without the mesh, the address that Docker gives to a container leads nowhere on other machines. So a pod has that of
 * its slot. With `hasAddress` the same placeholder is the pod's own address once it has one.
 */
function addressOf(reference: Fields, { spec, type, count, needs, around }: Pod): string {
  if (spec.flag('hostNetwork')) return '{starling.host}'
  if (type !== 'service' || count > slotsWithAddress) {
    if (around.hasMesh) return '{starling.ip}'
    reference.warn(
      'fieldPath',
      'gives the address of the node, since this pod has none of its own: let the program listen on 0.0.0.0',
    )
    return '{starling.host}'
  }
  needs.hasOwnAddress = true
  return '{starling.address}'
}

function resourceValue(reference: Fields, own: Fields, { spec }: Pod): string | undefined {
  const wanted = reference.text('containerName')
  const container =
    wanted === undefined ? own : containersOf(spec).find((each) => each.text('name') === wanted)
  const [, kind, name] = /^(limits|requests)\.(.+)$/.exec(reference.required('resource')) ?? []
  const divisor = amountOf(reference, 'divisor') || 1
  if (container === undefined)
    return reference.refuse('containerName', 'must name a container of the pod')
  if (name === undefined)
    return reference.refuse('resource', 'must be such as limits.cpu or requests.memory')
  const resources = container.child('resources')
  const amount = kind === 'limits' ? limitOf(resources, name) : (requestOf(resources, name) ?? 0)
  if (amount !== undefined) return String(inUnits(amount, divisor))
  return reference.warn(
    'resource',
    `is left out, since the container has no limit for ${name}: give it one`,
  )
}
