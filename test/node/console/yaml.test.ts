/** The console's YAML means the same as the JSON that it is made of. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { toYaml } from '../../../node/console/resources/yaml.ts'

const test = suite('console/yaml')

test('it has blocks, and quotes only what needs it', () => {
  const value = { spec: { ports: [{ name: 'http', port: 80 }], tag: '1.10', on: 'yes', none: {} } }
  const lines = [
    'ports:',
    '  - name: http',
    '    port: 80',
    'tag: "1.10"',
    '"on": "yes"',
    'none: {}',
  ]
  assert.is(toYaml(value), ['spec:', ...lines].join('\n  '))
})

test('a parser reads the same value', async () => {
  await fc.assert(
    fc.property(fc.json(), (json) => {
      assert.is(JSON.stringify(parse(toYaml(JSON.parse(json)))), JSON.stringify(JSON.parse(json)))
    }),
    { numRuns: 1000 },
  )
})

test.run()
