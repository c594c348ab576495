/** Units and encodings, and the readers of settings, scenarios and traces that share them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readSettings } from '../../../node/agent/settings.ts'
import { parseSettings } from '../../../node/base/yaml-file.ts'
import { normalizeDuration, parseAmount } from '../../../protocol/base/quantity.ts'
import { decodeText } from '../../../protocol/input/text.ts'
import { parseScenario } from '../../../sim/scenario/file.ts'
import { readTable } from '../../../sim/trace/table.ts'

const input = suite('input')

input('amounts are exact, and ambiguous ones are refused', () => {
  for (const [text, cpu] of Object.entries({
    2: 2,
    '500m': 500,
    '.5': 500,
    '1.001': 1001,
    '2 cores': 2000,
  }))
    assert.is(parseAmount('millicores', text), cpu)
  for (const [text, mib] of Object.entries({ '512Mi': 512, '1.5 GiB': 1536, '1GB': 954, '1Ki': 1 }))
    assert.is(parseAmount('MiB', text), mib)
  for (const text of ['2.0', '250.5', '0.0001', '0,5', '-1', ''])
    assert.type(parseAmount('millicores', text), 'object', text)
  for (const text of ['512m', '1.5', '1,024Mi'])
    assert.type(parseAmount('MiB', text), 'object', text)
})

input('durations get one unit, and valid ones keep theirs', () => {
  assert.equal(['1m30s', '1d', '1.5s', '60s', '0d', '1M', '5'].map(normalizeDuration), [
    '90s',
    '24h',
    '1500ms',
    '60s',
    '0s',
    '1M',
    '5',
  ])
})

input('UTF-8 and UTF-16 are decoded, and nothing else', () => {
  const text = 'a: 1\nb: Grüße\n'
  for (const each of [text, `\ufeff${text}`, text.replaceAll('\n', '\r')])
    for (const bytes of [
      Buffer.from(each),
      Buffer.from(each, 'utf16le'),
      Buffer.from(each, 'utf16le').swap16(),
    ])
      assert.is(decodeText(bytes), text)
  assert.throws(() => decodeText(Buffer.from(text, 'latin1')), /line 2 is not valid UTF-8/)
})

input('a no-break space is refused as syntax, and kept in values', () => {
  for (const text of ['a:\n\u00a0 b: 1', 'a: 1\nb:\u00a01'])
    assert.throws(() => parseSettings(text), /no-break space.* line 2/)
  assert.equal(parseSettings('a: b:\u00a0c\nd: |\n  \u00a0e\n').value, {
    a: 'b:\u00a0c',
    d: '\u00a0e\n',
  })
})

input('settings', () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-'))
  const read = (text: string, encoding: BufferEncoding) => {
    const config = join(directory, 'agent.yaml')
    writeFileSync(config, text, encoding)
    return readSettings({ config, memory: '2Gi' }, { STARLING_KEEP_IMAGES: '1d' })
  }
  try {
    const { cpu, memory, keepImages, labels } = read(
      '\ufeffx-a: &a { cpu: 1.5 }\n<<: *a\nlabels: { a: "b, c", d: }',
      'utf16le',
    )
    assert.equal([cpu, memory, keepImages, labels], [1500, 2048, '24h', { a: 'b, c', d: '' }])
    assert.is(read('name: a # Köln', 'latin1').name, 'a')
    assert.throws(() => read('labels: { a: Köln }', 'latin1'), /line 1 is not valid UTF-8/)
  } finally {
    rmSync(directory, { recursive: true })
  }
})

input('scenarios', () => {
  const read = (text: string) => parseScenario(`name: a\nabout: a\n${text}`, 'a.yaml')
  assert.equal(
    read(`x-a: &a { cpu: 2 cores, memory: 1Gi }
members: { count: "3", classes: [{ name: a, <<: *a }] }
faults: [{ fault: power-off, at: 1s500ms, target: { count: 1 } }]`),
    read(`members: { count: 3, classes: [{ name: a, cpu: 2000, memory: 1024 }] }
faults: [{ fault: power-off, at: 1500ms, target: { count: 1 } }]`),
  )
  for (const deep of ['[', '- '])
    assert.throws(() => read(`a:\n ${deep.repeat(9999)}`), /nested too deeply/)
})

input('traces', () => {
  const read = (text: string) =>
    readTable({ path: 't', text }, ['a', 'b']).map((row) => [row.text('a'), row.natural('b')])
  assert.equal(read('Title\r\n"A";b\r\n\r\n"x;""y"""; 1\r\n;\r\nz;"2.0"\r\n\r\n'), [
    ['x;"y"', 1],
    ['z', 2],
  ])
  assert.throws(() => read('a,b\n\n"x\ny",1\nz,"1.000"'), /t:5.*not a whole number/)
  assert.throws(() => read('a,b\n"x,1'), /t:2.*not closed/)
})

input.run()
