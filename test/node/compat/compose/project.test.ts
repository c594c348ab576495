/** Reading Compose files. The expected values are those of `docker compose config`, unless a row says otherwise. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readEnvFile } from '../../../../node/compat/compose/project/env-file.ts'
import { interpolate } from '../../../../node/compat/compose/project/interpolate.ts'
import type { ProjectOptions } from '../../../../node/compat/compose/project/project.ts'
import { shellWords } from '../../../../node/compat/compose/shell-words.ts'
import { at, type Files, translated } from './project.ts'

const projects = suite('doors/compose/project')
const variables = new Map(Object.entries({ SET: 'v', EMPTY: '' }))
/** In these tables % stands for the dollar sign, since the linter takes the real one for a mistake. */
const dollars = (text: string) => text.replaceAll('%', '$')

projects('variables are filled in, in all their forms', () => {
  const filled = {
    '%SET %{SET}x %%SET %%%SET': 'v vx %SET %v',
    '%{EMPTY:-d},%{EMPTY-d},%{NONE-d},%{SET:-d}': 'd,,d,v',
    '%{EMPTY:+p},%{EMPTY+p},%{NONE+p},%{SET:+p}': ',p,,p',
    '%{EMPTY?why}%{SET:?why}': 'v',
    '%{NONE:-%{NEITHER:-%SET}} %{NONE:-{"a":1}}': 'v {"a":1}',
    '% 5% %1': '% 5% %1',
  }
  for (const [written, text] of Object.entries(filled))
    assert.equal(interpolate(dollars(written), variables), { text: dollars(text), unset: [] })
  assert.equal(interpolate('a$NONE', variables), { text: 'a', unset: ['NONE'] })
  const problems = {
    '%{EMPTY:?say it}': /EMPTY needs a value \(say it\)/,
    '%{SET': /not valid variable syntax/,
    '%{SET/a/b}': /not valid variable syntax/,
  }
  for (const [written, problem] of Object.entries(problems))
    assert.match(interpolate(dollars(written), variables).problem ?? '', problem)
})

projects('any text gets through if its dollar signs are doubled', async () => {
  const texts = fc.string({ unit: fc.constantFrom(...'$ {}:-?a') })
  const isKept = (text: string) => interpolate(text.split('$').join('$$'), variables).text === text
  await fc.assert(fc.property(texts, isKept))
})

projects('a file of variables has comments, quotes and references', () => {
  const lines = [
    '# a comment',
    'A=a b # more',
    'export B="%A \\"q\\" \\%A\\n"',
    "C='%A\\n'",
    'D=a#b',
    'E=',
    'F: f',
  ]
  const text = dollars([...lines, 'G="one\r\ntwo"', 'H = %{NONE:-%SET}', 'SET', 'NONE'].join('\n'))
  assert.equal(Object.fromEntries(readEnvFile('.env', text, variables)), {
    ...{ A: 'a b', B: 'a b "q" $A\n', C: '$A\\n', D: 'a#b', E: '', F: 'f' },
    ...{ G: 'one\ntwo', H: 'v', SET: 'v' },
  })
  assert.throws(() => readEnvFile('.env', 'A=1\nB="open\n', variables), /^\.env:2: /)
})

projects('a .env file is read without copying the variables for each line', () => {
  const text = Array.from({ length: 20_000 }, (_, i) => `A${i}=$A0.`).join('\n')
  const before = process.cpuUsage()
  assert.is(readEnvFile('.env', text, new Map()).get('A19999'), '..')
  assert.ok(process.cpuUsage(before).user < 1_000_000)
})

projects('a command is split as a shell would split it', () => {
  assert.equal(shellWords(`sh -c 'a "b"' c\\ d "e\\"f" "" --x='y z'`), [
    'sh',
    '-c',
    'a "b"',
    'c d',
    'e"f',
    '',
    '--x=y z',
  ])
  assert.is(shellWords('echo "open'), undefined)
})

const layered: Files = {
  'compose.yaml': `include: [other/compose.yaml]
x-first: &first { A: anchor, B: anchor }
services:
  web:
    extends: { file: base/services.yaml, service: server }
    environment: { <<: [*first, { B: later, C: later }], A: own, D: 1.10 }
    volumes: [./x:/x, ./y:/y]
    ports: ["80:80"]
    command: [one]
  db: { image: db, ports: ["1:1"], user: somebody }`,
  'compose.override.yaml': `services:
  web: { environment: [C=over], volumes: ["./z:/y"], ports: ["81:81", "80:80"], command: two three }
  db: { ports: !override ["2:2"], user: !reset null }`,
  'base/services.yaml': `services:
  any: { image: base, environment: [A=base, E=base] }
  server: { extends: any, volumes: ["./d:/d"] }`,
  'other/compose.yaml': 'services: { extra: { image: "extra:$TAG", volumes: ["./d:/d"] } }',
  'other/.env': 'TAG=7',
}

projects('anchors, extends, include and an override file are laid over each other', () => {
  const { jobs } = translated(layered)
  const of = (service: string, path: string) =>
    at(
      jobs.find((each) => each.service === service),
      `job.tasks.0.${path}`,
    )
  const sources = (service: string) =>
    (of(service, 'docker.mounts') as { source: string }[]).map((it) => it.source)
  // Compose would make 1.1 of D.
  assert.equal(of('web', 'env'), { A: 'own', B: 'anchor', C: 'over', D: '1.10', E: 'base' })
  assert.equal([of('web', 'docker.image'), of('web', 'docker.args')], ['base', ['two', 'three']])
  assert.equal(sources('web'), ['/shop/base/d', '/shop/x', '/shop/z'])
  assert.equal(
    ['0', '1', '2'].map((i) => of('web', `ports.${i}.host`)),
    [80, 81, undefined],
  )
  assert.equal(
    [of('db', 'ports.0.host'), of('db', 'ports.length'), of('db', 'docker.user')],
    [2, 1, undefined],
  )
  assert.equal([of('extra', 'docker.image'), sources('extra')], ['extra:7', ['/shop/other/d']])
})

const choices: Files = {
  'docker-compose.yml': `services:
  web: { image: "web:$TAG", depends_on: [db] }
  db: { image: db }
  worker: { image: worker }
  debug: { image: debug, profiles: [tools], depends_on: [db] }`,
  'named.yaml': 'name: Named_One\nservices: { only: { image: "only:$TAG" } }',
  '.env': 'TAG=usual',
  'other.env': 'TAG=other\nCOMPOSE_PROFILES=tools\nCOMPOSE_PROJECT_NAME=from-env',
}

const chosen: [Partial<ProjectOptions>, string][] = [
  [{}, 'shop/db=db shop/web=web:usual shop/worker=worker'],
  [
    { services: ['web'], environment: new Map([['TAG', 'shell']]) },
    'shop/db=db shop/web=web:shell',
  ],
  [{ services: ['debug'], name: 'default' }, 'default-stack/db=db default-stack/debug=debug'],
  [{ profiles: ['*'] }, 'shop/db=db shop/web=web:usual shop/worker=worker shop/debug=debug'],
  [{ files: ['named.yaml'] }, 'named-one/only=only:usual'],
  [{ files: ['named.yaml'], envFiles: ['other.env'] }, 'from-env/only=only:other'],
  [{ files: ['-'], input: 'services: { 7: { image: "$COMPOSE_PROJECT_NAME" } }' }, 'shop/n7=shop'],
]

projects('options and variables choose the files, the name and the services', () => {
  for (const [options, expected] of chosen) {
    const { jobs } = translated(choices, options)
    assert.is(
      jobs.map(({ job, members }) => `${job.id}=${members[0]!.image.name}`).join(' '),
      expected,
    )
  }
})

projects('a file that cannot be read is named, with its line', () => {
  const bomb = [...'bcdefgh'].map(
    (name, i) => `x-${name}: &${name} [${`*${'abcdefg'[i]},`.repeat(9)}]`,
  )
  const unreadable: [Files | string, RegExp][] = [
    ['services:\n  a: { image: a }\n  a: { image: b }', /compose.yaml:3: key "a" is given twice/],
    [`services:\n${'- '.repeat(8000)}a\nname: b`, /compose.yaml:2: the YAML is nested too deeply/],
    ['services:\n  a: *none', /compose.yaml:2: there is no anchor &none/],
    ['services: &all { a: *all }', /compose.yaml:1: &all contains itself/],
    [`x-a: &a [1]\n${bomb.join('\n')}`, /aliases expand too far/],
    ['include: [compose.yaml]', /includes itself/],
    ['include: [none.yaml]', /none.yaml does not exist/],
    ['version: "3"', /has no services/],
  ]
  for (const [files, message] of unreadable) assert.throws(() => translated(files), message)
  assert.throws(() => translated(choices, { services: ['wbe'] }), /no service wbe, only web, db/)
})

projects.run()
