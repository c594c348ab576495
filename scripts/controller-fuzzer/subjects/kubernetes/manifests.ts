/** The objects that the clients of the fuzzer create. */
import { randomBytes } from 'node:crypto'
import type { KubeObject } from '../../../../node/compat/kubernetes/objects/object.ts'
import type { Random } from '../../../../protocol/base/random.ts'

export const definition: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
    ],
  },
}

export const drawnKinds = [
  'ConfigMap',
  'Secret',
  'Secret',
  'Widget',
  'Widget',
  'Service',
  'PersistentVolumeClaim',
  'Namespace',
]

/** A ReplicaSet has no volume here, so its pods can be sharded. */
export const shardedKinds = ['ReplicaSet', 'ReplicaSet']

const labels = { app: 'web' }

/** A Deployment uses the claim that has its name. */
export function manifestOf(
  kind: string,
  name: string,
  namespace: string,
  random: Random,
): KubeObject {
  const base = { apiVersion: 'v1', kind, metadata: { name, namespace } }
  if (kind === 'Namespace') return { ...base, metadata: { name } }
  if (kind === 'Widget') return { ...base, apiVersion: 'example.com/v1' }
  if (kind === 'Service')
    return { ...base, spec: { type: 'NodePort', selector: labels, ports: [{ port: 80 }] } }
  if (kind === 'PersistentVolumeClaim')
    return {
      ...base,
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
    }
  // The larger size is stored in parts.
  if (kind !== 'Deployment' && kind !== 'ReplicaSet')
    return {
      ...base,
      data: { k: randomBytes(random.chance(1, 8) ? 36_000 : 6).toString('base64') },
    }
  const containers = [
    { name: 'main', image: 'app', volumeMounts: [{ name: 'data', mountPath: '/d' }] },
  ]
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }]
  const stateless = { containers: [{ name: 'main', image: 'app' }] }
  const spec = kind === 'Deployment' ? { containers, volumes } : stateless
  const template = { metadata: { labels }, spec }
  return {
    ...base,
    apiVersion: 'apps/v1',
    spec: { replicas: 1, selector: { matchLabels: labels }, template },
  }
}
