/** Nodes: the members of the cluster. Their labels and whether they are cordoned are those of `starling nodes`. */

import type { Step } from '../../../../protocol/contract/request.ts'
import type { NodeView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { isEqual } from '../../shared/json.ts'
import { uidOf } from '../../shared/uid.ts'
import {
  condition,
  type Fields,
  type KubeObject,
  keyOf,
  type Labels,
  timeOf,
  without,
} from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import { readinessStamp } from '../store/readiness.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { extendedResourcesOf } from '../translate/resources.ts'
import { age, listed } from './columns.ts'
import type { Held, Resource } from './resource.ts'

/** The version of the API that is served. */
export const release = { major: '1', minor: '32', gitVersion: 'v1.32.0+starling' }

export interface HeldNode extends Held {
  readonly node: NodeView
}

const rolePrefix = 'node-role.kubernetes.io/'

export const nodes: Resource = {
  ...{ apiVersion: 'v1', kind: 'Node', plural: 'nodes', shortNames: ['no'], isGlobal: true },
  fields: ['spec.unschedulable'],
  columns: [
    [
      'Status',
      ({ spec, status }) =>
        (status.conditions[0].status === 'True' ? 'Ready' : 'NotReady') +
        (spec.unschedulable ? ',SchedulingDisabled' : ''),
    ],
    [
      'Roles',
      ({ metadata }) =>
        listed(Object.keys(metadata.labels).flatMap((key) => key.split(rolePrefix)[1] ?? [])),
    ],
    age,
    ['Version', ({ status }) => status.nodeInfo.kubeletVersion],
    ['Internal-IP', ({ status }) => status.addresses[0].address, 'wide'],
    ['External-IP', () => '<none>', 'wide'],
    ['OS-Image', ({ status }) => status.nodeInfo.osImage, 'wide'],
    ['Kernel-Version', () => '<unknown>', 'wide'],
    ['Container-Runtime', ({ status }) => status.nodeInfo.containerRuntimeVersion, 'wide'],
  ],
  stems: (state) => [
    [...nodesByName(state).keys()].map((name) => keyOf({ namespace: '', name })).sort(),
  ],
  objectsAt: (state, { name }) =>
    (nodesByName(state).get(name) ?? []).map((node) => heldNode(state, node)),
  write(state, object, held) {
    if (held !== undefined) return change(state, object, held as HeldNode)
    throw forbidden(
      nodes,
      object.metadata.name,
      'a node joins by itself when `starling agent --join` runs on it',
    )
  },
  remove(_, { object }) {
    throw forbidden(
      nodes,
      object.metadata.name,
      'a node leaves when its agent is stopped; `starling nodes forget` is for one that is lost',
    )
  },
  gone: async (recent) =>
    recent
      .state()
      .view.nodes()
      .map(({ id, body }) => ({ namespace: '', name: body?.name ?? id })),
}

function nodesByName(state: State): Map<string, NodeView[]> {
  return state.once('nodes by name', () => {
    const known = state.view
      .nodes()
      .filter((node) => node.body !== undefined && node.state !== 'left')
    // A machine that has come back with a new identity has the name of a member that is down.
    const isDown = (node: NodeView) => Number(node.state === 'down')
    return Map.groupBy(
      known.toSorted((a, b) => isDown(a) - isDown(b)),
      ({ body }) => body!.name,
    )
  })
}

function noteOf({ id }: NodeView): string {
  return documentOf('nodes', { namespace: '', name: id })
}

function heldNode(state: State, node: NodeView): HeldNode {
  const { id, body } = node
  const note = state.documents.get(noteOf(node))
  const { metadata: noted = {}, spec = {} }: Fields = note?.content().object ?? {}
  const described = state.stampOf(kinds.node.key(id))
  const changed = Math.max(described, readinessStamp(state, id))
  const written = Math.max(
    note?.stamp ?? 0,
    ...[kinds.drain, kinds.labels].map((kind) => state.stampOf(kind.key(id))),
  )
  const labels = {
    'kubernetes.io/hostname': body!.name,
    'kubernetes.io/os': 'linux',
    ...body!.labels,
  }
  // Nothing tells when a member has joined. Its record is written when its agent starts, and when its machine changes.
  const metadata = {
    ...noted,
    name: body!.name,
    uid: uidOf(id),
    creationTimestamp: timeOf(described),
    labels,
  }
  const closed = (node.cordoned || node.draining) && { unschedulable: true }
  const object = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata,
    spec: { ...spec, ...closed },
    status: statusOf(node, timeOf(changed)),
  }
  return { node, object, written, changed, isRecorded: true }
}

function statusOf({ id, state, body }: NodeView, since: string): Fields {
  const {
    capacity: { cpu, memory, disk, gpu },
    devices = {},
    host,
    name,
    labels,
    runtimes,
    version,
  } = body!
  const capacity = {
    ...{ cpu: cpu % 1000 === 0 ? String(cpu / 1000) : `${cpu}m`, memory: `${memory}Mi` },
    ...{ 'ephemeral-storage': `${disk}Mi`, ...extendedResourcesOf({ gpu, devices }) },
  }
  const why =
    state === 'down' ? { status: 'Unknown', reason: 'NodeStatusUnknown' } : { reason: 'AgentReady' }
  // Each agent has its own suspicions, so they are not shown.
  const message = [
    `the agent is ${state === 'suspect' ? 'alive' : state}`,
    ...(body!.troubles ?? []),
  ].join('; ')
  return {
    ...{ capacity, allocatable: capacity },
    conditions: [condition('Ready', true, since, { ...why, message, lastHeartbeatTime: since })],
    addresses: [
      { type: 'InternalIP', address: host },
      { type: 'Hostname', address: name },
    ],
    // The agent is its own kubelet. One whose API only its machine reaches has the port 0.
    daemonEndpoints: { kubeletEndpoint: { Port: body!.apiPort ?? 0 } },
    // The Python client refuses a node that lacks one of these.
    nodeInfo: {
      machineID: id,
      systemUUID: uidOf(id),
      bootID: '',
      kernelVersion: '',
      kubeProxyVersion: '',
      operatingSystem: labels.os ?? 'linux',
      architecture: labels.arch ?? '',
      osImage: `Starling ${version}`,
      ...{ kubeletVersion: release.gitVersion, containerRuntimeVersion: listed(runtimes) },
    },
  }
}

function change(state: State, object: KubeObject, { node, object: live }: HeldNode): Plan {
  const about = { member: node.id, copies: null }
  const labels = changedLabels(live.metadata.labels, object.metadata.labels ?? {})
  const cordoned = object.spec?.unschedulable === true
  const steps: Step[] = []
  if (Object.keys(labels).length > 0) steps.push({ type: 'label-node', labels, ...about })
  if (cordoned !== (live.spec.unschedulable === true))
    steps.push({ type: 'cordon-node', cordoned, ...about })
  const { name, annotations, managedFields } = object.metadata
  const spec = without(object.spec ?? {}, 'unschedulable')
  const note = { ...object, metadata: { name, annotations, managedFields }, spec }
  const isTainted = spec.taints !== undefined && !isEqual(spec.taints, live.spec.taints)
  const warning =
    'spec.taints are stored, but do not affect scheduling: cordon the node, or give it a label that jobs avoid'
  return {
    documents: state.put(noteOf(node), { object: note }),
    steps,
    warnings: isTainted ? [warning] : [],
  }
}

/** A label that is taken away has null. */
function changedLabels(before: Labels, after: Labels): Fields {
  const keys = Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key])
  return Object.fromEntries(keys.map((key) => [key, after[key] ?? null]))
}
