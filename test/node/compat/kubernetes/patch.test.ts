/** The three patches that know nothing of owners. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { patchObject } from '../../../../node/compat/kubernetes/patch/patch.ts'
import { patchTypes } from '../../../../node/compat/kubernetes/schema/openapi.ts'
import { StatusError } from '../../../../node/compat/kubernetes/schema/status-error.ts'
import type { Json, JsonObject } from '../../../../node/compat/shared/json.ts'

const patches = suite('patches of Kubernetes')

const pod = { apiVersion: 'v1', kind: 'Pod' }
type Type = 'json' | 'merge' | 'strategic'

/** Returns the result, or the code of the refusal. */
function outcome(type: Type, live: JsonObject, patch: Json): Json {
  const before = JSON.stringify([live, patch])
  try {
    return patchObject(pod, live, patch, patchTypes[type])
  } catch (error) {
    if (error instanceof StatusError) return error.code
    throw error
  } finally {
    assert.is(JSON.stringify([live, patch]), before, 'an argument was changed')
  }
}

const named = (...names: string[]) => names.map((name) => ({ name }))
const spec = (of: JsonObject) => ({ spec: of })
const abc = spec({ containers: named('a', 'b', 'c') })
const finalizers = (...list: string[]) => ({ metadata: { finalizers: list } })
const doubling = Array.from({ length: 40 }, (_, i) => ({ op: 'copy', from: '', path: `/${i}` }))

// biome-ignore format: a table
const table: [what: string, type: Type, live: JsonObject, patch: Json, result: Json][] = [
  ['null removes', 'merge', { a: { b: 1, c: 2 } }, { a: { b: null }, d: { e: null } }, { a: { c: 2 }, d: {} }],
  ['a list is replaced', 'merge', abc, spec({ containers: named('b') }), spec({ containers: named('b') })],
  ['the result is an object', 'merge', {}, [1], 400],
  ['add', 'json', { a: [1] }, [{ op: 'add', path: '/a/-', value: 3 }, { op: 'add', path: '/a/1', value: 2 }],
    { a: [1, 2, 3] }],
  ['escapes', 'json', { 'a/~1': 1 }, [{ op: 'move', from: '/a~1~01', path: '/b' }], { b: 1 }],
  ['a negative index', 'json', { a: [1, 2] }, [{ op: 'remove', path: '/a/-1' }], { a: [1] }],
  ['replace what is not there', 'json', {}, [{ op: 'replace', path: '/a', value: 0 }], { a: 0 }],
  ['a test that fails', 'json', { a: 1 }, [{ op: 'test', path: '/a', value: 2 }], 422],
  ['a missing parent', 'json', {}, [{ op: 'add', path: '/a/b', value: 1 }], 422],
  ['no way to a prototype', 'json', {}, [{ op: 'add', path: '/__proto__/x', value: 1 }], 400],
  ['nor by a constructor', 'json', {}, [{ op: 'add', path: '/constructor/prototype/x', value: 1 }], 422],
  ['copies are bounded', 'json', { a: 1 }, doubling, 413],
  ['elements merge by their key', 'strategic', abc, spec({ containers: [{ name: 'b', image: 'x' }] }),
    spec({ containers: [{ name: 'a' }, { name: 'b', image: 'x' }, { name: 'c' }] })],
  ['a new one goes first', 'strategic', abc, spec({ containers: named('d') }),
    spec({ containers: named('d', 'a', 'b', 'c') })],
  ['an order', 'strategic', abc, spec({ containers: named('d'), '$setElementOrder/containers': named('c', 'b', 'd') }),
    spec({ containers: named('a', 'c', 'b', 'd') })],
  ['delete', 'strategic', abc, spec({ containers: [{ name: 'b', $patch: 'delete' }] }),
    spec({ containers: named('a', 'c') })],
  ['replace', 'strategic', abc, spec({ containers: [{ name: 'd' }, { $patch: 'replace' }] }),
    spec({ containers: named('d') })],
  ['a list without keys', 'strategic', spec({ tolerations: [{ key: 'a' }] }), spec({ tolerations: [{ key: 'b' }] }),
    spec({ tolerations: [{ key: 'b' }] })],
  ['retained keys', 'strategic', spec({ volumes: [{ name: 'v', emptyDir: {} }] }),
    spec({ volumes: [{ name: 'v', nfs: {}, $retainKeys: ['name', 'nfs'] }] }),
    spec({ volumes: [{ name: 'v', nfs: {} }] })],
  ['a set', 'strategic', finalizers('a', 'b'),
    { metadata: { finalizers: ['c'], '$deleteFromPrimitiveList/finalizers': ['a'] } }, finalizers('c', 'b')],
  ['no key', 'strategic', abc, spec({ containers: [{ image: 'x' }] }), 400],
  ['an unknown directive', 'strategic', abc, spec({ $patch: 'mend' }), 400],
]

for (const [what, type, live, patch, result] of table)
  patches(`${type}: ${what}`, () => assert.equal(outcome(type, live, patch), result))

patches('nonsense is applied or refused, and never a failure of ours', async () => {
  const words =
    `spec containers name $patch delete replace $retainKeys $setElementOrder/containers constructor
    $deleteFromPrimitiveList/containers op add move copy remove path from /spec /spec/containers/0`.split(
      /\s+/,
    )
  const word = fc.constantFrom(...words)
  const { value } = fc.letrec<{ value: Json }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      fc.oneof(word, fc.constant(null)),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(word, tie('value'), { maxKeys: 4, noNullPrototype: true }),
    ),
  }))
  const type = fc.constantFrom<Type>('json', 'merge', 'strategic')
  await fc.assert(
    fc.property(type, value, (type, patch) => {
      for (const each of [patch, spec({ containers: patch })]) outcome(type, abc, each)
    }),
    { numRuns: 500 },
  )
})

patches.run()
