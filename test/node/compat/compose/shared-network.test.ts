/** Services with `network_mode: service:NAME` become tasks of one job. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { at, translated } from './project.ts'

const shared = suite('compat/compose/shared-network')

const vpn =
  'vpn: { image: vpn, container_name: tunnel, ports: ["8080:80"], healthcheck: { test: [CMD, up] } }'
const guest = (name: string, fields = 'restart: always'): string =>
  `${name}: { image: ${name}, network_mode: "service:vpn", ${fields} }`

function stackOf(services: readonly string[], options = {}) {
  const { jobs, notes } = translated(`services:\n  ${services.join('\n  ')}`, options)
  const refusals = notes.filter(({ isRefusal }) => isRefusal)
  const job = jobs.find(({ service }) => service === 'vpn')?.job
  const ofTasks = (path: string): unknown[] =>
    (job!.tasks as unknown[]).map((task) => at(task, path))
  return { jobs, job, notes, refusals, ofTasks }
}

shared('they are one job, in which the owner of the network starts first and has the ports', () => {
  const other = 'b: { image: b, restart: always, network_mode: "container:tunnel" }'
  const { jobs, notes, refusals, ofTasks } = stackOf([guest('a'), vpn, other])
  assert.equal(refusals, [])
  assert.equal(
    jobs.map(({ members }) => members.map(({ image }) => image.name)),
    [['vpn', 'a', 'b']],
  )
  assert.equal(ofTasks('docker.network'), ['group', 'group', 'group'])
  assert.equal(ofTasks('startsFirst'), [true, undefined, undefined])
  assert.equal(ofTasks('ports.0.host'), [8080, undefined, undefined])
  assert.equal(
    notes.map(({ path }) => path),
    ['services.a.network_mode', 'services.b.network_mode'],
  )
})

shared('conditions within the job become a startup check and an init task', () => {
  const waits =
    'vpn: { condition: service_healthy }, setup: { condition: service_completed_successfully }'
  const { refusals, ofTasks } = stackOf([
    vpn,
    guest('a', `restart: always, depends_on: { ${waits} }`),
    guest('setup', 'command: x'),
  ])
  assert.equal(refusals, [])
  assert.equal(ofTasks('name'), ['vpn', 'setup', 'a'])
  assert.equal(ofTasks('role'), ['sidecar', 'init', undefined])
  assert.equal(ofTasks('checks.0.for'), ['startup', undefined, undefined])
})

shared('a service that runs once may finish, and the owner keeps the job running', () => {
  const { refusals, ofTasks } = stackOf([vpn, guest('once', 'command: x')])
  assert.equal(
    [refusals, ofTasks('role'), ofTasks('mayFinish')],
    [[], [undefined, undefined], [undefined, true]],
  )
})

shared('each task mounts only its own volumes, and a host path keeps all of them at home', () => {
  const services = [
    vpn,
    guest('a', 'volumes: [/data]'),
    guest('b', 'volumes: [/data, "/srv:/srv"]'),
  ]
  const { jobs, job, ofTasks } = stackOf(services)
  assert.equal(ofTasks('docker.volumes.length'), [0, 1, 1])
  assert.equal(ofTasks('docker.volumes.0.name'), [undefined, 'a-at-data', 'b-at-data'])
  assert.equal(job!.constraints, [{ attribute: 'node.name', operator: '=', value: 'n1' }])
  assert.equal(
    jobs[0]!.hostPaths.map(({ source }) => source),
    ['/srv'],
  )
})

shared('dependencies lead to the shared job, and it brings those of all its services', () => {
  const services = [
    'web: { image: web, restart: always, depends_on: [a, vpn] }',
    vpn,
    guest('a', 'restart: always, depends_on: [db], command: serve --port 9000'),
    'db: { image: db, restart: always }',
  ]
  const { jobs, job } = stackOf(services)
  const needs = jobs.map((each) => [each.service, each.job.needs])
  assert.equal(needs, [
    ['db', undefined],
    ['vpn', ['shop/db']],
    ['web', ['shop/vpn']],
  ])
  assert.is(at(job, 'tasks.0.ports.1.container'), 9000)
  for (const asked of ['vpn', 'a'])
    assert.equal(
      stackOf(services, { services: [asked] }).jobs.map((it) => it.service),
      ['db', 'vpn'],
    )
})

shared('what one job cannot do is refused', () => {
  const cases: [services: string[], path: string][] = [
    [[guest('a')], 'a.network_mode'],
    [['vpn: { image: a, network_mode: "service:a" }', guest('a')], 'vpn.network_mode'],
    [['vpn: { image: a, network_mode: host }', guest('a')], 'a.network_mode'],
    [[vpn, guest('a', 'scale: 2')], 'a'],
    [
      [vpn, guest('a', 'command: x, depends_on: { vpn: { condition: service_healthy } }')],
      'a.depends_on.vpn',
    ],
    [
      [
        vpn,
        guest('a'),
        'b: { image: b, depends_on: { a: { condition: service_completed_successfully } } }',
      ],
      'b.depends_on.a',
    ],
    [[vpn, guest('a', 'depends_on: [b]'), 'b: { image: b, depends_on: [vpn] }'], 'b.depends_on[0]'],
  ]
  for (const [services, path] of cases) {
    const paths = stackOf(services).refusals.map((each) => each.path)
    assert.ok(paths.includes(`services.${path}`), `${path} is not among ${paths}`)
  }
})

shared.run()
