/** Pods, the jobs of Metronome and Chronos, and the templates of packages. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fillTemplate } from '../../../../node/compat/dcos/cosmos/mustache.ts'
import { completeOptions } from '../../../../node/compat/dcos/cosmos/options.ts'
import { read } from '../../../../node/compat/dcos/http/call.ts'
import { chronosSchema, metronomeSchema } from '../../../../node/compat/dcos/schema/cron.ts'
import { podSchema } from '../../../../node/compat/dcos/schema/pod.ts'
import { definitionOf } from '../../../../node/compat/dcos/translate/change.ts'
import { chronosDialect } from '../../../../node/compat/dcos/translate/chronos.ts'
import { metronomeDialect } from '../../../../node/compat/dcos/translate/metronome.ts'
import { podDialect } from '../../../../node/compat/dcos/translate/pod.ts'
import { at, jobOf, translated } from './translated.ts'

const others = suite('doors/dcos/others')

const resources = { cpus: 0.5, mem: 32 }

others('the containers of a pod share a network and volumes, and show a native change', () => {
  const image = { kind: 'DOCKER', id: 'nginx' }
  const web = {
    ...{ name: 'web', resources, image, endpoints: [{ name: 'http', containerPort: 80 }] },
    ...{
      healthCheck: { http: { endpoint: 'http' } },
      volumeMounts: [{ name: 'v', mountPath: '/v' }],
    },
  }
  const exec = { command: { argv: ['sync'] }, overrideEntrypoint: true }
  const containers = [web, { name: 'sync', resources, image, exec, environment: { A: 'own' } }]
  const definition = read(podSchema, {
    ...{ id: '/shop/web', containers, environment: { A: 'all' }, scaling: { instances: 2 } },
    ...{ volumes: [{ name: 'v' }], networks: [{ mode: 'container/bridge' }] },
  }).value
  const job = translated(podDialect, definition).job!
  const [first, second] = job.tasks
  assert.equal([first!.docker!.network, first!.env.A, second!.env.A], ['group', 'all', 'own'])
  assert.equal([first!.checks[0]!.port, second!.docker!.entrypoint], ['http', ['sync']])
  assert.equal(
    [second!.env.EP_HOST_HTTP, second!.env.EP_CONTAINER_HTTP],
    ['{starling.port.http}', '80'],
  )
  assert.equal([job.count, job.volumes![0]!.keep, second!.docker!.volumes], [2, 'none', []])
  const changed = {
    ...job,
    tasks: [{ ...first!, docker: { ...first!.docker!, image: 'b' } }, second!],
  }
  const shown = definitionOf(podDialect, changed, { definition, picture: podDialect.picture(job) })
  assert.equal(shown.containers[0], {
    ...definition.containers[0],
    image: { ...image, id: 'b', forcePull: false },
  })
})

const times = { id: 'a', cron: '0 3 * * *', timezone: 'Europe/Berlin', concurrencyPolicy: 'FORBID' }
const metronome = (run: object, rest: object = {}, needs: string[] = []) => {
  const body = { id: 'shop.web', run: { cmd: 'work', ...resources, ...run }, ...rest }
  return translated(metronomeDialect, read(metronomeSchema, body).value, { needs })
}

others('a job of Metronome runs on demand, at its times, or after others', () => {
  const { job } = metronome({})
  assert.equal(
    [job!.schedule, job!.parameters?.payload, job!.restart.attempts],
    [undefined, 'forbidden', 0],
  )
  assert.equal(metronome({}, { schedules: [times] }).job!.schedule, {
    ...{ cron: times.cron, timezone: times.timezone },
    ...{ concurrency: 'forbid', startDeadline: '15m' },
  })
  const ofJava = { ...times, cron: '5/15 22-2,12 * * *', timezone: 'GMT+2' }
  const { cron, timezone } = metronome({}, { schedules: [ofJava] }).job!.schedule!
  assert.equal([cron, timezone], ['5-59/15 22-23,0-2,12 * * *', 'Etc/GMT-2'])
  assert.equal(metronome({}, {}, ['first']).job!.schedule, { after: ['first'] })
  const restart = { policy: 'ON_FAILURE', activeDeadlineSeconds: 120 }
  const again = metronome({ restart, ucr: { image: { id: 'busybox' } } }).job!
  assert.equal(
    [again.restart.attempts, again.batch, at(again, 'tasks.0.docker.image')],
    [7, undefined, 'busybox'],
  )
  assert.equal(metronome({}, { schedules: [times, times] }).notes, ['!schedules'])
  assert.equal(metronome({ ucr: { image: { id: 'a' }, privileged: true } }).notes, [
    '!run.ucr.privileged',
  ])
})

others('a job of Chronos has its interval, and its zone wins over an offset', () => {
  const schedule = 'R5/2030-01-01T03:00:00.000Z/P1D'
  const chronos = (rest: object) =>
    translated(
      chronosDialect,
      read(chronosSchema, { name: 'a', command: 'work', schedule, ...rest }).value,
    )
  assert.equal(chronos({ epsilon: 'PT1H30M' }).job!.schedule, {
    ...{ every: 'R5/2030-01-01T03:00:00Z/P1D' },
    ...{ concurrency: 'forbid', startDeadline: '90m' },
  })
  assert.is(
    chronos({ scheduleTimeZone: 'Asia/Tokyo' }).job!.schedule!.every,
    'R5/2030-01-01T03:00:00/P1D',
  )
  assert.equal(at(chronos({ shell: false, arguments: ['x'] }).job, 'tasks.0.process.command'), [
    'work',
    'x',
  ])
  assert.equal(chronos({ async: true, owner: 'a@b', epsilon: 'soon' }).notes, [
    '!async',
    'owner',
    '!epsilon',
  ])
})

others('either scheduler changes a native schedule without a loss', () => {
  const jobWith = (memory: number) =>
    jobOf({
      ...{ id: 'shop/web', type: 'batch', count: 3, schedule: { every: '10m', catchUp: 'none' } },
      tasks: [{ name: 'a', process: { command: ['work'] }, resources: { memory } }],
    })
  const held = jobWith(10)
  const [first, second] = [metronomeDialect.ofNative(held), chronosDialect.ofNative(held)]
  const changed = { ...first, run: { ...first.run, mem: 20 } }
  assert.equal(translated(metronomeDialect, changed, { before: first, held }).job, jobWith(20))
  assert.equal(
    translated(chronosDialect, { ...second, mem: 20 }, { before: second, held }).job,
    jobWith(20),
  )
})

others('a template has values and sections, and a value cannot end its text', () => {
  const values = { a: { b: 'x"y', n: 0, list: [1, 2], off: false }, empty: '' }
  const all = {
    '"{{a.b}}" {{{a.b}}} {{ a.list }} {{none}}{{! note }}': '"x\\"y" x"y [1,2] ',
    '{{#a}}{{#list}}{{.}}{{n}},{{/list}}{{/a}}': '10,20,',
    '{{#a.off}}1{{/a.off}}{{^empty}}2{{/empty}}{{#a.n}}3{{/a.n}}{{constructor}}': '23',
  }
  for (const [template, text] of Object.entries(all))
    assert.is(fillTemplate(template, values), text)
  assert.throws(() => fillTemplate('{{#a}}{{/b}}', values), /not open/)
  assert.throws(
    () => fillTemplate('{{#a.list}}'.repeat(30) + '{{/a.list}}'.repeat(30), values),
    /too large/,
  )
})

others('options get their defaults, and each wrong one is named', () => {
  const size = { type: 'integer', default: 2, minimum: 1 }
  const db = {
    properties: { size, key: { type: 'string' } },
    required: ['key'],
    additionalProperties: false,
  }
  const config = { properties: { db } }
  assert.equal(completeOptions(config, { db: { key: 'k' } }), { db: { key: 'k', size: 2 } })
  assert.throws(
    () => completeOptions(config, { db: { size: 0, sise: 1 } }),
    /db.size must be at least 1; db.key is required; db.sise is none of size, key/,
  )
})

others.run()
