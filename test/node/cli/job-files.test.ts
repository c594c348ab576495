/** Job files: several jobs in one, where a refusal points to, and the examples. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { positionsIn, splitDocuments } from '../../../node/http/job-file/documents.ts'
import { type Running, startApi } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const files = suite('cli/job files')
let api: Running

files.before.each(async () => {
  api = await startApi()
})

files.after.each(() => api.close())

function say(words: string, input = '') {
  return runStarling(words.split(' '), { env: { STARLING_API: api.url } }, input)
}

const job = (id: string, more = '') =>
  `id: ${id}\ntasks: [{ name: main, process: { command: [x] } }]\n${more}`

files('each document of a file is a job', async () => {
  const file = `# two jobs\n---\n${job('one')}---\n${job('two', 'count: 2\n')}---\n# no third\n`
  const plan = await say('plan -', file)
  assert.match(
    plan.out,
    /^one would be created\n\n *1 instance would start[\s\S]*two would be created\n\n *2 instances would start/,
  )
  assert.is(api.cluster.view().jobIds().length, 0)
  const { code, out } = await say('run -', file)
  assert.is(code, 0)
  assert.match(out, /^one submitted: .*\ntwo submitted: .*\n$/)
})

const batch = (more: string) => `type: batch\n${more}\n`

const refused: [file: string, complaint: RegExp][] = [
  [`${job('one')}---\nid: [\n`, /^error: -, document 2: .* at line 5, column /],
  [
    `${job('one')}---\n${job('two', 'cuont: 2\n')}`,
    /^error: -, document 2: the job is not valid\n {2}-:6:1 cuont: is not a known field; did you mean count\?$/m,
  ],
  [`${job('one')}---\ntasks: []\n`, /^error: -, document 2: .*\n {2}-:4:1 id: is required$/m],
  [`${job('one')}---\n${job('one')}`, /^error: - defines the job one twice$/m],
  [`${job('one')}---\n- a list\n`, /^error: -, document 2 contains no job/],
  ['# nothing\n---\n', /^error: - contains no job/],
  [
    [
      job('one'),
      job('two', batch('after: { jobs: [four] }')),
      job('three', batch('needs: [two]')),
      job('four', batch('after: { jobs: [three] }')),
    ].join('---\n'),
    /^error: -, document 2: the job would wait for itself: two → four → three → two$/m,
  ],
  [
    [
      job('one', batch('after: { jobs: [two] }')),
      job('two', batch('schedule: { every: 1h }')),
    ].join('---\n'),
    /^error: -.*\n {2}-:4:17 after.jobs\[0\]: names two, which runs repeatedly: write schedule: /m,
  ],
  ['job "web" {\n  type = "service"\n  meta { a = "b: c" }\n}\n', /^error: -: This is a Nomad job/],
  [
    'apiVersion: apps/v1\nkind: Deployment\nspec: { replicas: 2 }\n',
    /^error: -: This is a Kubernetes manifest/,
  ],
]

files('no job is submitted if one of them is wrong', async () => {
  for (const [file, complaint] of refused)
    for (const verb of ['run', 'plan']) {
      const { code, out, err } = await say(`${verb} -`, file)
      assert.equal([code, out, api.cluster.view().jobIds().length], [1, '', 0], `${verb} ${file}`)
      assert.match(err, complaint)
    }
})

files(
  'a field has a line and a column, also in JSON, and a missing one has those of its object',
  () => {
    const [document] = splitDocuments(
      `# first\n---\nid: a\ntasks:\n  - name: b\n    docker: { image: c }\n`,
    )
    const json = { text: '{\n\t"id": "a",\n\t"tasks": [{"name": 7}]\n}', firstLine: 1, offset: 0 }
    const placeIn = (written: typeof json) => (path: string) => {
      const { line, column } = positionsIn(written)(path)
      return `${line}:${column}`
    }
    const placeOf = placeIn(document!)
    assert.is(placeOf('tasks[0].docker.image'), '6:15')
    assert.is(placeOf('tasks[0].docker.pull'), '6:5')
    assert.is(placeOf('tasks[0]'), '5:5')
    assert.is(placeOf('count'), '3:1')
    assert.is(placeIn(json)('tasks[0].name'), '3:13')
  },
)

files('export prints a job as a file that changes nothing', async () => {
  await say('run -', job('shop/one', 'count: 2\n'))
  const { out } = await say('export shop/one')
  assert.match(out, /^id: shop\/one\ncount: 2\ntasks:\n/)
  assert.match((await say('plan -', out)).out, /^shop\/one unchanged/)
  assert.is(JSON.parse((await say('export shop/one --json')).out).count, 2)
})

files('run --example prints a job file that can be run', async () => {
  for (const name of ['service', 'batch', 'system', 'secret']) {
    const example = await say(`run --example ${name}`)
    assert.match(example.out, /^# yaml-language-server: \$schema=http.*\/v1\/job-schema.json\n/)
    assert.equal([(await say('run -', example.out)).code, name], [0, name])
  }
  assert.match((await say('run --example cron')).err, /Allowed choices are service, batch/)
})

files.run()
