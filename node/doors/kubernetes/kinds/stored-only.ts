/** The kinds that are kept so that charts install, and that do nothing. Each write is told so. */
import type { Fields, KubeObject } from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { age } from './columns.ts'
import { type Resource, storedKind, withStatus } from './resource.ts'

const noVolumes = 'it does nothing: a claim gets a directory on the node of its first pod'
const onlyPaths = 'only a hostPath of it can be mounted, and each node has its own'
const noLock =
  'it is no safe lock: agents that cannot reach each other may each give it to a holder'
const noClasses = 'it does nothing: the name of its class alone says whether an Ingress is served'
const networking = 'networking.k8s.io/v1'

function kept(
  apiVersion: string,
  kind: string,
  warning: string | undefined,
  more: Partial<Resource> = {},
): Resource {
  const plural = kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')
  return { ...storedKind(apiVersion, kind, `${plural}s`, warning), columns: [age], ...more }
}

const noPolicies =
  'Starling cannot restrict which tasks reach each other. Leave the policy out if they may, or use the firewalls of ' +
  'the nodes. Most charts leave it out with --set networkPolicy.enabled=false'

const networkPolicies: Resource = {
  ...kept(networking, 'NetworkPolicy', undefined, { shortNames: ['netpol'] }),
  write: (_, { metadata }) => {
    throw forbidden(networkPolicies, metadata.name, noPolicies)
  },
}

export const storedOnly: readonly Resource[] = [
  kept(networking, 'IngressClass', noClasses, { isGlobal: true }),
  networkPolicies,
  kept('v1', 'PersistentVolume', onlyPaths, { isGlobal: true, shortNames: ['pv'] }),
  kept('storage.k8s.io/v1', 'StorageClass', noVolumes, { isGlobal: true, shortNames: ['sc'] }),
  kept('v1', 'LimitRange', 'it gives neither defaults nor limits', { shortNames: ['limits'] }),
  kept('v1', 'PodTemplate', undefined),
  kept('coordination.k8s.io/v1', 'Lease', noLock),
]

const scalers = storedKind(
  'autoscaling/v2',
  'HorizontalPodAutoscaler',
  'horizontalpodautoscalers',
  'it does nothing yet: use `kubectl scale`',
)

export const autoscalers: Resource = {
  ...{ ...scalers, shortNames: ['hpa'], isInAll: true },
  columns: [
    ['Reference', ({ spec }) => `${spec.scaleTargetRef?.kind}/${spec.scaleTargetRef?.name}`],
    ['Targets', () => '<unknown>'],
    ['MinPods', ({ spec }) => spec.minReplicas],
    ['MaxPods', ({ spec }) => spec.maxReplicas],
    ['Replicas', ({ status }) => status.currentReplicas],
    age,
  ],
  list: (state, scope) =>
    scalers
      .list(state, scope)
      .map((held) => withStatus(held, { currentReplicas: 0, desiredReplicas: 0 })),
}

const isOfCpu = ({ resource }: Fields) =>
  resource?.name === 'cpu' && resource.target?.type === 'Utilization'

/** `autoscaling/v1` knows only a target for the CPU. */
export function toFirstAutoscaler({
  spec: { metrics = [], behavior: _, ...spec },
  ...rest
}: KubeObject): KubeObject {
  const targetCPUUtilizationPercentage = metrics.find(isOfCpu)?.resource.target.averageUtilization
  return {
    ...rest,
    spec: { ...spec, ...(targetCPUUtilizationPercentage && { targetCPUUtilizationPercentage }) },
  }
}

/** What the first version cannot express stays as it is in `live`. */
export function fromFirstAutoscaler(object: KubeObject, live: KubeObject | undefined): KubeObject {
  const { targetCPUUtilizationPercentage: averageUtilization, ...spec } = object.spec
  const others = (live?.spec.metrics ?? []).filter((each: Fields) => !isOfCpu(each))
  const cpu = {
    type: 'Resource',
    resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
  }
  const metrics = averageUtilization === undefined ? others : [cpu, ...others]
  return { ...object, spec: { ...live?.spec, ...spec, metrics } }
}
