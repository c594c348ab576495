/** Validates a CustomResourceDefinition: its names and versions. check-schema.ts validates their schemas. */
import { isEqual } from '../../shared/json.ts'
import { Budget } from '../cel/budget.ts'
import { isCustomGroup } from '../objects/groups.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { checkDestination } from '../outbound/destination.ts'
import { hasFormat } from '../schema/formats.ts'
import { declaredField, type Schema } from '../schema/structural.ts'
import type { Remark } from '../translate/fields.ts'
import { rootFindings } from './check-schema.ts'
import { collect, type Findings, oneOf, quoted, tooMany, when } from './findings.ts'
import { parseJsonPath } from './json-path.ts'

const versionsMax = 32
const namesMax = 32
const columnsMax = 64
const selectableMax = 8
const columnTypes = ['boolean', 'date', 'integer', 'number', 'string']
const approval = 'api-approved.kubernetes.io'

export function checkDefinition(
  object: KubeObject,
  live: KubeObject | undefined,
): Promise<Remark[]> {
  return collect(findings(object, live))
}

function* findings(object: KubeObject, live: KubeObject | undefined): Findings {
  const { spec } = object
  const versions: Fields[] = spec.versions ?? []
  for (const [i, name] of (object.status?.storedVersions ?? []).entries())
    yield when(
      !versions.some((each) => each.name === name),
      `status.storedVersions[${i}]`,
      `Invalid value: ${quoted(name)}: must appear in spec.versions`,
    )
  if (isEqual(spec, live?.spec)) return
  yield* groupFindings(object)
  yield* nameFindings(spec.names)
  yield oneOf('spec.scope', spec.scope, ['Cluster', 'Namespaced'])
  yield* conversionFindings(spec.conversion, 'spec.conversion')
  yield when(
    spec.preserveUnknownFields,
    'spec.preserveUnknownFields',
    'Invalid value: true: set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead',
  )
  const immutable = 'Invalid value: field is immutable'
  yield when(live && live.spec.scope !== spec.scope, 'spec.scope', immutable)
  yield when(live && live.spec.names.kind !== spec.names.kind, 'spec.names.kind', immutable)
  yield* listFindings(versions)
  for (const [i, version] of versions.slice(0, versionsMax).entries())
    yield* versionFindings(version, `spec.versions[${i}]`)
}

function label(path: string, value: string | undefined, text = value): Remark | undefined {
  if (!text) return { path, message: 'Required value' }
  const hint =
    'must be a DNS-1035 label: up to 63 lowercase letters, digits and dashes, and a letter first'
  const isLabel = /^[a-z]/.test(text) && hasFormat(text, 'k8s-short-name')
  return when(!isLabel, path, `Invalid value: ${quoted(value)}: ${hint}`)
}

function* conversionFindings({ strategy, webhook }: Fields, path: string): Findings {
  yield oneOf(`${path}.strategy`, strategy, ['None', 'Webhook'])
  const at = `${path}.webhook`
  if (strategy !== 'Webhook')
    return yield when(webhook, at, 'Forbidden: should not be set when strategy is not Webhook')
  if (webhook === undefined) return yield { path: at, message: 'Required value' }
  yield* checkDestination(webhook.clientConfig, `${at}.clientConfig`)
  yield when(
    !webhook.conversionReviewVersions?.some((version: string) => /^v1(beta1)?$/.test(version)),
    `${at}.conversionReviewVersions`,
    'Required value: must specify one of v1, v1beta1',
  )
}

function* groupFindings({ metadata, spec: { group = '', names } }: KubeObject): Findings {
  const invalid = `Invalid value: ${quoted(group)}`
  yield when(
    metadata.name !== `${names.plural}.${group}`,
    'metadata.name',
    `Invalid value: ${quoted(metadata.name)}: must be spec.names.plural+"."+spec.group`,
  )
  if (!group.includes('.') || !hasFormat(group, 'k8s-long-name'))
    yield when(true, 'spec.group', `${invalid}: should be a domain with at least one dot`)
  else yield when(!isCustomGroup(group), 'spec.group', `${invalid}: is built in: choose another`)
  yield when(
    /(^|\.)(k8s|kubernetes)\.io$/.test(group) && !metadata.annotations?.[approval],
    `metadata.annotations[${approval}]`,
    `Required value: protected groups must have approval annotation "${approval}"`,
  )
}

function* nameFindings(names: Fields): Findings {
  for (const field of ['plural', 'singular']) yield label(`spec.names.${field}`, names[field])
  for (const field of ['kind', 'listKind'])
    yield label(`spec.names.${field}`, names[field], names[field]?.toLowerCase())
  const isSame = names.kind === names.listKind
  yield when(isSame, 'spec.names.listKind', 'Invalid value: kind and listKind may not be the same')
  for (const field of ['shortNames', 'categories']) {
    const all: string[] = names[field] ?? []
    yield tooMany(`spec.names.${field}`, all, namesMax)
    for (const [i, name] of all.entries()) yield label(`spec.names.${field}[${i}]`, name)
  }
}

function* listFindings(versions: readonly Fields[]): Findings {
  const path = 'spec.versions'
  const hasTwins = new Set(versions.map(({ name }) => name)).size < versions.length
  yield tooMany(path, versions, versionsMax)
  yield when(hasTwins, path, 'Invalid value: must contain unique version names')
  yield when(
    versions.filter(({ storage }) => storage).length !== 1,
    path,
    'Invalid value: must have exactly one version marked as storage version',
  )
}

function* versionFindings(version: Fields, path: string): Findings {
  const { additionalPrinterColumns: columns = [], selectableFields = [], subresources } = version
  const schema: Schema | undefined = version.schema?.openAPIV3Schema
  const at = `${path}.schema.openAPIV3Schema`
  yield label(`${path}.name`, version.name)
  if (schema === undefined)
    return yield { path: at, message: 'Required value: schemas are required' }
  yield* rootFindings(schema, at, new Budget())
  yield tooMany(`${path}.additionalPrinterColumns`, columns, columnsMax)
  for (const [i, column] of columns.entries())
    yield* columnFindings(column, `${path}.additionalPrinterColumns[${i}]`)
  yield tooMany(`${path}.selectableFields`, selectableFields, selectableMax)
  for (const [i, { jsonPath = '' }] of selectableFields.entries())
    yield when(
      !isSelectable(schema, jsonPath),
      `${path}.selectableFields[${i}].jsonPath`,
      `Invalid value: ${quoted(jsonPath)}: must point to a string, boolean or integer outside of metadata`,
    )
  if (subresources?.scale) yield* scaleFindings(subresources.scale, `${path}.subresources.scale`)
}

/** Kubernetes accepts a path that it cannot parse, too. Such a column is empty. */
function* columnFindings({ name, type, jsonPath }: Fields, path: string): Findings {
  yield when(!name, `${path}.name`, 'Required value')
  yield oneOf(`${path}.type`, type, columnTypes)
  yield when(
    !jsonPath?.startsWith('.'),
    `${path}.jsonPath`,
    `Invalid value: ${quoted(jsonPath)}: must be a simple json path starting with .`,
  )
}

function isSelectable(root: Schema, jsonPath: string): boolean {
  const [before, ...keys] = jsonPath.split('.')
  const field = keys.reduce<Schema | undefined>((of, key) => of && declaredField(of, key), root)
  return (
    before === '' && keys[0] !== 'metadata' && /^(string|boolean|integer)$/.test(field?.type ?? '')
  )
}

function* scaleFindings(scale: Fields, path: string): Findings {
  const roots = {
    specReplicasPath: ['spec'],
    statusReplicasPath: ['status'],
    labelSelectorPath: ['spec', 'status'],
  }
  for (const [field, allowed] of Object.entries(roots)) {
    const given: string = scale[field] ?? ''
    const isUnder = allowed.some((root) => given.startsWith(`.${root}.`))
    const isPlain = !/[[\\*]|\.\.|__proto__/.test(given) && parseJsonPath(given) !== undefined
    yield when(
      !(isUnder && isPlain) && (given !== '' || field !== 'labelSelectorPath'),
      `${path}.${field}`,
      `Invalid value: ${quoted(given)}: should be a json path under .${allowed.join(' or .')}`,
    )
  }
}
