import { execFileSync } from 'node:child_process'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../scripts/cluster/checkout.ts'
import { withPlainNames } from '../../scripts/private-names.mjs'

const test = suite('scripts/private-names')

const counter = `
  /** Größe 😀 of #count */
  class Counter {
    #count: number = 0
    count = 'public'
    get #next(): number { return this.#count + 1 }
    add(other?: Counter): string { return \`#count \${(this.#count = this.#next + (other?.#count ?? 0))}\` }
  }`

test('private names become ordinary ones, and texts and comments stay', () => {
  const plain = withPlainNames(counter, 'protocol/counter.ts')
  assert.equal(plain.match(/#\w+/g), ['#count', '#count'])
  const Counter = new Function(`${stripTypeScriptTypes(plain)}; return Counter`)()
  const [a, b] = [new Counter(), new Counter()]
  assert.equal(
    [a.add(), a.add(), b.add(a), a.count],
    ['#count 1', '#count 2', '#count 3', 'public'],
  )
})

test('a file stays as it is if an ordinary name could mean something else', () => {
  for (const more of [
    'class Child extends Counter { #count = 1 }',
    'class Brand { #is = 1; static has(value: object) { return #is in value } }',
    'const taken = new Counter().$count',
  ])
    assert.is(withPlainNames(`${counter}\n${more}`, 'protocol/counter.ts'), null, more)
})

test('keys, features and libraries keep their private names', () => {
  for (const path of [
    'node/cluster/identity/keyring.ts',
    'node/tasks/secrets/sealer.ts',
    'node_modules/protocol/index.ts',
  ])
    assert.is(withPlainNames(counter, path), null, path)
})

test('the built core makes the same trace as its sources', () => {
  const traceOf = (main: string) => {
    const args = ['sim', '--scenario', 'bad-release', '--members', '10', '--seed', '1']
    const printed = execFileSync(process.execPath, ['--no-warnings', join(root, main), ...args])
    return /^trace.*/m.exec(String(printed))![0]
  }
  assert.is(traceOf('dist/sim/main.js'), traceOf('sim/main.ts'))
})

test.run()
