/**
 * Makes `types.json` and `descriptions.json` in `node/compat/kubernetes/schema/` from the sources of Kubernetes
 * (Apache-2.0, by The Kubernetes Authors), which the `go` command downloads. The OpenAPI documents tell the types and
 * how lists merge. Only the Go structs tell the numbers of protobuf, what is embedded, and whose zero counts.
 */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import type { Field, StoredType } from '../../node/compat/kubernetes/schema/types.ts'

const release = '35.0'

/** The kinds of each group version. All types that they use come with them. */
const kinds = {
  v1: `ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim Pod PodTemplate
    ReplicationController ResourceQuota Secret Service ServiceAccount DeleteOptions`,
  'admissionregistration.k8s.io/v1': `MutatingWebhookConfiguration ValidatingAdmissionPolicy
    ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration`,
  'apiextensions.k8s.io/v1': 'CustomResourceDefinition',
  'apiregistration.k8s.io/v1': 'APIService',
  'apps/v1': 'ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet',
  'authentication.k8s.io/v1': 'SelfSubjectReview TokenRequest TokenReview',
  'authorization.k8s.io/v1':
    'LocalSubjectAccessReview SelfSubjectAccessReview SelfSubjectRulesReview SubjectAccessReview',
  'autoscaling/v1': 'HorizontalPodAutoscaler Scale',
  'autoscaling/v2': 'HorizontalPodAutoscaler',
  'batch/v1': 'CronJob Job',
  'coordination.k8s.io/v1': 'Lease',
  'discovery.k8s.io/v1': 'EndpointSlice',
  'events.k8s.io/v1': 'Event',
  'networking.k8s.io/v1': 'Ingress IngressClass NetworkPolicy',
  'policy/v1': 'Eviction PodDisruptionBudget',
  'rbac.authorization.k8s.io/v1': 'ClusterRole ClusterRoleBinding Role RoleBinding',
  'scheduling.k8s.io/v1': 'PriorityClass',
  'storage.k8s.io/v1': 'StorageClass',
}

/** Types that are structs in Go, and something else in JSON. */
const scalars: { [name: string]: string } = {
  Time: 'time',
  MicroTime: 'microtime',
  Quantity: 'quantity',
  IntOrString: 'int-or-string',
  RawExtension: 'any',
  FieldsV1: 'any',
  JSON: 'json',
  // Kubernetes refuses the fields that have this type.
  JSONSchemaPropsOrStringArray: 'json',
}

/** A description keeps as many whole sentences as fit into this, and at least one. Clients parse them at each apply. */
const descriptionLength = 240

interface Schema {
  readonly $ref?: string
  readonly allOf?: readonly Schema[]
  readonly type?: string
  readonly format?: string
  readonly description?: string
  readonly default?: unknown
  readonly required?: readonly string[]
  readonly items?: Schema
  readonly additionalProperties?: Schema
  readonly properties?: { readonly [name: string]: Schema }
  readonly [extension: `x-${string}`]: unknown
}

function download(module: string): string {
  const told = execFileSync('go', ['mod', 'download', '-json', module], { cwd: tmpdir() })
  return JSON.parse(told.toString()).Dir
}

const api = download(`k8s.io/api@v0.${release}`)
const machinery = download(`k8s.io/apimachinery@v0.${release}`)
const directories: { readonly [group: string]: string } = {
  meta: `${machinery}/pkg/apis`,
  apiextensions: `${download(`k8s.io/apiextensions-apiserver@v0.${release}`)}/pkg/apis`,
  apiregistration: `${download(`k8s.io/kube-aggregator@v0.${release}`)}/pkg/apis`,
}
const documents = `${download(`k8s.io/kubernetes@v1.${release}`)}/api/openapi-spec/v3/*.json`

/** `io.k8s.api.core.v1.Pod` is `core.v1.Pod`. */
const shortName = (name: string) => name.split('.').slice(-3).join('.')

const schemas = new Map<string, Schema>()
for (const path of globSync(documents).sort()) {
  const found = JSON.parse(readFileSync(path, 'utf8')).components?.schemas ?? {}
  for (const name of Object.keys(found)) schemas.set(shortName(name), found[name])
}

interface GoField {
  readonly goType: string
  /** Empty for an embedded struct, whose fields are those of the outer one in JSON. */
  readonly name: string
  readonly number: number
  readonly omitsEmpty: boolean
}

function goFieldsOf(type: string): GoField[] {
  const [group, version, name] = type.split('.')
  const directory = directories[group!] ?? api
  const files = globSync(`${directory}/${group}/${version}/types*.go`)
  const source = files.map((path) => readFileSync(path, 'utf8')).join('\n')
  if (source.includes(`\ntype ${name} struct{}\n`)) return []
  const body = new RegExp(`^type ${name} struct \\{$([^]*?)^\\}`, 'm').exec(source)?.[1]
  if (body === undefined) throw new Error(`${type} has no struct`)
  return [...body.matchAll(/^\t(?:\w+ +)?([^\s/]+) +`(.*)`/gm)].flatMap(([, goType, tags]) => {
    const [json, ...options] = /json:"([^"]*)"/.exec(tags!)![1]!.split(',')
    const number = Number(/protobuf:"\w+,(\d+)/.exec(tags!)?.[1])
    if (goType!.endsWith('TypeMeta')) return []
    if (!number) throw new Error(`${type}.${json} has no number`)
    return { goType: goType!, name: json!, number, omitsEmpty: options.includes('omitempty') }
  })
}

function typeOf(schema: Schema): string {
  const reference = (schema.allOf?.[0] ?? schema).$ref
  if (reference !== undefined) return scalars[reference.split('.').at(-1)!] ?? shortName(reference)
  if (schema.type === 'integer') return schema.format!
  if (schema.type === 'number') return 'double'
  if (schema.type === 'array') return 'strings'
  return schema.format === 'byte' ? 'bytes' : schema.type!
}

function fieldOf({ goType, name, number, omitsEmpty }: GoField, owner: Schema): Field {
  const schema = owner.properties![name]!
  const extension = (key: string) => schema[`x-kubernetes-${key}`]
  const isPointer = goType.startsWith('*')
  // These two are unions in JSON, and messages around a schema in protobuf. Kubernetes refuses a list of schemas.
  const inner = {
    type: 'apiextensions.v1.JSONSchemaProps',
    within: [number],
    zero: 'pointer',
  } as const
  if (goType === '*JSONSchemaPropsOrArray') return { ...inner, number: 1 }
  if (goType === '*JSONSchemaPropsOrBool') return { ...inner, number: 2, orBoolean: true }
  return {
    number,
    type: typeOf(schema.items ?? schema.additionalProperties ?? schema),
    shape: schema.items ? 'list' : schema.additionalProperties ? 'map' : undefined,
    zero: isPointer ? 'pointer' : omitsEmpty ? undefined : 'kept',
    required: owner.required?.includes(name) || undefined,
    default: typeof schema.default === 'object' ? undefined : schema.default || undefined,
    patchStrategy: extension('patch-strategy'),
    mergeKey: extension('patch-merge-key'),
    listType: extension('list-type') === 'atomic' ? undefined : extension('list-type'),
    keys: extension('list-map-keys'),
    atomic: extension('map-type') === 'atomic' || undefined,
  } as Field
}

const types = new Map<string, StoredType>()
const descriptions = new Map<string, { [field: string]: string }>()

/** An embedded struct may have no schema of its own, so its fields are looked up in that of the outer one. */
function fieldsOf(type: string, schema: Schema, within: number[] = []): [string, Field][] {
  return goFieldsOf(type).flatMap((field): [string, Field][] => {
    if (field.name !== '')
      return [[field.name, { ...fieldOf(field, schema), ...(within.length > 0 && { within }) }]]
    return fieldsOf(type.replace(/\w+$/, field.goType), schema, [...within, field.number])
  })
}

function add(type: string): void {
  if (types.has(type) || !type.includes('.')) return
  const schema = schemas.get(type)!
  const fields = fieldsOf(type, schema)
  const typeMeta = ['apiVersion', 'kind'].filter(
    (name) => schema.properties?.[name] && !fields.some(([other]) => other === name),
  )
  for (const name of typeMeta) fields.unshift([name, { number: 0, type: 'string' }])
  if (fields.length !== Object.keys(schema.properties ?? {}).length)
    throw new Error(`the struct and the schema of ${type} differ`)
  const isAtomic = schema['x-kubernetes-map-type'] === 'atomic'
  types.set(type, { ...(isAtomic && { atomic: true }), fields: Object.fromEntries(fields) })
  const described = Object.entries({ '': schema, ...schema.properties })
  descriptions.set(type, Object.fromEntries(described.map(([name, of]) => [name, shorten(of)])))
  for (const [, field] of fields) add(field.type)
}

function shorten({ description = '' }: Schema): string {
  const paragraph = description.split(/\n\n|\s*More info:/)[0]!
  const [first, ...others] = paragraph.split(/(?<=(?<!e\.g|i\.e)\.)\s+(?=[A-Z])/)
  let text = first!
  for (const sentence of others) {
    if (text.length + sentence.length > descriptionLength) break
    text += ` ${sentence}`
  }
  return text
}

const roots = Object.entries(kinds).flatMap(([apiVersion, names]) =>
  names.split(/\s+/).map((kind): [string, string] => {
    const prefix = apiVersion === 'v1' ? 'core.v1' : apiVersion.replace(/(\..*)?\//, '.')
    return [`${apiVersion} ${kind}`, `${kind === 'DeleteOptions' ? 'meta.v1' : prefix}.${kind}`]
  }),
)
for (const [, type] of roots) add(type)

/** Each entry has a line, so that a new release makes a difference that can be read. */
function lines(entries: Iterable<[string, unknown]>): string {
  const written = [...entries].map(([key, value]) => `"${key}":${JSON.stringify(value)}`)
  return `{\n${written.sort().join(',\n')}\n}`
}

const source = `"source":"Kubernetes 1.${release}, Copyright The Kubernetes Authors, Apache-2.0"`
const directory = new URL('../../node/compat/kubernetes/schema/', import.meta.url)
writeFileSync(
  new URL('types.json', directory),
  `{${source},\n"kinds":${lines(roots)},\n"types":${lines(types)}}\n`,
)
writeFileSync(
  new URL('descriptions.json', directory),
  `{${source},\n"types":${lines(descriptions)}}\n`,
)
