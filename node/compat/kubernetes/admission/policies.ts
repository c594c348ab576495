/** Enforces ValidatingAdmissionPolicies through their bindings. */
import { Slices } from '../../../base/slices.ts'
import { Budget, OverBudget } from '../cel/budget.ts'
import { compile, messageOf, type Outcome, type Variables } from '../cel/expression.ts'
import { Converter } from '../cel/values.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { selects } from '../objects/selectors.ts'
import { StatusError } from '../schema/status-error.ts'
import { documentOf } from '../store/documents.ts'
import { mergedStems, parseKey } from '../store/stems.ts'
import { meetsConditions, test, variablesOf } from './conditions.ts'
import { type Context, isSelected, namespaceObject, requestOf, wantedVersion } from './match.ts'
import { type Attempt, plurals } from './rules.ts'

export const reasonCodes: { readonly [reason: string]: number } = {
  Forbidden: 403,
  Invalid: 422,
  RequestEntityTooLarge: 413,
  Unauthorized: 401,
}

/** A selector for parameters looks at each object of their kind. */
const paramsMax = 1000

interface Violation {
  readonly message: string
  readonly reason?: string
}

/** Resolves with warnings. Throws a StatusError if a policy denies the request. */
export async function enforcePolicies(
  contextNow: () => Context,
  attempt: Attempt,
): Promise<string[]> {
  const [slices, converter] = [new Slices(), new Converter()]
  const warnings: string[] = []
  for (const binding of contextNow().state.objects(plurals.bindings)) {
    const { policyName: name, validationActions } = binding.spec
    const context = contextNow()
    const document = documentOf(plurals.policies, { namespace: '', name })
    const policy = context.state.documents.get(document)?.content().object.spec
    const apiVersion = policy && matchedVersion(context, policy.matchConstraints, attempt)
    if (!apiVersion || !matchedVersion(context, binding.spec.matchResources ?? {}, attempt))
      continue
    const request = await requestOf(context.state.view, attempt, apiVersion)
    const { namespace } = attempt
    const variables = {
      ...variablesOf(request, converter),
      namespaceObject: converter.convert(
        namespace ? namespaceObject(contextNow().state, namespace) : null,
      ),
    }
    const params = paramsOf(contextNow(), policy.paramKind, binding.spec.paramRef, attempt)
    const violations = typeof params === 'string' ? failed(policy, params) : []
    const evaluation = new Evaluation(policy, slices)
    for (const each of typeof params === 'string' ? [] : params)
      violations.push(
        ...(await evaluation.violations({ ...variables, params: converter.convert(each) })),
      )
    const who = `ValidatingAdmissionPolicy '${name}' with binding '${binding.metadata.name}'`
    if (validationActions.includes('Deny') && violations.length > 0)
      throw denial(attempt, who, violations[0]!)
    if (validationActions.includes('Warn'))
      warnings.push(...violations.map(({ message }) => `Validation failed for ${who}: ${message}`))
  }
  return warnings
}

function denial({ resource, name }: Attempt, who: string, violation: Violation): StatusError {
  const { reason = 'Invalid' } = violation
  const text = `${who} denied request: ${violation.message}`
  const { message, details } = forbidden(resource, name, text)
  return new StatusError(reasonCodes[reason]!, reason, message, {
    ...details,
    causes: [{ message: text }],
  })
}

function matchedVersion(context: Context, match: Fields, attempt: Attempt): string | undefined {
  const { resourceRules, excludeResourceRules, matchPolicy } = match
  if (wantedVersion(context, excludeResourceRules, matchPolicy, attempt)) return undefined
  if (!isSelected(context.state, match, attempt)) return undefined
  if (resourceRules === undefined) return attempt.resource.apiVersion
  return wantedVersion(context, resourceRules, matchPolicy, attempt)
}

/** Returns the parameters with each of which the policy is evaluated, or why they cannot be found. */
function paramsOf(
  { state, findKind }: Context,
  paramKind: KubeObject | undefined,
  paramRef: Fields | undefined,
  attempt: Attempt,
): (KubeObject | null)[] | string {
  if (paramKind === undefined || paramRef === undefined) return [null]
  const resource = findKind(state, paramKind)
  if (resource === undefined)
    return `failed to configure policy: the kind ${paramKind.kind} is not served`
  const namespace = resource.isGlobal ? '' : (paramRef.namespace ?? attempt.namespace)
  if (namespace === undefined) return 'failed to configure binding: paramRef needs a namespace'
  const stems = paramRef.name
    ? [{ namespace, name: paramRef.name }]
    : [...mergedStems(resource.stems(state, namespace || undefined), '')].map(parseKey)
  if (stems.length > paramsMax)
    return `failed to configure binding: more than ${paramsMax} objects may be parameters`
  const found = stems
    .flatMap((stem) => resource.objectsAt(state, stem).map(({ object }) => object))
    .filter(({ metadata }) =>
      paramRef.name ? metadata.name === paramRef.name : selects(paramRef.selector, metadata.labels),
    )
  if (found.length > 0 || paramRef.parameterNotFoundAction === 'Allow') return found
  return 'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction'
}

function failed({ failurePolicy }: Fields, message: string): Violation[] {
  return failurePolicy === 'Ignore' ? [] : [{ message }]
}

/** The evaluations of one policy for one binding, which share a budget. */
class Evaluation {
  readonly #policy: Fields
  readonly #slices: Slices
  readonly #budget = new Budget()

  constructor(policy: Fields, slices: Slices) {
    this.#policy = policy
    this.#slices = slices
  }

  async violations(given: Variables): Promise<Violation[]> {
    const { matchConditions = [], validations = [], variables: declared = [] } = this.#policy
    const variables = this.#withVariables(given, declared)
    const run = async (source: string): Promise<Outcome> => {
      await this.#slices.pauseIfDue()
      return test(source, 'policy', variables, this.#budget)
    }
    const met = await meetsConditions(matchConditions, run)
    if ('fault' in met) return failed(this.#policy, met.fault)
    const violations: Violation[] = []
    for (const validation of met.value ? validations : []) {
      const outcome = await run(validation.expression)
      if ('fault' in outcome) violations.push(...failed(this.#policy, outcome.fault))
      else if (!outcome.value)
        violations.push({
          message: this.#messageOf(validation, variables),
          reason: validation.reason,
        })
    }
    return violations
  }

  #messageOf({ expression, message, messageExpression }: Fields, variables: Variables): string {
    const plain = message ?? `failed expression: ${expression}`
    try {
      return messageOf(messageExpression, 'policy', variables, this.#budget) ?? plain
    } catch (error) {
      if (error instanceof OverBudget) return plain
      throw error
    }
  }

  /** A variable is evaluated when it is first used, and sees only those before it. */
  #withVariables(given: Variables, declared: readonly Fields[]): Variables {
    const values = new Map<string, unknown>()
    const upTo = (end: number): Variables => {
      const get = (name: string): unknown => {
        const at = declared.findIndex((each) => each.name === name)
        if (at < 0 || at >= end) return undefined
        if (!values.has(name))
          values.set(name, compile(declared[at]!.expression, 'policy').run(upTo(at), this.#budget))
        return values.get(name)
      }
      return { ...given, variables: Object.assign(new Map(), { get }) }
    }
    return upTo(declared.length)
  }
}
