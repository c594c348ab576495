/** Files with `template` and `env`: what a task gets, and which jobs are refused. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type PlacedTask,
  textsOf,
  variablesInFiles,
} from '../../../node/tasks/runtime/environment.ts'
import type { FoundService } from '../../../node/tasks/templates/functions.ts'
import { check } from '../../../protocol/base/schema.ts'
import { secretsOf } from '../../../protocol/placement/job/documents.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { taskSpec } from '../../../scripts/testbed/task-spec.ts'

const templates = suite('node/tasks/templates')

const web: FoundService = {
  instances: [
    { id: 'web.0.a', node: 'n1', host: '10.0.0.1', port: 2001, tags: ['blue', 'zone=a=1'] },
    { id: 'web.1.b', node: 'n2', host: '10.0.0.2', port: 2002, tags: ['zone=b'] },
  ],
  place: { host: '10.96.0.7', port: 80 },
}
const documents = {
  'secret.db': '{"user":"shop","password":"hush {{ 1 }} {starling.host}"}',
  'var.list': 'b,a',
}

function placed(file: object): PlacedTask {
  const task = taskSpec({ process: { command: ['true'] }, files: [{ path: 'f', ...file }] })
  const findService = (name: string) => (name === 'web' ? web : undefined)
  const own = { allocation: 'a', job: 'j', slot: 2, ports: { http: 8080 }, node: 'n1', host: 'h' }
  return { ...own, task, documents, findService, labels: { zone: 'eu' } }
}

const rendered = (text: string): string => textsOf(placed({ text, template: true }))[0]!.text

templates('actions have the meaning that they have in Go', () => {
  const rows = [
    [
      '{{ range service "web" }}{{ .Address }}:{{ .Port }};{{ end }}',
      '10.0.0.1:2001;10.0.0.2:2002;',
    ],
    ['{{ range $i, $s := service "web" }}{{ if $i }},{{ end }}{{ $s.Node }}{{ end }}', 'n1,n2'],
    ['{{ range service "web" "blue" }}{{ .Meta.zone }}{{ end }}', 'a=1'],
    ['{{ range service "none" }}x{{ else }}empty{{ end }}', 'empty'],
    ['{{ (index (virtualService "web") 0).Address }}', '10.96.0.7'],
    ['a \n{{- /* }} */ -}}\n b {{- 3 -}} c {{ -3 }}', 'ab3c -3'],
    ['{{ $n := 0 }}{{ range service "web" }}{{ $n = add $n 2 }}{{ end }}{{ $n }}', '4'],
    ['{{ $n := 1 }}{{ if true }}{{ $n := 2 }}{{ end }}{{ $n }}', '1'],
    ['{{ if eq {starling.slot} 0 }}a{{ else if gt {starling.slot} 1 }}b{{ else }}c{{ end }}', 'b'],
    ['{{ {starling.port.http} | subtract 80 }} {starling.label.zone}', '8000 eu'],
    ['{{ "a b&c/é~*" | urlquery }}', 'a+b%26c%2F%C3%A9~%2A'],
    ['{{ "a\\n\\nb" | indent 2 }}', '  a\n\n  b'],
    ['{{ "aaba" | trimPrefix "a" | trimSuffix "a" | trimSuffix "" | trimPrefix "x" }}', 'ab'],
    ['{{ parseBool "True" }} {{ parseBool "" }} {{ in "abc" "b" }}', 'true false true'],
    ['{{ range keyPairs (parseJSON `{"b":2,"a":1}`) }}{{ .Key }}{{ .Value }}{{ end }}', 'a1b2'],
    ['{{ split "," {starling.var.list} | join "+" | toUpper | printf "%q\\n" }}', '"B+A"\n'],
    [
      '{{ range $k, $v := parseJSON `{"b":1,"a":true}` }}{{ print $k $v 1 }};{{ end }}',
      'atrue 1;b1 1;',
    ],
    ['{{ with parseJSON "{}" }}a{{ else }}{{ or (parseJSON "{}").constructor "b" }}{{ end }}', 'b'],
    ['{{ and false (len 1) }} {{ "{{" }} \\{starling.host}', 'false {{ {starling.host}'],
  ] as const
  for (const [text, expected] of rows) assert.is(rendered(text), expected, text)
})

templates('a value is never read as a template, and no error has one in it', () => {
  assert.is(
    rendered('{{ (parseJSON {starling.secret.db}).password }}'),
    'hush {{ 1 }} {starling.host}',
  )
  assert.is(rendered('{starling.secret.db}'), documents['secret.db'])
  const password = '(parseJSON {starling.secret.db}).password'
  for (const action of ['parseJSON', 'parseInt', 'service', 'virtualService', 'printf "%z"'])
    assert.throws(
      () => rendered(`\n{{ ${password} | ${action} }}`),
      ({ message }: Error) => /of f fails in line 2/.test(message) && !message.includes('hush'),
    )
})

templates('a missing value, another folder and endless work fail the start', () => {
  const doubling = `{{ $a := "aaaa" }}${'{{ $a = print $a $a }}'.repeat(40)}`
  const nested = `${'{{ range split "" "0123456789" }}'.repeat(12)}${'{{ end }}'.repeat(12)}`
  assert.throws(() => rendered('{{ (parseJSON {starling.secret.db}).port }}'), /value is missing/)
  assert.throws(() => rendered('{{ virtualService "none" }}'), /no address yet/)
  assert.throws(() => rendered('{{ service "other/web" }}'), /DNS label/)
  assert.throws(() => rendered(doubling), /too many steps|larger than/)
  assert.throws(() => rendered(nested), /too many steps/)
})

templates('the lines of a file become environment variables', () => {
  const text = '# a\nexport A = "b\\n" # c\n\nD=\'e#\'f g \r\nE=\nF={{ "x y" | toJSON }}'
  assert.equal(variablesInFiles(placed({ text, template: true, env: true })), {
    A: 'b\n',
    D: 'e#f g',
    E: '',
    F: 'x y',
  })
  for (const line of ['hush', 'A="hush'])
    assert.throws(
      () => variablesInFiles(placed({ text: `A=1\n${line}`, env: true })),
      /^line 2 of f must be NAME=value, with all quotes closed$/,
    )
})

templates('a submission names what is wrong, and finds the secrets of a template', () => {
  const read = (file: object) => {
    const files = [{ path: 'f', template: true, ...file }]
    const tasks = [{ name: 't', process: { command: ['true'] }, files }]
    return check(submittedJobSchema, { id: 'j', tasks })
  }
  const rows = [
    [{ text: '\n{{ range service "a" }}' }, /line 2: this block has no \{\{ end \}\}/],
    [{ text: '{{ end }}' }, /end belongs to no block/],
    [{ text: '{{ key "a" }}' }, /there is no function key/],
    [{ text: '{{ if $a := 1 }}{{ end }}{{ $a }}' }, /\$a is not declared/],
    [{ text: '{{ not 1 2 }}' }, /does not take 2 arguments/],
    [{ text: `{{ ${'('.repeat(5000)} }}` }, /nested too deeply/],
    [{ text: '{{ {starling.port.none} }}' }, /there is no \{starling.port.none\}/],
    [{ text: '{{ len (service "a") }}', onChange: 'restart' }, /must be signal or nothing/],
    [{ text: 'A=1', env: true, onChange: 'signal' }, /need a restart/],
  ] as const
  for (const [file, expected] of rows) {
    const result = read(file)
    assert.match(result.ok ? 'accepted' : result.issues[0]!.message, expected)
  }
  const valid = read({ text: '{{ parseJSON {starling.secret.db} | len }}' })
  assert.equal(valid.ok && secretsOf(valid.value), ['db'])
})

templates.run()
