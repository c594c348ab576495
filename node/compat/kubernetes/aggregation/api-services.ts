/** APIServices as objects. Each hands one version of a group to a Service, and proxy.ts forwards the requests. */
import { age } from '../kinds/columns.ts'
import { type Resource, storedKind, withStatus } from '../kinds/resource.ts'
import { isCustom } from '../objects/groups.ts'
import { condition, type Fields, type KubeObject } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { checkDestination, withDefaultPort } from '../outbound/destination.ts'
import { endpointsOf } from '../outbound/endpoints.ts'
import type { State } from '../store/state.ts'
import type { Remark } from '../translate/fields.ts'

const stored = storedKind('apiregistration.k8s.io/v1', 'APIService', 'apiservices')
/** Discovery asks each of them. */
const apiServicesMax = 100

export const apiServices: Resource = {
  ...stored,
  isGlobal: true,
  categories: ['api-extensions'],
  columns: [
    [
      'Service',
      ({ spec: { service } }) => (service ? `${service.namespace}/${service.name}` : 'Local'),
    ],
    [
      'Available',
      ({
        status: {
          conditions: [it],
        },
      }) => (it.status === 'True' ? 'True' : `False (${it.reason})`),
    ],
    age,
  ],
  objectsAt: (state, stem) =>
    stored
      .objectsAt(state, stem)
      .map((held) => withStatus(held, { conditions: [availabilityOf(state, held.object)] })),
  withDefaults: (object) => ({ ...object, spec: withDefaultPort(object.spec) }),
  write(state, object, held) {
    const refusals = refusalsOf(object)
    if (held === undefined && state.documents.keysOf(stored.plural).length >= apiServicesMax)
      refusals.push({
        path: 'metadata.name',
        message: `Too many: a cluster has at most ${apiServicesMax} APIServices`,
      })
    if (refusals.length > 0) throw invalid(stored, object.metadata.name, refusals)
    const isUnused = object.spec.service !== undefined && !isProxied(object)
    const warning = `the Service of this APIService gets no requests: the group ${object.spec.group} is built in`
    return { ...stored.write(state, object), warnings: isUnused ? [warning] : [] }
  },
}

export function apiVersionOf({ spec }: KubeObject): string {
  return `${spec.group}/${spec.version}`
}

function isProxied(object: KubeObject): boolean {
  return object.spec?.service !== undefined && isCustom({ apiVersion: apiVersionOf(object) })
}

export function proxiedApis(state: State): KubeObject[] {
  return state.objects(stored.plural).filter(isProxied)
}

function availabilityOf(state: State, object: KubeObject): Fields {
  const available = (holds: boolean, reason: string, message: string): Fields =>
    condition('Available', holds, object.metadata.creationTimestamp, { reason, message })
  if (!isProxied(object)) return available(true, 'Local', 'Local APIServices are always available')
  const { service } = object.spec
  if (endpointsOf(state.view, service).length > 0)
    return available(true, 'Passed', 'all checks passed')
  return available(
    false,
    'MissingEndpoints',
    `service/${service.name} in "${service.namespace}" has no ready pod at port ${service.port}`,
  )
}

function refusalsOf({ metadata: { name }, spec }: KubeObject): Remark[] {
  const { group = '', version = '', service, caBundle, insecureSkipTLSVerify } = spec
  const faults = {
    'metadata.name':
      name !== `${version}.${group}` &&
      `Invalid value: "${name}": must be \`spec.version+"."+spec.group\``,
    'spec.version':
      !/^[a-z][a-z0-9-]*$/.test(version) &&
      'Invalid value: must be a lowercase label such as v1beta1',
    'spec.groupPriorityMinimum':
      !(spec.groupPriorityMinimum > 0) && 'Invalid value: must be positive',
    'spec.versionPriority': !(spec.versionPriority > 0) && 'Invalid value: must be positive',
    'spec.insecureSkipTLSVerify':
      caBundle &&
      insecureSkipTLSVerify &&
      'Invalid value: true: may not be true if caBundle is present',
  }
  return [
    ...Object.entries(faults).flatMap(([path, message]) => (message ? { path, message } : [])),
    ...(service === undefined ? [] : checkDestination({ service }, 'spec')),
  ]
}
