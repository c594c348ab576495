/** What operators bring to the Kubernetes API: definitions, custom objects, CEL, patterns and webhook answers. */
import { readAnswer } from '../../node/compat/kubernetes/admission/webhook.ts'
import { Budget, OverBudget } from '../../node/compat/kubernetes/cel/budget.ts'
import { evaluate } from '../../node/compat/kubernetes/cel/expression.ts'
import { Converter } from '../../node/compat/kubernetes/cel/values.ts'
import { checkDefinition } from '../../node/compat/kubernetes/custom/check-definition.ts'
import { definitions } from '../../node/compat/kubernetes/custom/definitions.ts'
import { parseJsonPath } from '../../node/compat/kubernetes/custom/json-path.ts'
import { customKind } from '../../node/compat/kubernetes/custom/kind.ts'
import { PackedSchema, packSchema } from '../../node/compat/kubernetes/custom/schemas.ts'
import type { KubeObject } from '../../node/compat/kubernetes/objects/object.ts'
import { jsonIn } from '../../node/compat/kubernetes/outbound/request.ts'
import { applyObject } from '../../node/compat/kubernetes/patch/apply.ts'
import { decodeBody } from '../../node/compat/kubernetes/schema/body.ts'
import { checkFields } from '../../node/compat/kubernetes/schema/check.ts'
import { StatusError } from '../../node/compat/kubernetes/schema/status-error.ts'
import { asJson, json, ofAnswer, ofText, oneOf, type Target } from './target.ts'

const part = {
  type: 'object',
  required: ['name'],
  properties: {
    name: { type: 'string', pattern: '^(?i)[a-z]{1,9}$' },
    size: { type: 'number', default: 1 },
  },
  'x-kubernetes-validations': [
    { rule: 'self.size >= oldSelf.size', messageExpression: 'self.name' },
  ],
}
const spec = {
  type: 'object',
  oneOf: [{ required: ['parts'] }, { required: ['at'] }],
  properties: {
    count: { type: 'integer', minimum: 0, enum: [1, 2] },
    at: { type: 'string', format: 'date-time', nullable: true },
    more: { type: 'object', additionalProperties: { 'x-kubernetes-int-or-string': true } },
    parts: {
      type: 'array',
      items: part,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
    },
  },
}
const version = {
  name: 'v1',
  served: true,
  storage: true,
  subresources: { scale: { specReplicasPath: '.spec.count', statusReplicasPath: '.status.count' } },
  additionalPrinterColumns: [{ name: 'Size', type: 'number', jsonPath: '.spec.parts[0].size' }],
  selectableFields: [{ jsonPath: '.spec.count' }],
  schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
}
const definition = {
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [version],
  },
}
const widget = {
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name: 'a' },
  spec: { count: 1, more: { a: '1Gi' }, parts: [{ name: 'a', size: 2 }] },
}

/** Applies the object under the definition. Resolves with its cells, or with undefined if one of them is not valid. */
async function use(given: string, object: string): Promise<unknown> {
  const [body, applied] = [given, object].map((each) =>
    decodeBody(Buffer.from(each), 'application/json'),
  )
  const complete = definitions.withDefaults!(
    checkFields(definitions, body!, 'Ignore').object as KubeObject,
  )
  if ((await checkDefinition(complete, undefined)).length > 0) return undefined
  const [first] = complete.spec.versions
  const kind = customKind(
    complete,
    first,
    new PackedSchema(packSchema(first.schema.openAPIV3Schema)),
  )
  const writer = { manager: 'a', time: '2026-12-18T03:00:00Z', force: true }
  const result = kind.withDefaults!(applyObject(kind, widget, applied!, writer) as KubeObject)
  if ((await kind.check!(result, widget)).length > 0) return undefined
  return kind.columns.map(([, cell]) => cell(result, 0))
}

function run(source: string): unknown {
  const variables = { self: new Converter().convert(widget.spec), oldSelf: null }
  const outcome = evaluate(source, 'rule', 'boolean', variables, new Budget())
  return 'value' in outcome ? outcome : undefined
}

const [soundDefinition, soundWidget] = asJson(definition, widget) as [string, string]
const ofObjects = { isAsync: true, format: json, isRefusal: oneOf(StatusError) }
const ofCel = { isRefusal: oneOf(OverBudget) }
const rules = [
  'self.parts.all(p, has(p.size) && p.name.matches("^a+$")) || self.?count.orValue(0) in [1, 2]',
  `quantity(self.more['a']).isInteger() && '%s'.format([{'a': 1.5}]).split('a').size() > 0`,
  'cidr("10.0.0.0/8").containsIP("10.0.0.1") ? self.parts.exists(i, p, i == 0) : isURL("/a")',
]
const answer = {
  uid: 'a',
  allowed: true,
  warnings: ['old'],
  patch: btoa('[]'),
  status: { code: 403, message: 'no' },
}

export const operatorTargets: readonly Target[] = [
  ofText('kubernetes-definition', [soundDefinition], (text) => use(text, soundWidget), ofObjects),
  ofText(
    'kubernetes-custom-object',
    [soundWidget],
    (text) => use(soundDefinition, text),
    ofObjects,
  ),
  ofText('kubernetes-cel', rules, run, ofCel),
  ofText(
    'kubernetes-pattern',
    ['^(?i)([a-z]{1,63}\\.)*\\pL+$', '(a|[^\\x{100}-\\x{200}]){2,9}\\Q(\\E?'],
    (pattern) => run(`"aa.example.com".matches(${JSON.stringify(pattern)})`),
    ofCel,
  ),
  ofText(
    'kubernetes-json-path',
    ['.spec.parts[?(@.name=="a")].size', `..more['a']`, '.spec.parts[0:1].*'],
    (text) => parseJsonPath(text)?.(widget),
  ),
  ofAnswer(
    'kubernetes-webhook-answer',
    [{ response: answer }],
    (text) => readAnswer('a', jsonIn(Buffer.from(text), 'it'), 'a'),
    Error,
  ),
]
