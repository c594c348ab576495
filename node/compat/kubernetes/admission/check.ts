/** Validates webhook configurations, policies and bindings. What could not be enforced is refused. */
import { compileFault, type Scope } from '../cel/expression.ts'
import { collect, type Findings, oneOf, quoted, tooMany, when } from '../custom/findings.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { checkDestination } from '../outbound/destination.ts'
import type { Remark } from '../translate/fields.ts'
import { reasonCodes } from './policies.ts'

const operations = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE']
const operators = ['DoesNotExist', 'Exists', 'In', 'NotIn']
const failurePolicies = ['Fail', 'Ignore']
const conditionsMax = 64
const entriesMax = 200

export function checkAdmissionObject({ kind, spec, webhooks = [] }: KubeObject): Promise<Remark[]> {
  if (kind === 'ValidatingAdmissionPolicy') return collect(policyFindings(spec))
  if (kind === 'ValidatingAdmissionPolicyBinding') return collect(bindingFindings(spec))
  return collect(each(webhooks, 'webhooks', webhookFindings))
}

function* each<T>(
  items: readonly T[] = [],
  path: string,
  findings: (item: T, path: string, all: readonly T[]) => Findings,
  most = entriesMax,
): Findings {
  yield tooMany(path, items, most)
  for (const [i, item] of items.slice(0, most).entries())
    yield* findings(item, `${path}[${i}]`, items)
}

function nameFinding(item: Fields, path: string, all: readonly Fields[]): Remark | undefined {
  if (!item.name) return { path: `${path}.name`, message: 'Required value' }
  const isTwin = all.find(({ name }) => name === item.name) !== item
  return when(isTwin, `${path}.name`, `Duplicate value: ${quoted(item.name)}`)
}

function* webhookFindings(webhook: Fields, path: string, all: readonly Fields[]): Findings {
  const { timeoutSeconds, admissionReviewVersions = [], reinvocationPolicy = 'Never' } = webhook
  yield nameFinding(webhook, path, all)
  yield* checkDestination(webhook.clientConfig, `${path}.clientConfig`)
  yield oneOf(`${path}.sideEffects`, webhook.sideEffects, ['None', 'NoneOnDryRun'])
  yield oneOf(`${path}.failurePolicy`, webhook.failurePolicy, failurePolicies)
  yield oneOf(`${path}.reinvocationPolicy`, reinvocationPolicy, ['IfNeeded', 'Never'])
  yield when(
    timeoutSeconds < 1 || timeoutSeconds > 30,
    `${path}.timeoutSeconds`,
    `Invalid value: ${timeoutSeconds}: the timeout value must be between 1 and 30 seconds`,
  )
  yield when(
    !admissionReviewVersions.some((version: string) => /^v1(beta1)?$/.test(version)),
    `${path}.admissionReviewVersions`,
    'Required value: must specify one of v1, v1beta1',
  )
  yield* matchFindings(webhook, path)
  yield* conditionFindings(webhook, path, 'condition')
}

function* matchFindings(match: Fields, path: string): Findings {
  yield oneOf(`${path}.matchPolicy`, match.matchPolicy, ['Equivalent', 'Exact'])
  for (const field of ['namespaceSelector', 'objectSelector'])
    yield* selectorFindings(match[field], `${path}.${field}`)
  for (const field of ['rules', 'resourceRules', 'excludeResourceRules'])
    yield* each(match[field], `${path}.${field}`, ruleFindings)
}

function selectorFindings(selector: Fields | undefined, path: string): Findings {
  return each<Fields>(
    selector?.matchExpressions,
    `${path}.matchExpressions`,
    ({ operator }, at) => [oneOf(`${at}.operator`, operator, operators)],
  )
}

function* ruleFindings(rule: Fields, path: string): Findings {
  for (const field of ['operations', 'apiGroups', 'apiVersions', 'resources'])
    yield when(!rule[field]?.length, `${path}.${field}`, 'Required value')
  yield* each(rule.operations, `${path}.operations`, (one, at) => [oneOf(at, one, operations)])
  yield oneOf(`${path}.scope`, rule.scope, ['*', 'Cluster', 'Namespaced'])
}

function expressionFinding(
  source: string | undefined,
  path: string,
  scope: Scope,
): Remark | undefined {
  if (!source) return { path, message: 'Required value' }
  const fault = compileFault(source, scope)
  return when(fault, path, `Invalid value: ${quoted(source)}: ${fault}`)
}

function namedExpressions(scope: Scope) {
  return (item: Fields, path: string, all: readonly Fields[]): Findings => [
    nameFinding(item, path, all),
    expressionFinding(item.expression, `${path}.expression`, scope),
  ]
}

function conditionFindings({ matchConditions }: Fields, path: string, scope: Scope): Findings {
  return each(matchConditions, `${path}.matchConditions`, namedExpressions(scope), conditionsMax)
}

function* validationFindings(
  { expression, messageExpression, reason }: Fields,
  path: string,
): Findings {
  yield expressionFinding(expression, `${path}.expression`, 'policy')
  if (messageExpression)
    yield expressionFinding(messageExpression, `${path}.messageExpression`, 'policy')
  yield oneOf(`${path}.reason`, reason ?? 'Invalid', Object.keys(reasonCodes))
}

function* policyFindings(spec: Fields): Findings {
  const { matchConstraints, paramKind, validations, auditAnnotations } = spec
  yield oneOf('spec.failurePolicy', spec.failurePolicy, failurePolicies)
  yield when(
    !matchConstraints?.resourceRules,
    'spec.matchConstraints.resourceRules',
    'Required value',
  )
  yield when(!validations && !auditAnnotations, 'spec.validations', 'Required value')
  yield when(
    paramKind && !(paramKind.apiVersion && paramKind.kind),
    'spec.paramKind',
    'Required value: apiVersion and kind',
  )
  if (matchConstraints) yield* matchFindings(matchConstraints, 'spec.matchConstraints')
  yield* conditionFindings(spec, 'spec', 'policy')
  yield* each(spec.variables, 'spec.variables', namedExpressions('policy'))
  yield* each(validations, 'spec.validations', validationFindings)
}

function* bindingFindings({
  policyName,
  validationActions,
  matchResources,
  paramRef,
}: Fields): Findings {
  yield when(!policyName, 'spec.policyName', 'Required value')
  yield when(!validationActions, 'spec.validationActions', 'Required value')
  yield* each(validationActions, 'spec.validationActions', (one, at) => [
    oneOf(at, one, ['Audit', 'Deny', 'Warn']),
  ])
  if (matchResources) yield* matchFindings(matchResources, 'spec.matchResources')
  if (paramRef === undefined) return
  yield when(
    !paramRef.name === !paramRef.selector,
    'spec.paramRef',
    'Required value: exactly one of name or selector',
  )
  yield oneOf('spec.paramRef.parameterNotFoundAction', paramRef.parameterNotFoundAction, [
    'Allow',
    'Deny',
  ])
  yield* selectorFindings(paramRef.selector, 'spec.paramRef.selector')
}
