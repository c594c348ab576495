/** The CEL variables of a request, and the `matchConditions` of webhooks and policies. */
import type { Slices } from '../../../base/slices.ts'
import type { JsonObject } from '../../shared/json.ts'
import { Budget, OverBudget } from '../cel/budget.ts'
import { evaluate, type Outcome, type Scope, type Variables } from '../cel/expression.ts'
import { Converter } from '../cel/values.ts'
import type { Fields } from '../objects/object.ts'

export function variablesOf(
  { object = null, oldObject = null, ...request }: JsonObject,
  converter: Converter,
): Variables {
  return {
    object: converter.convert(object),
    oldObject: converter.convert(oldObject),
    request: converter.convert({ name: '', namespace: '', subResource: '', ...request }),
  }
}

/** A budget that is used up is a failure like any other, and the failure policy decides about it. */
export function test(source: string, scope: Scope, variables: Variables, budget: Budget): Outcome {
  try {
    const outcome = evaluate(source, scope, 'boolean', variables, budget)
    if ('value' in outcome) return outcome
    return { fault: `expression '${source}' resulted in error: ${outcome.fault}` }
  } catch (error) {
    if (error instanceof OverBudget) return { fault: error.message }
    throw error
  }
}

/** A condition that is false decides, also if another one fails. */
export async function meetsConditions(
  conditions: readonly Fields[],
  run: (source: string) => Promise<Outcome>,
): Promise<Outcome> {
  let result: Outcome = { value: true }
  for (const { expression } of conditions) {
    const outcome = await run(expression)
    if ('fault' in outcome) result = outcome
    else if (!outcome.value) return outcome
  }
  return result
}

/** Rejects if a condition fails. */
export async function webhookWants(
  webhook: Fields,
  request: JsonObject,
  slices: Slices,
): Promise<boolean> {
  const [variables, budget] = [variablesOf(request, new Converter()), new Budget()]
  const outcome = await meetsConditions(webhook.matchConditions, async (source) => {
    await slices.pauseIfDue()
    return test(source, 'condition', variables, budget)
  })
  if ('fault' in outcome) throw new Error(outcome.fault)
  return outcome.value === true
}
