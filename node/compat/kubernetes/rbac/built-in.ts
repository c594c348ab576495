/**
 * The roles and the binding that every cluster has. They are those of Kubernetes
 * (`plugin/pkg/auth/authorizer/rbac/bootstrappolicy`), for the kinds that are served here.
 */

import { uidOf } from '../../shared/uid.ts'
import { type Fields, type KubeObject, timeAt, withMetadata } from '../objects/object.ts'
import { type Rule, rbacGroup, readVerbs, writeVerbs } from './rules.ts'

function rules(verbs: readonly string[], byGroup: { readonly [group: string]: string }): Rule[] {
  return Object.entries(byGroup).map(([group, resources]) => ({
    apiGroups: [group],
    resources: resources.split(/\s+/),
    verbs,
  }))
}

const view = rules(readVerbs, {
  '': `configmaps endpoints events limitranges namespaces namespaces/status persistentvolumeclaims
    persistentvolumeclaims/status resourcequotas/status pods pods/log
    pods/status replicationcontrollers replicationcontrollers/scale replicationcontrollers/status resourcequotas
    serviceaccounts services services/status`,
  apps: `controllerrevisions daemonsets daemonsets/status deployments deployments/scale deployments/status replicasets
    replicasets/scale replicasets/status statefulsets statefulsets/scale statefulsets/status`,
  autoscaling: 'horizontalpodautoscalers horizontalpodautoscalers/status',
  batch: 'cronjobs cronjobs/status jobs jobs/status',
  'discovery.k8s.io': 'endpointslices',
  'events.k8s.io': 'events',
  extensions: 'ingresses',
  'metrics.k8s.io': 'pods',
  'networking.k8s.io': 'ingresses ingresses/status networkpolicies',
  policy: 'poddisruptionbudgets poddisruptionbudgets/status',
})

const edit = [
  ...rules([...readVerbs, ...writeVerbs], {
    '': 'pods/attach pods/exec pods/portforward secrets',
    'coordination.k8s.io': 'leases',
  }),
  ...rules(['impersonate'], { '': 'serviceaccounts' }),
  ...rules(['create'], { '': 'pods/eviction serviceaccounts/token' }),
  ...rules(writeVerbs, {
    '': `configmaps events persistentvolumeclaims pods replicationcontrollers replicationcontrollers/scale
      serviceaccounts services`,
    apps: 'daemonsets deployments deployments/scale replicasets replicasets/scale statefulsets statefulsets/scale',
    autoscaling: 'horizontalpodautoscalers',
    batch: 'cronjobs jobs',
    'events.k8s.io': 'events',
    extensions: 'ingresses',
    'networking.k8s.io': 'ingresses networkpolicies',
    policy: 'poddisruptionbudgets',
  }),
]

const admin = [
  ...rules([...readVerbs, ...writeVerbs], { [rbacGroup]: 'rolebindings roles' }),
  ...rules(['create'], { 'authorization.k8s.io': 'localsubjectaccessreviews' }),
]

const authDelegator = rules(['create'], {
  'authentication.k8s.io': 'tokenreviews',
  'authorization.k8s.io': 'subjectaccessreviews',
})

function builtIn(kind: string, name: string, labels: Fields, rest: Fields): KubeObject {
  const metadata = {
    ...{ name, uid: uidOf(`${kind} ${name}`), creationTimestamp: timeAt(0) },
    labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults', ...labels },
  }
  return { apiVersion: `${rbacGroup}/v1`, kind, metadata, ...rest }
}

const partOf = (role: string) => ({ [`${rbacGroup}/aggregate-to-${role}`]: 'true' })

/** Charts add to these roles with ClusterRoles that have the label. */
function aggregate(name: string, own: readonly Rule[], labels: Fields): KubeObject[] {
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: partOf(name) }] }
  return [
    builtIn('ClusterRole', name, labels, { aggregationRule }),
    builtIn('ClusterRole', `system:aggregate-to-${name}`, partOf(name), { rules: own }),
  ]
}

const everything = [...rules(['*'], { '*': '*' }), { nonResourceURLs: ['*'], verbs: ['*'] }]

export const builtInRoles: readonly KubeObject[] = [
  ...aggregate('view', view, partOf('edit')),
  ...aggregate('edit', edit, partOf('admin')),
  ...aggregate('admin', admin, {}),
  builtIn('ClusterRole', 'cluster-admin', {}, { rules: everything }),
  builtIn('ClusterRole', 'system:auth-delegator', {}, { rules: authDelegator }),
]

/** Charts of extension APIs bind it, to read how agents prove who they are. */
const authenticationReader = builtIn(
  'Role',
  'extension-apiserver-authentication-reader',
  {},
  {
    rules: [
      {
        ...rules(readVerbs, { '': 'configmaps' })[0],
        resourceNames: ['extension-apiserver-authentication'],
      },
    ],
  },
)

export const builtInNamespacedRoles = [
  withMetadata(authenticationReader, { namespace: 'kube-system' }),
]

/** No token is in this group. It is there for `kubectl --as-group`. */
const masters = {
  roleRef: { apiGroup: rbacGroup, kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ apiGroup: rbacGroup, kind: 'Group', name: 'system:masters' }],
}

export const builtInBindings = [builtIn('ClusterRoleBinding', 'cluster-admin', {}, masters)]
