/** CEL and patterns: what they compute, and that they cannot run for long. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Budget } from '../../../../../node/compat/kubernetes/cel/budget.ts'
import { compileFault } from '../../../../../node/compat/kubernetes/cel/expression.ts'
import { valueFindings } from '../../../../../node/compat/kubernetes/custom/check-object.ts'
import { collect } from '../../../../../node/compat/kubernetes/custom/findings.ts'
import type {
  Schema,
  ValidationRule,
} from '../../../../../node/compat/kubernetes/schema/structural.ts'
import type { Json } from '../../../../../node/compat/shared/json.ts'

const test = suite('CEL')

async function faults(schema: Schema, value: Json, old?: Json): Promise<string[]> {
  const remarks = await collect(valueFindings(value, old, schema, 'spec', new Budget()))
  return remarks.map(({ path, message }) => `${path}: ${message}`)
}

function withRule(rule: ValidationRule, schema: Schema = {}): Schema {
  return { ...schema, 'x-kubernetes-validations': [rule] }
}

const set: Schema = { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'string' } }
const schema: Schema = {
  type: 'object',
  properties: {
    ratio: { type: 'number' },
    at: { type: 'string', format: 'date-time' },
    wait: { type: 'string', format: 'duration' },
    none: { type: 'string', nullable: true },
    ab: set,
    ba: set,
  },
}
const value = {
  n: 2,
  ratio: 1,
  at: '2026-01-31T12:00:00Z',
  wait: '90s',
  none: null,
  ab: ['a', 'b'],
  ba: ['b', 'a'],
  namespace: 'x',
  'x-y': 1,
  constructor: 'c',
  list: [{ a: 1 }, { b: 2 }],
}

const truths = String.raw`
  self.n + 1 == 3 && -self.n < -1 && self.ratio / 2.0 == 0.5 && 1u == 1 && !(self.n in [1, 3])
  type(self.n) == int && type(self.ab[0]) == string && self.ab == self.ba && ['a', 'b'] != ['b', 'a']
  self.at < timestamp('2027-01-01T00:00:00Z') && self.wait == duration('1m30s') && self.at.getFullYear() == 2026
  self.__namespace__ == 'x' && self.x__dash__y == 1 && self.constructor == 'c' && {'constructor': 1}.size() == 1
  !has(self.none) && has(self.list[0].a) && !has(self.list[1].a) && 'n' in self && {1: 'a'}[1] == 'a'
  self.?other.orValue(5) == 5 && self.?n == optional.of(2) && self.?n.optMap(n, n * 2).value() == 4
  !self.?other.deep.hasValue() && self.list[?0].a.value() == 1 && self.?other.or(self.?n).value() == 2
  self.list.exists_one(e, has(e.a)) && self.list.filter(e, has(e.b)).map(e, e.b) == [2]
  self.ab.all(i, e, self.ba[1 - i] == e) && {'a': 1}.exists(k, v, k == 'a' && v == 1)
  (self.missing == 1 || true) && (self.n > 1 ? 'a' : 1) == 'a' && cel.bind(x, 2, x * x) == 4
  'AB'.matches('(?i)^ab\\z') && 'a1b22'.findAll('[0-9]+') == ['1', '22'] && 'a1'.find(r'\d') == '1'
  'a,b,c'.split(',', 2) == ['a', 'b,c'] && 'aaa'.replace('a', 'b', 2) == 'bba' && self.ab.join('-') == 'a-b'
  'abc'.contains('b') && 'abc'.startsWith('a') && 'abc'.substring(1).upperAscii() == 'BC' && size('é😀') == 2
  '%s has %d'.format([self.ab, self.n]) == '[a, b] has 2' && string(self.n) == '2' && int('7') == 7
  [1, 2].isSorted() && [1, 2].sum() == 3 && [2, 1].min() == 1 && self.ab.indexOf('b') == 1 && [1] + [2] == [1, 2]
  self.ab.transformList(i, e, i > 0, e + 'x') == ['bx'] && {'a': 1}.transformMap(k, v, v + 1) == {'a': 2}
  !format.dns1123Label().validate('a-b').hasValue() && format.named('uuid').value().validate('a').hasValue()
  sets.contains([1, 2], [2]) && !sets.intersects([1], [2]) && sets.equivalent([1, 1], [1])
  quantity('1Gi').isGreaterThan(quantity('1G')) && quantity('500m').add(quantity('0.5')).asInteger() == 1
  isQuantity('1Mi') && !isQuantity('x') && quantity('1k') == quantity('1000')
  url('https://a.b:443/c?d=e').getPort() == '443' && url('/p').getScheme() == '' && !isURL('a b')
  ip('127.0.0.1').isLoopback() && cidr('10.0.0.0/8').containsIP('10.1.2.3') && !isIP('1.2.3') && ip('::1').family() == 6
`

test('rules have the types, the syntax and the functions of Kubernetes', async () => {
  for (const rule of truths.trim().split('\n')) {
    assert.is(compileFault(rule, 'rule'), undefined, rule)
    assert.equal(await faults(withRule({ rule }, schema), value), [], rule)
    assert.is((await faults(withRule({ rule: `!(${rule})` }, schema), value)).length, 1, rule)
  }
  for (const rule of [
    'self +',
    'other == 1',
    'self.nothing()',
    '__sized(self)',
    'authorizer.path("/")',
  ])
    assert.match(compileFault(rule, 'rule')!, 'compilation failed', rule)
})

test('oldSelf is the value with the same key, and a rule with it needs one', async () => {
  const rule = {
    rule: 'self.size >= oldSelf.size',
    messageExpression: `'was ' + string(oldSelf.size)`,
    fieldPath: '.size',
  }
  const list: Schema = {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['name'],
    items: withRule({ ...rule, reason: 'FieldValueForbidden' }),
  }
  const old = [{ name: 'a', size: 5 }]
  assert.equal(
    await faults(
      list,
      [
        { name: 'b', size: 1 },
        { name: 'a', size: 4 },
      ],
      old,
    ),
    ['spec[1].size: Forbidden: was 5'],
  )
  const optional = withRule({ rule: 'oldSelf.hasValue() || self == 0', optionalOldSelf: true })
  assert.equal([(await faults(optional, 1)).length, (await faults(optional, 1, 0)).length], [1, 0])
})

test('costly rules and patterns are stopped, and no operator hides that', async () => {
  const large = { list: Array.from({ length: 2000 }, (_, i) => i), text: 'a'.repeat(500_000) }
  const doubled = (times: number): string =>
    times === 0 ? 'size(x) > 0' : `cel.bind(x, x + x, ${doubled(times - 1)})`
  const rules = [
    'self.list.all(a, self.list.all(b, self.list.all(c, true))) || true',
    'self.list.all(a, a in self.list)',
    'self.list.all(a, self.missing == 1 || true)',
    'self.list.all(a, timestamp(a).getHours("UTC") >= 0)',
    'self.list.map(a, self.text).join(self.text) != ""',
    'self.text.replace("a", self.text) != ""',
    'self.text.lastIndexOf(self.text.substring(250000) + "b") < 0',
    'self.text.matches("(a|b)*a(a|b){200}c")',
    `cel.bind(x, self.list, ${doubled(30)})`,
  ]
  for (const rule of rules)
    assert.match((await faults(withRule({ rule }), large)).join(), 'cost budget', rule)
  assert.match(
    (await faults({ pattern: '^(a+)+$' }, `${'a'.repeat(5000)}!`)).join(),
    'should match',
  )
  assert.match((await faults({ pattern: '(a|b){200}c' }, large.text)).join(), 'cost budget')
})

test('an expression cannot double itself or its types', async () => {
  const nested = (wrap: (inner: string) => string, times = 40): string =>
    times === 0 ? 'x' : wrap(nested(wrap, times - 1))
  const loops = nested((inner) => `x.transformMap(${inner}, v, true, v)`)
  assert.match(compileFault(loops, 'rule')!, 'wrong arguments')
  const maps = nested((inner) => `cel.bind(x, {x: x}, ${inner})`)
  assert.equal(await faults(withRule({ rule: `cel.bind(x, 1, size(${maps}) == 1)` }), 1), [])
})

test.run()
