/** Jobs as people write them: the schema for their editors, the defaults, and the values of `env`. */
import { Ajv } from 'ajv'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { exampleNamed, exampleNames } from '../../../node/http/job-file/examples.ts'
import { type Running, startApi } from './fixture.ts'

const jobs = suite('jobs as written')
let api: Running
let schema: object

jobs.before(async () => {
  api = await startApi()
  schema = (await api.ask('GET', '/v1/job-schema.json')).json
})

jobs.after(() => api.close())

/** Every object that may be in a job, with nothing but what is required. */
const bare = {
  id: 'bare',
  tasks: [
    {
      name: 'a',
      process: { command: ['x'] },
      ports: [{ name: 'http' }],
      checks: [{ type: 'tcp', port: 'http' }],
    },
    { name: 'b', docker: { image: 'x', mounts: [{ source: 'a', target: '/a' }] } },
  ],
  services: [{ name: 'web', port: 'http' }],
  constraints: [{ attribute: 'rack', operator: 'unique' }],
  spread: [{ attribute: 'rack' }],
  affinities: [{ attribute: 'rack', value: 'a' }],
}

jobs('the schema has the defaults that the API fills in', async () => {
  for (const job of [bare, { ...bare, id: 'parts', restart: {}, update: {} }]) {
    const filled = structuredClone(job)
    const validate = new Ajv({ strict: false, useDefaults: true }).compile(schema)
    assert.ok(validate(filled), JSON.stringify(validate.errors))
    assert.is((await api.ask('POST', '/v1/jobs', job)).status, 201)
    assert.equal((await api.ask('GET', `/v1/jobs/${job.id}`)).json.spec, filled)
  }
})

jobs('the schema takes every example', () => {
  const validate = new Ajv({ strict: false }).compile(schema)
  for (const name of exampleNames)
    assert.ok(validate(parse(exampleNamed(name))), `${name}: ${JSON.stringify(validate.errors)}`)
})

jobs('a job is written as a short file that means the same', async () => {
  for (const name of exampleNames) {
    const job = parse(exampleNamed(name))
    await api.ask('PUT', `/v1/jobs/${job.id}`, job)
    const { spec } = (await api.ask('GET', `/v1/jobs/${job.id}`)).json
    const { text } = await api.ask('GET', `/v1/jobs/${job.id}/file`)
    assert.ok(text.length < exampleNamed(name).length, text)
    await api.ask('PUT', `/v1/jobs/${job.id}`, parse(text))
    assert.equal((await api.ask('GET', `/v1/jobs/${job.id}`)).json.spec, spec, name)
  }
})

jobs('a plan takes a job file as it is', async () => {
  const headers = { 'content-type': 'application/yaml' }
  const { json } = await api.ask('POST', '/v1/plan', exampleNamed('service'), headers)
  assert.is(json.job, 'web')
  const unnamed = await api.ask('POST', '/v1/plan', 'tasks: []', headers)
  assert.equal([unnamed.status, unnamed.json.errors[0].path], [422, 'id'])
})

/** What is written after `A: `, and what the task gets. */
const variables: [written: string, expected: string][] = [
  ['8080', '8080'],
  ['1.10', '1.10'],
  ['1e3', '1e3'],
  ['-0', '-0'],
  ['12345678901234567890', '12345678901234567890'],
  ['true', 'true'],
  ['"07"', '07'],
  ['""', ''],
]

const yamlVariables: [written: string, expected: string][] = [
  ...variables,
  ['0755', '0755'],
  ['0x1F', '0x1F'],
  ['True', 'True'],
  ['.5 # a half', '.5'],
  ['yes', 'yes'],
  ['&anchor 2.0', '2.0'],
]

async function environmentOf(text: string, type: string) {
  const answer = await api.ask('POST', '/v1/jobs?upsert=true', text, { 'content-type': type })
  if (answer.status >= 300) return answer.json.errors
  return (await api.ask('GET', '/v1/jobs/x')).json.spec.tasks.map(({ env }: { env: object }) => env)
}

jobs('env has numbers and booleans as they are written', async () => {
  for (const [written, A] of variables) {
    const text = `{"id": "x", "tasks": [{"name": "a", "process": {"command": ["x"]}, "env": {"A": ${written}}}]}`
    assert.equal(await environmentOf(text, 'application/json'), [{ A }])
  }
  for (const [written, A] of yamlVariables) {
    const text = `id: x\ntasks:\n  - name: a\n    process: {command: [x]}\n    env:\n      A: ${written}\n`
    assert.equal(await environmentOf(text, 'application/yaml'), [{ A }])
  }
})

jobs('env of several tasks can be one alias', async () => {
  const text = `id: x
tasks:
  - { name: a, process: { command: [x] }, env: &env { A: 1.10 } }
  - { name: b, process: { command: [x] }, env: *env }
`
  assert.equal(await environmentOf(text, 'application/yaml'), [{ A: '1.10' }, { A: '1.10' }])
})

jobs('env refuses a variable without a value', async () => {
  const text = 'id: x\ntasks: [{ name: a, process: { command: [x] }, env: { A: } }]'
  const message = 'has no value; write "" for an empty string, or leave it out'
  const issue = { path: 'tasks[0].env.A', message, line: 2, column: 54 }
  assert.equal(await environmentOf(text, 'application/yaml'), [issue])
})

jobs('a refusal of YAML says in which line each mistake is', async () => {
  const ask = async (text: string) => {
    const headers = { 'content-type': 'application/yaml' }
    const { json } = await api.ask('POST', '/v1/jobs/x/plan', text, headers)
    return json.errors.map(({ line, column }: { line: number; column: number }) => [line, column])
  }
  const text =
    'id: x\ncount: many\ntasks:\n  - name: a\n    process: { command: [x] }\n    cpu: 1\n'
  assert.equal(await ask(text), [
    [2, 1],
    [6, 5],
  ])
  assert.equal(await ask('id: x\ncron: @daily\n'), [[2, 7]], 'also where it is no YAML')
})

jobs('a file of another program is told by its name, also with several documents', async () => {
  const manifest = 'apiVersion: v1\nkind: Service\n'
  const files = {
    'Docker Compose': 'services: { web: {} }',
    Kubernetes: `${manifest}---\n${manifest}`,
  }
  for (const [name, text] of Object.entries(files)) {
    const { status, json } = await api.ask('POST', '/v1/plan', text, {
      'content-type': 'application/yaml',
    })
    assert.equal([status, json.errors], [422, undefined])
    assert.match(json.detail, `This is a ${name}`)
  }
})

jobs.run()
