/**
 * What Kubernetes refuses in an object whose fields have the right types. Whether Starling can run the object is
 * decided by `translate/`.
 */
import { isEqual } from '../../shared/json.ts'
import type { Remark } from '../translate/fields.ts'
import { checkEndpoints, checkSlice } from './endpoints.ts'
import { builtInKind } from './groups.ts'
import { type Fields, type KubeObject, type Labels, templateIn, without } from './object.ts'
import { checkSecurityLabels } from './pod-security.ts'
import { selects } from './selectors.ts'

interface Rule {
  readonly pattern: RegExp
  readonly hint: string
}

const label: Rule = {
  pattern: /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
  hint: 'must be a lowercase RFC 1123 label: up to 63 letters, digits and dashes, with no dash at either end',
}
const subdomain: Rule = {
  pattern: /^(?=.{1,253}$)(?!.*(\.[.-]|-\.))[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/,
  hint: 'must be a lowercase RFC 1123 subdomain: letters, digits, dashes and dots, with a letter or digit at both ends',
}
const segment: Rule = { pattern: /^(?!\.\.?$)[^/%]+$/, hint: 'must have neither / nor % in it' }
const labelKey: Rule = {
  pattern: /^([a-z0-9.-]{1,253}\/)?[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/,
  hint: 'must be up to 63 letters, digits, dashes, dots and underscores, optionally prefixed by a domain and a /',
}
const labelValue: Rule = {
  pattern: /^([A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?)?$/,
  hint: 'must be up to 63 letters, digits, dashes, dots and underscores, with a letter or digit at both ends',
}
const dataKey: Rule = {
  pattern: /^(?!\.$|\.\.)[\w.-]{1,253}$/,
  hint: 'must be letters, digits, dashes, dots and underscores',
}

export function isLabel(key: string, value: string): boolean {
  return labelKey.pattern.test(key) && labelValue.pattern.test(value)
}

function follows(rule: Rule, path: string, value: string | undefined): Remark[] {
  if (value === undefined) return [{ path, message: 'Required value' }]
  if (rule.pattern.test(value)) return []
  return [{ path, message: `Invalid value: ${JSON.stringify(value)}: ${rule.hint}` }]
}

function unless(holds: unknown, path: string, message: string): Remark[] {
  return holds ? [] : [{ path, message }]
}

/** `object` has its defaults. `live` is what it replaces. */
export function validate(object: KubeObject, live: KubeObject | undefined): Remark[] {
  const [kind, { metadata }] = [builtInKind(object), object]
  const rule = /^(Namespace|Service)$/.test(kind) ? label : /Role/.test(kind) ? segment : subdomain
  return [
    ...(live === undefined ? follows(rule, 'metadata.name', metadata.name) : []),
    ...checkLabels(metadata.labels, 'metadata.labels'),
    ...Object.keys(metadata.annotations ?? {}).flatMap((key) =>
      follows(labelKey, 'metadata.annotations', key.toLowerCase()),
    ),
    ...checkOwners(metadata.ownerReferences ?? []),
    ...(live?.metadata.deletionTimestamp ? checkFinalizers(object, live) : []),
    ...(ofKinds[kind]?.(object, live) ?? []),
    ...(live === undefined || kind === '' ? [] : checkChange(object, live)),
  ]
}

function checkOwners(owners: readonly Fields[]): Remark[] {
  const path = 'metadata.ownerReferences'
  const controllers = owners.filter(({ controller }) => controller)
  return [
    ...['apiVersion', 'kind', 'name', 'uid'].flatMap((field) =>
      unless(
        owners.every((owner) => owner[field]),
        `${path}.${field}`,
        'Invalid value: "": must not be empty',
      ),
    ),
    ...unless(
      controllers.length <= 1,
      path,
      'Invalid value: Only one reference can have Controller set to true',
    ),
  ]
}

function checkFinalizers({ metadata }: KubeObject, live: KubeObject): Remark[] {
  const known = new Set(live.metadata.finalizers)
  return unless(
    (metadata.finalizers ?? []).every((each: string) => known.has(each)),
    'metadata.finalizers',
    'Forbidden: no new finalizers can be added if the object is being deleted',
  )
}

function checkLabels(labels: Labels | undefined, path: string): Remark[] {
  return Object.entries(labels ?? {}).flatMap(([key, value]) => [
    ...follows(labelKey, path, key),
    ...follows(labelValue, path, value),
  ])
}

type Check = (object: KubeObject, live: KubeObject | undefined) => Remark[]

const ofKinds: { readonly [kind: string]: Check } = {
  Pod: ({ spec }) => checkPod(spec, 'spec', ['Always', 'OnFailure', 'Never']),
  Deployment: checkController,
  StatefulSet: checkController,
  DaemonSet: checkController,
  ReplicaSet: checkController,
  ReplicationController: checkController,
  Job: ({ spec }) => checkPod(spec.template.spec, 'spec.template.spec', ['OnFailure', 'Never']),
  CronJob: (object) => [
    ...unless(object.spec.schedule, 'spec.schedule', 'Required value'),
    ...checkPod(templateIn(object).spec, 'spec.jobTemplate.spec.template.spec', [
      'OnFailure',
      'Never',
    ]),
  ],
  Service: checkPorts,
  Namespace: ({ metadata }) => checkSecurityLabels(metadata.labels),
  Endpoints: checkEndpoints,
  EndpointSlice: checkSlice,
  ConfigMap: checkData,
  Secret: checkData,
}

function checkController({ kind, spec }: KubeObject): Remark[] {
  const selector = kind === 'ReplicationController' ? { matchLabels: spec.selector } : spec.selector
  const { labels } = spec.template.metadata
  const isGiven = selector?.matchLabels ?? selector?.matchExpressions
  const mismatch = `Invalid value: ${JSON.stringify(labels ?? {})}: \`selector\` does not match template \`labels\``
  const negative = `Invalid value: ${spec.replicas}: must be greater than or equal to 0`
  return [
    ...unless(!(spec.replicas < 0), 'spec.replicas', negative),
    ...unless(isGiven, 'spec.selector', 'Required value'),
    ...unless(!isGiven || selects(selector, labels), 'spec.template.metadata.labels', mismatch),
    ...checkLabels(labels, 'spec.template.metadata.labels'),
    ...checkPod(spec.template.spec, 'spec.template.spec', ['Always']),
  ]
}

function checkPod(spec: Fields, path: string, policies: readonly string[]): Remark[] {
  const unsupported = `Unsupported value: "${spec.restartPolicy}": supported values: "${policies.join('", "')}"`
  const names = new Set<string>()
  const checkContainer = ({ name, image }: Fields, at: string) => [
    ...follows(label, `${at}.name`, name),
    ...unless(names.size < names.add(name).size, `${at}.name`, `Duplicate value: "${name}"`),
    ...unless(image, `${at}.image`, 'Required value'),
  ]
  return [
    ...unless(spec.containers.length > 0, `${path}.containers`, 'Required value'),
    ...['initContainers', 'containers'].flatMap((list) =>
      ((spec[list] ?? []) as Fields[]).flatMap((each, i) =>
        checkContainer(each, `${path}.${list}[${i}]`),
      ),
    ),
    ...unless(policies.includes(spec.restartPolicy), `${path}.restartPolicy`, unsupported),
  ]
}

function checkPorts({ spec: { ports = [], type, clusterIP } }: KubeObject): Remark[] {
  const needsNone = type === 'ExternalName' || clusterIP === 'None'
  return [
    ...unless(ports.length > 0 || needsNone, 'spec.ports', 'Required value'),
    ...(ports as Fields[]).flatMap(({ name, port = 0 }, i) => [
      ...unless(name || ports.length === 1, `spec.ports[${i}].name`, 'Required value'),
      ...unless(
        port > 0 && port < 65_536,
        `spec.ports[${i}].port`,
        `Invalid value: ${port}: must be from 1 to 65535`,
      ),
    ]),
  ]
}

export const dataBytesMax = 1024 * 1024

function checkData({ kind, data = {}, binaryData = {} }: KubeObject): Remark[] {
  const keys = Object.keys({ ...data, ...binaryData })
  const bytesIn = (values: Labels, encoding: BufferEncoding) =>
    Object.values(values).reduce((sum, value) => sum + Buffer.byteLength(value, encoding), 0)
  const bytes = bytesIn(data, kind === 'Secret' ? 'base64' : 'utf8') + bytesIn(binaryData, 'base64')
  return [
    ...keys.flatMap((key) => follows(dataKey, `data[${key}]`, key)),
    ...unless(
      bytes <= dataBytesMax,
      'data',
      `Too long: may not be more than ${dataBytesMax} bytes`,
    ),
  ]
}

const immutableFields: { readonly [kind: string]: readonly string[] } = {
  Deployment: ['spec.selector'],
  DaemonSet: ['spec.selector'],
  ReplicaSet: ['spec.selector'],
  StatefulSet: ['spec.selector', 'spec.serviceName', 'spec.volumeClaimTemplates'],
  Job: ['spec.selector', 'spec.template', 'spec.completionMode'],
  Secret: ['type'],
  EndpointSlice: ['addressType'],
  RoleBinding: ['roleRef'],
  ClusterRoleBinding: ['roleRef'],
}

function checkChange(object: KubeObject, live: KubeObject): Remark[] {
  const frozen = live.immutable ? ['data', 'binaryData', 'immutable'] : []
  const at = (of: Fields, path: string) => path.split('.').reduce((each, name) => each?.[name], of)
  const fields = [...(immutableFields[object.kind] ?? []), ...frozen].flatMap((path) =>
    unless(isEqual(at(object, path), at(live, path)), path, 'Invalid value: field is immutable'),
  )
  if (object.kind !== 'Pod') return fields
  const onlyImages =
    'Forbidden: pod updates may not change fields other than `spec.containers[*].image` and `spec.tolerations`'
  return unless(isEqual(fixedPartOf(object.spec), fixedPartOf(live.spec)), 'spec', onlyImages)
}

function fixedPartOf({ containers, initContainers = [], ...rest }: Fields): Fields {
  const all = [...initContainers, ...containers].map((each) => without(each, 'image'))
  return { ...without(rest, 'nodeName', 'tolerations'), all }
}
