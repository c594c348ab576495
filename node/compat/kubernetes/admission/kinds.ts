/** Webhook configurations, admission policies and their bindings as objects. admission.ts enforces them. */

import { loadCel } from '../cel/load.ts'
import { age } from '../kinds/columns.ts'
import { pods } from '../kinds/pods.ts'
import { type Column, type Resource, storedKind } from '../kinds/resource.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { withDefaultPort } from '../outbound/destination.ts'
import { has } from '../rbac/rules.ts'
import { admissionVersion, namesResource, plurals, rulesIn } from './rules.ts'

const selectors = { matchPolicy: 'Equivalent', namespaceSelector: {}, objectSelector: {} }

function withScopes(rules: Fields[] | undefined, field: string): Fields {
  return rules === undefined ? {} : { [field]: rules.map((rule) => ({ scope: '*', ...rule })) }
}

function completeWebhook(webhook: Fields, more: Fields): Fields {
  const { clientConfig, rules } = webhook
  return {
    ...selectors,
    failurePolicy: 'Fail',
    timeoutSeconds: 10,
    ...more,
    ...webhook,
    ...withScopes(rules, 'rules'),
    clientConfig: withDefaultPort(clientConfig),
  }
}

function completeMatch(spec: Fields, field: string): Fields {
  const match = spec[field]
  if (match === undefined) return spec
  const rules = withScopes(match.resourceRules, 'resourceRules')
  const excluded = withScopes(match.excludeResourceRules, 'excludeResourceRules')
  return { ...spec, [field]: { ...selectors, ...match, ...rules, ...excluded } }
}

function warningsOf(object: KubeObject): string[] {
  const isOnPods = rulesIn(object).some(
    (rule) => has(rule.operations, 'CREATE') && namesResource(rule, pods),
  )
  const text =
    'reviews the pods of a workload when its template is written through the Kubernetes API. ' +
    'It does not see existing workloads until `kubectl rollout restart`, nor jobs of `starling run` and other APIs'
  return isOnPods ? [`${object.kind} ${object.metadata.name} ${text}`] : []
}

function admissionKind(
  kind: string,
  plural: string,
  columns: readonly Column[],
  withDefaults: (object: KubeObject) => KubeObject,
): Resource {
  const stored = storedKind(admissionVersion, kind, plural)
  return {
    ...stored,
    isGlobal: true,
    isStrict: true,
    source: 'documents',
    categories: ['api-extensions'],
    columns: [...columns, age],
    withDefaults,
    async check(object) {
      await loadCel()
      return (await import('./check.ts')).checkAdmissionObject(object)
    },
    write(state, object, held) {
      const older = held === undefined ? state.olderNode() : undefined
      if (older !== undefined)
        throw forbidden(
          stored,
          object.metadata.name,
          `the older agent of the node ${older} would not enforce it: upgrade all nodes first`,
        )
      return { ...stored.write(state, object), warnings: warningsOf(object) }
    },
  }
}

function configurations(kind: string, plural: string, defaults: Fields): Resource {
  const count: Column = ['Webhooks', ({ webhooks = [] }) => webhooks.length]
  return admissionKind(kind, plural, [count], (object) => {
    const webhooks = object.webhooks?.map((each: Fields) => completeWebhook(each, defaults))
    return webhooks === undefined ? object : { ...object, webhooks }
  })
}

export const admissionKinds: readonly Resource[] = [
  configurations('MutatingWebhookConfiguration', plurals.mutating, { reinvocationPolicy: 'Never' }),
  configurations('ValidatingWebhookConfiguration', plurals.validating, {}),
  admissionKind(
    'ValidatingAdmissionPolicy',
    plurals.policies,
    [
      ['Validations', ({ spec }) => spec.validations?.length ?? 0],
      ['ParamKind', ({ spec }) => spec.paramKind?.kind ?? '<unset>'],
    ],
    (object) => ({
      ...object,
      spec: { failurePolicy: 'Fail', ...completeMatch(object.spec, 'matchConstraints') },
    }),
  ),
  admissionKind(
    'ValidatingAdmissionPolicyBinding',
    plurals.bindings,
    [
      ['PolicyName', ({ spec }) => spec.policyName],
      ['ParamRef', ({ spec }) => spec.paramRef?.name ?? '<unset>'],
    ],
    (object) => ({ ...object, spec: completeMatch(object.spec, 'matchResources') }),
  ),
]
