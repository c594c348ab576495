/** Jobs with units and options give the same records as plain ones, by HTTP and by the CLI. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Ajv } from 'ajv'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { type Running, startApi } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const input = suite('job input')
let api: Running
let directory: string

input.before.each(async () => {
  api = await startApi()
  directory = mkdtempSync(join(tmpdir(), 'starling-'))
})

input.after.each(async () => {
  rmSync(directory, { recursive: true })
  await api.close()
})

const post = (text: string, query = '') =>
  api.ask('POST', `/v1/jobs${query}`, text, { 'content-type': 'application/yaml' })
const specOf = async (id: string) =>
  (await api.ask('GET', `/v1/jobs/${encodeURIComponent(id)}`)).json.spec
const say = (words: string, url = api.url) =>
  runStarling(words.split(' '), { cwd: directory, env: { STARLING_API: url } })
const save = (name: string, text: string | Buffer) => writeFileSync(join(directory, name), text)
const job = (id: string, more = '', task = 'process: { command: [x] }') =>
  `id: ${id}\ntasks: [{ name: a, ${task} }]\n${more}`

const friendly = `
options: { tag: 1.10, debug: false, size: { type: integer, default: 2 } }
x-task: &task { stopGrace: 1m30s, resources: { cpu: 0.5, memory: 1GB } }
id: web
count: "3"
lostAfter: 1d
labels: { x-kept: 007 }
volumes: [{ name: data, size: "{option.size}Gi" }]
tasks:
  - <<: *task
    name: a
    process: { command: [x, { if: debug, then: -v }, 0755, "{option.tag}", '\\{option.tag}'] }
    env: [A=b=c, { name: B, value: 1.0 }]
`
const plain = `
id: web
count: 3
lostAfter: 24h
labels: { x-kept: "007" }
volumes: [{ name: data, size: 2048 }]
tasks:
  - name: a
    stopGrace: 90s
    resources: { cpu: 500, memory: 954 }
    process: { command: [x, "0755", "1.10", "{option.tag}"] }
    env: { A: b=c, B: "1.0" }
`

input('friendly forms give the same version, and the schema accepts them', async () => {
  const { version } = (await post(plain)).json
  const again = await post(friendly)
  assert.equal([again.status, again.json.version], [200, version], again.text)
  save('web.yaml', friendly)
  const offline = await say('validate web.yaml --json', 'http://127.0.0.1:1')
  assert.equal(JSON.parse(offline.out).items, [parse(plain)])
  const validate = new Ajv({ strict: false }).compile(
    (await api.ask('GET', '/v1/job-schema.json')).json,
  )
  assert.ok(validate(parse(friendly, { merge: true })), JSON.stringify(validate.errors))
  assert.not.ok(validate(parse(plain.replace('954', 'much'))))
})

input('a value stays text', async () => {
  const value = '"], user: root }\n$& {option.size}'
  await post(friendly, `?var=tag=${encodeURIComponent(value)}&var=debug=true`)
  assert.equal((await specOf('web')).tasks[0].process, {
    command: ['x', '-v', '0755', value, '{option.tag}'],
  })
})

input('what is ambiguous is refused with its cause', async () => {
  const script = job('a', 'options: { v: }', 'process: { command: [sh, -c, "echo {option.v}"] }')
  const levels = Array.from(
    { length: 30 },
    (_, i) => `x-${i + 1}: &a${i + 1} { <<: [*a${i}, *a${i}] }`,
  )
  const lists = levels.map((line) => line.replace(/\{ <<: | \}/g, ''))
  const refused: [text: string, query: string, cause: RegExp][] = [
    [job('a', '', `docker: { image: "a:\${TAG}" }`), '', /write \{option.TAG\}.*"line":2/],
    [plain.replace('954', '512m'), '', /ambiguous: write 512Mi or 512MB.*"line":10/],
    [job('a', 'labels: [A=1, A=2]'), '', /sets A a second time/],
    [job('a', 'labels: [A]'), '', /must be NAME=value/],
    [job('a', 'options: {}\ncount: {option.n}'), '', /uses n, which/],
    [script, '', /has no value/],
    [script, '?var=v=a;b', /could run as code/],
    [script, '?var=w=a', /sets w, which/],
    [script, '?var=v={starling.secret.a}', /must not be given/],
    [['x-0: &a0 { a: 1 }', ...levels].join('\n'), '', /aliases expand/],
    [['x-0: &a0 []', ...lists, 'options: {}', 'tasks: *a30'].join('\n'), '', /aliases expand/],
  ]
  for (const [text, query, cause] of refused) assert.match((await post(text, query)).text, cause)
  assert.equal(api.cluster.view().jobIds(), [])
})

input('cpu: 2 keeps its meaning, with a warning', async () => {
  assert.match((await post(plain.replace('500', '2.0'))).json.warnings[0], /write 2000/)
  assert.is((await specOf('web')).tasks[0].resources.cpu, 2)
})

input('a dependency is in the same folder unless it is at the top level', async () => {
  for (const id of ['shop/db', 'shop/cache', 'cache']) await post(job(id))
  await post(job('shop/web', 'needs: [db, cache, later]'))
  assert.equal((await specOf('shop/web')).needs, ['shop/db', 'cache', 'later'])
})

input('a directory is submitted with values, or not at all', async () => {
  save(
    'app.yaml',
    job('"{option.stage}/app"', 'options: { stage: , n: 1 }\ncount: {option.n}\nneeds: [db]'),
  )
  save('db.yml', job('"{option.stage}/db"', 'options: { stage: }\ncuont: 1'))
  save('prod.vars.yaml', 'stage: prod\nn: 2')
  const run = 'run . --var-file prod.vars.yaml --var n=3'
  assert.match((await say(run)).err, 'db.yml:4:1 cuont')
  assert.equal(api.cluster.view().jobIds(), [])
  save('db.yml', job('"{option.stage}/db"', 'options: { stage: }'))
  assert.is((await say(run)).err, '')
  const { count, needs } = await specOf('prod/app')
  assert.equal([count, needs], [3, ['prod/db']])
})

input('a huge file is refused by its size', async () => {
  save('huge', '')
  truncateSync(join(directory, 'huge'), 600_000_000)
  for (const words of ['run huge', 'secret set a --file huge'])
    assert.match((await say(words)).err, 'too large')
  assert.match((await say('doctor --from huge')).err, 'too large')
  assert.match((await say('sim compare huge huge')).err, /is over \d+ bytes/)
})

input('YAML with too many values is refused before it is parsed', async () => {
  save('long.yaml', `services:\n  a:\n    image: a\n    command:\n${'    - a\n'.repeat(100_000)}`)
  for (const words of ['convert long.yaml', 'up -f long.yaml', 'agent --check --config long.yaml'])
    assert.match((await say(words)).err, /long.yaml.*the YAML is too large/)
})

input('a file that a Nomad job includes is bounded, and must be text', async () => {
  save('a.hcl', 'job "a" {\n  meta {\n    a = file("part")\n  }\n}\n')
  save('part', Buffer.from('a\nGrüße', 'latin1'))
  assert.match((await say('convert a.hcl')).err, 'part cannot be read: line 2 is not valid UTF-8')
  truncateSync(join(directory, 'part'), 600_000_000)
  assert.match((await say('convert a.hcl')).err, 'part cannot be read: it is too large')
})

input('Node.js does not read the file of --env-file', async () => {
  save('compose.yaml', 'services: { a: { image: a, environment: [NODE_OPTIONS] } }')
  save('app.env', 'NODE_OPTIONS=--require=./tracing.js')
  const { out, err } = await say('convert compose.yaml --env-file app.env')
  assert.match(out, 'NODE_OPTIONS: --require=./tracing.js', err)
  assert.match((await say('convert compose.yaml --env-file no.env')).err, 'no.env does not exist')
})

input('a dollar sign in a .env file is not dropped silently', async () => {
  const cause = /word in a.env uses a variable that is not set/
  save('a.yaml', job('a', 'options: { word: }\nlabels: { a: "{option.word}" }'))
  save('a.env', 'word=pa$ss')
  const refused = await say('validate a.yaml --var-file a.env')
  assert.is(refused.code, 1)
  assert.match(refused.err, cause)
  save('compose.yaml', 'services: { a: { image: a } }')
  assert.match((await say('convert compose.yaml --env-file a.env')).out, cause)
  save('compose.yaml', 'services: { a: { image: a, env_file: a.env } }')
  assert.match((await say('convert compose.yaml')).out, cause)
  save('a.env', "word='pa$ss'")
  assert.match((await say('validate a.yaml --var-file a.env --json')).out, '"pa$ss"')
})

input('quotas and agent settings warn of what was probably not meant', async () => {
  assert.match((await say('quotas set shop --limit cpu=2')).err, /warning: .*write 2000/)
  assert.not.match((await say('quotas set shop --limit cpu=2m')).err, 'warning')
  save('agent.yaml', 'cpu: 4\nname: 007\nlabels: { kernel: 5.10, rack: 2, os: "22.10" }')
  const { code, err } = await say('agent --check --data data --config agent.yaml')
  assert.is(code, 0, err)
  assert.equal(err.match(/write [^ \n]+/g), ['write "007"', 'write "5.10"', 'write 4000.'])
})

input('a wrong field of a volume is named with its path', async () => {
  const { errors } = (await post(job('a', 'volumes: [{ name: a, size: 1, every: 1d }]'))).json
  assert.is(errors[0].path, 'volumes[0].copies')
})

input.run()
