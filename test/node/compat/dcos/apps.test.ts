/** What becomes of each field of an app, and of a change on either side. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { read } from '../../../../node/compat/dcos/http/call.ts'
import { readApp } from '../../../../node/compat/dcos/marathon/app-wishes.ts'
import { selectorOf } from '../../../../node/compat/dcos/marathon/label-selector.ts'
import { appUpdateSchema } from '../../../../node/compat/dcos/schema/app.ts'
import { appDialect } from '../../../../node/compat/dcos/translate/app.ts'
import { definitionOf } from '../../../../node/compat/dcos/translate/change.ts'
import { patternsOf } from '../../../../node/compat/dcos/translate/pattern.ts'
import type { Refusal } from '../../../../node/compat/shared/refusal.ts'
import { appOf, at, digest, jobOf, translated } from './translated.ts'

const apps = suite('doors/dcos/apps')

const cmd = 'serve'
const task = 'tasks.0'
const docker = (fields: object = {}, rest: object = {}) => ({
  container: { docker: { image: 'nginx', ...fields }, ...rest },
})
const parameter = (key: string, value: string) => docker({ parameters: [{ key, value }] })
const bridge = (mapping: object) => docker({ network: 'BRIDGE', portMappings: [mapping] })
const upgrade = (minimumHealthCapacity: number, maximumOverCapacity: number) => ({
  ...{ cmd, instances: 10 },
  upgradeStrategy: { minimumHealthCapacity, maximumOverCapacity },
})
const secrets = { key: { source: '/shop/key' } }
const data = { containerPath: 'data', persistent: { size: 10 } }
const sandbox = '/mnt/mesos/sandbox'

/** A body, what the job has at some paths, and the paths of the notes. */
// biome-ignore format: one case a line
const cases: [object, { [path: string]: unknown }, string[]?][] = [
  [{ cmd }, { count: 1, [`${task}.process.command`]: ['/bin/sh', '-c', cmd],
    [`${task}.resources`]: { cpu: 1000, memory: 128, disk: 0, gpu: 0 } }],
  [{ cmd }, { [`${task}.env.PORT0`]: '{starling.port.default}', [`${task}.env.MARATHON_APP_RESOURCE_MEM`]: '128.0',
    'update.autoRevert': false }],
  [{ args: ['a', 'b'], user: 'www', cmd: null }, { [`${task}.process`]: { command: ['a', 'b'], user: 'www' } }],
  [{ cmd, cpus: 0.25, mem: 10.5, disk: 5, gpus: 1 },
    { [`${task}.resources`]: { cpu: 250, memory: 11, disk: 5, gpu: 1 } }],
  [{ cmd, secrets, env: { A: { secret: 'key' } } }, { [`${task}.env.A`]: { secret: 'shop/key' } }],
  [{ cmd, labels: { 'a.b': 'c', package: 'x' } },
    { labels: { 'a.b': 'c', 'dcos.kind': 'app' }, [`${task}.env.MARATHON_APP_LABEL_A_B`]: 'c' }, ['labels.package']],
  [{ cmd, labels: { HAPROXY_0_AUTH: 'x'.repeat(300) } }, { 'labels.HAPROXY_0_AUTH.length': 256 },
    ['labels.HAPROXY_0_AUTH']],
  [{ ...docker({}, { portMappings: [{ containerPort: 80 }] }), networks: [{ mode: 'container' }] },
    { [`${task}.env.PORT0`]: '{starling.containerPort.port0}' }, ['networks[0]']],
  [{ cmd, ports: [8080], requirePorts: true },
    { [`${task}.ports`]: [{ name: 'port0', host: 8080 }], 'services.0.listen': 8080 }],
  [{ cmd, portDefinitions: [{ port: 10_001, protocol: 'udp' }] },
    { [`${task}.ports`]: [{ name: 'port0', protocol: 'udp' }] }],
  [{ cmd, portDefinitions: [{ labels: { VIP_0: '/shop/api:80' } }] },
    { 'services.1.name': 'api', 'services.1.listen': 80 }],
  [{ cmd, portDefinitions: [{ labels: { VIP_0: '/api:80' } }] }, {}, ['portDefinitions[0].labels.VIP_0']],
  [{ cmd, portDefinitions: [] }, { [`${task}.ports`]: [], services: [] }],
  [bridge({ containerPort: 80, hostPort: 81 }),
    { [`${task}.docker.network`]: 'bridge', [`${task}.ports`]: [{ name: 'port0', host: 81, container: 80 }] }],
  [bridge({ containerPort: 53, hostPort: 53, protocol: 'udp,tcp' }),
    { [`${task}.ports.1`]: { name: 'port0-udp', host: 53, container: 53, protocol: 'udp' } }],
  [{ ...docker(), ipAddress: { networkName: 'dcos' } }, { slotAddresses: true }, ['networks[0]']],
  [docker({ network: 'NONE' }), { [`${task}.docker.network`]: 'none' }],
  [{ ...docker({ forcePullImage: true }), cmd, tty: true },
    { [`${task}.docker.args`]: [cmd], [`${task}.docker.pull`]: 'always', [`${task}.docker.tty`]: true,
    [`${task}.docker.network`]: 'host' }],
  [{ ...docker({ pullConfig: { secret: 'key' } }), secrets }, { [`${task}.docker.logins`]: ['shop/key'] }],
  [{ ...docker(), resourceLimits: { cpus: 1.5, mem: 'unlimited' } },
    { [`${task}.docker.limits`]: { cpu: 1500, memory: 0 } }],
  [parameter('cap-drop', 'cap_chown'), { [`${task}.docker.capabilities.drop`]: ['CHOWN'] }],
  [parameter('ulimit', 'nofile=1:2'), { [`${task}.docker.ulimits.nofile`]: { soft: 1, hard: 2 } }],
  [parameter('env', 'A=b=c'), { [`${task}.env.A`]: 'b=c' }],
  [docker({}, { volumes: [{ containerPath: '/a', hostPath: '/b', mode: 'RO' }] }),
    { [`${task}.docker.mounts.0`]: { source: '/b', target: '/a', readOnly: true, create: true } }],
  [docker({}, { volumes: [data, { containerPath: '/db', hostPath: 'data' }] }),
    { [`${task}.docker.volumes.1`]: { name: 'data', target: '/db' }, volumes: [{ name: 'data', size: 10 }],
    'update.order': 'stop-first', 'update.minHealthy': undefined }],
  [{ ...docker({}, { volumes: [{ containerPath: 'key', secret: 'key' }] }), secrets },
    { [`${task}.files`]: [{ path: `${sandbox}/key`, text: '{starling.secret.shop/key}' }] }],
  [{ cmd, uris: ['http://a/b.tgz'] },
    { [`${task}.artifacts`]: [{ source: 'http://a/b.tgz', sha256: digest, unpack: true }] }],
  [{ cmd, uris: ['http://a/base.tgz', 'http://a/over.tgz'] }, { [`${task}.artifacts.0.source`]: 'http://a/over.tgz' }],
  [{ cmd, fetch: [{ uri: 'http://a/b.zip', extract: false, destPath: 'c' }] },
    { [`${task}.artifacts.0.unpack`]: false, [`${task}.artifacts.0.destination`]: 'c' }],
  [{ ...docker({}, { volumes: [{ containerPath: '/etc/b', hostPath: './b' }] }), uris: ['http://a/b'] },
    { [`${task}.artifacts.1.destination`]: `${sandbox}/`, [`${task}.artifacts.0.destination`]: '/etc/b',
    [`${task}.docker.directory`]: undefined, [`${task}.docker.mounts`]: [], [`${task}.env.MESOS_SANDBOX`]: sandbox }],
  [docker({}, { volumes: [{ containerPath: '/logs', hostPath: 'logs' }] }),
    { 'volumes.0.keep': 'none', [`${task}.docker.volumes.0.target`]: '/logs', 'update.order': 'start-first' },
    ['container.volumes[0].hostPath']],
  [{ ...docker({}, { type: 'MESOS', volumes: [data] }), cmd: 'ls data' }, { [`${task}.docker.directory`]: sandbox }],
  [docker({}, { type: 'MESOS', volumes: [data] }), { [`${task}.docker.directory`]: undefined }, ['container.docker']],
  [{ ...docker(), env: { 'discovery.type': 'a' } }, { [`${task}.env.MARATHON_APP_ID`]: '/shop/web' }],
  [{ cmd, secrets: { a: { source: 'DB_Key' } }, env: { A: { secret: 'a' } } }, { [`${task}.env.A.secret`]: 'db-key' },
    ['secrets.a.source']],
  [parameter('tmpfs', '/run:size=8m'), { [`${task}.docker.tmpfs`]: [{ target: '/run', size: 8 }] }],
  [parameter('stop-signal', 'quit'), { [`${task}.stopSignal`]: 'SIGQUIT' }],
  [{ cmd, constraints: [['hostname', 'UNLIKE', '10\\.0\\.1\\.[0-9]+']] },
    { constraints: [{ attribute: 'node.address', operator: 'unlike', value: '10.0.1.?*' }] }],
  [{ ...upgrade(0.9, 1), constraints: [['hostname', 'UNIQUE']] }, { 'update.order': 'stop-first' }],
  [{ cmd, constraints: [['hostname', 'UNIQUE']] }, { 'update.order': 'start-first' }, ['upgradeStrategy']],
  [{ cmd, healthChecks: [{ protocol: 'MESOS_HTTPS', path: 'up' }] },
    { [`${task}.checks.0`]: { type: 'http', port: 'default', path: '/up', tls: true, interval: '1m', delay: '15s',
    timeout: '20s', grace: '5m', failures: 3 } }],
  [{ cmd, healthChecks: [{ protocol: 'TCP', port: 99, maxConsecutiveFailures: 0 }] },
    { [`${task}.checks.0.for`]: 'readiness', [`${task}.ports.1`]: { name: 'check99', host: 99 } }],
  [{ cmd, readinessChecks: [{ portName: 'default', httpStatusCodesForReady: [200, 204] }] },
    { [`${task}.checks.0.status`]: '200-204', [`${task}.checks.0.for`]: 'startup' },
    ['readinessChecks[0].httpStatusCodesForReady']],
  [{ cmd, constraints: [['hostname', 'CLUSTER', 'n1.example'], ['@zone', 'GROUP_BY', '3']] },
    { constraints: [{ attribute: 'node.name', operator: 'cluster', value: 'n1' },
    { attribute: 'label.zone', operator: 'group-by', value: '3' }] }],
  [{ cmd, acceptedResourceRoles: ['slave_public'] }, { 'constraints.0.value': 'slave_public' },
    ['acceptedResourceRoles']],
  [upgrade(0.7, 0.2), { 'update.order': 'start-first', 'update.parallel': 2, 'update.minHealthy': '70%' }],
  [upgrade(0.7, 0), { 'update.order': 'stop-first', 'update.parallel': 3 }],
  [upgrade(1, 0), { 'update.order': 'start-first', 'update.parallel': 1 }],
  [upgrade(0, 0), { 'update.order': 'stop-all-first', 'update.minHealthy': '0%' }],
  [{ cmd, backoffSeconds: 5, backoffFactor: 1.5, maxLaunchDelaySeconds: 60 },
    { 'restart.delay': '5s', 'restart.delayMax': '1m' }, ['backoffFactor']],
  [{ cmd, taskKillGracePeriodSeconds: 30, unreachableStrategy: { inactiveAfterSeconds: 60 } },
    { [`${task}.stopGrace`]: '30s', lostAfter: '1m' }],
  [{ cmd, killSelection: 'Oldest_First', role: 'other', tty: true }, { onHeal: 'keep-replacement' },
    ['role', 'tty', 'killSelection']],
]

// biome-ignore format: one case a line
const refused: [object, string][] = [
  [{}, 'cmd'],
  [{ cmd, args: ['a'] }, 'cmd'],
  [{ cmd, env: { 'a.b': '1' } }, 'env'],
  [{ ...docker(), fetch: [{ uri: 'http://a/b', destPath: '../b' }] }, 'fetch[0].destPath'],
  [{ ...docker({}, { volumes: [{ containerPath: '/a', hostPath: 'a' }] }), uris: ['http://a/a.zip'] },
    'container.volumes[0]'],
  [{ cmd, executor: '/own' }, 'executor'],
  [{ cmd, env: { A: { secret: 'none' } } }, 'env.A'],
  [{ cmd, uris: ['file:///etc/docker.tgz'] }, 'fetch[0]'],
  [{ cmd, networks: [{ mode: 'container/bridge' }] }, 'networks'],
  [{ cmd, constraints: [['rack', 'LIKE', '[^a]+']] }, 'constraints[0]'],
  [{ cmd, healthChecks: [{ portIndex: 1 }] }, 'healthChecks[0].portIndex'],
  [{ cmd, container: { type: 'MESOS', volumes: [{ containerPath: '/a', hostPath: '/b' }] } }, 'container.volumes[0]'],
  [{ ...docker(), ipAddress: { groups: ['dev'] } }, 'ipAddress.groups'],
  [docker({ privileged: true }), 'container.docker.privileged'],
  [docker({ credential: { principal: 'a' } }), 'container.docker.credential'],
  [parameter('security-opt', 'apparmor=strict'), 'container.docker.parameters[0]'],
  [docker({}, { linuxInfo: { seccomp: { profileName: 'strict' } } }), 'container.linuxInfo.seccomp'],
  [docker({}, { volumes: [{ containerPath: '/a', external: { name: 'a' } }] }), 'container.volumes[0].external'],
]

apps('each field becomes one of the job, or is reported', () => {
  for (const [body, wanted, paths = []] of cases) {
    const { job, notes } = translated(appDialect, appOf(body))
    const found = Object.keys(wanted).map((path) => [path, at(job, path)])
    assert.equal([Object.fromEntries(found), notes], [wanted, paths], JSON.stringify(body))
  }
})

apps('what would not hold is refused with its path', () => {
  for (const [body, path] of refused) {
    const refusals = translated(appDialect, appOf(body)).notes.filter((each) => each[0] === '!')
    assert.equal(refusals, [`!${path}`], JSON.stringify(body))
  }
})

apps('a wrong type names its field, and an unknown field is reported unless it is empty', () => {
  const { notes } = read(appUpdateSchema, { ...docker({ a: 1 }), storeUrls: [], constructor: 1 })
  assert.equal(
    notes.map(({ path }) => path),
    ['container.docker.a', 'constructor'],
  )
  const details = [{ path: '/portDefinitions(0)/port', errors: ['This must be an integer.'] }]
  assert.throws(
    () => appOf({ portDefinitions: [{ port: '80' }] }),
    (error: Refusal) => JSON.stringify(error.more) === JSON.stringify({ details }),
  )
})

apps('an app stays word for word as it was written, and writing it again changes no job', () => {
  for (const [body] of cases) {
    const definition = appOf(body)
    const held = translated(appDialect, definition).job!
    const before = definitionOf(appDialect, held, { definition, picture: appDialect.picture(held) })
    assert.equal(before, definition)
    assert.equal(translated(appDialect, appOf(before), { before, held }).job, held)
  }
})

apps('a scale changes only the count, though a roll-out would depend on it', () => {
  const before = appOf(upgrade(0.7, 0.2))
  const held = translated(appDialect, before).job!
  const { job } = translated(appDialect, appOf({ instances: 50 }, before), { before, held })
  assert.equal(job, { ...held, count: 50 })
})

apps('a change of a native job leaves all that Marathon cannot say', () => {
  const checks = [{ type: 'http', port: 'http', body: 'ok' }]
  const server = { name: 'server', docker: { image: 'a', readOnly: true }, checks }
  const heldWith = (task: object, constraints: object[]) =>
    jobOf({
      ...{ id: 'shop/web', count: 3, priority: 70, labels: { package: 'web' }, constraints },
      services: [{ name: 'www', port: 'http', routes: [{ host: 'example.com' }] }],
      tasks: [
        { name: 'ship', role: 'sidecar', process: { command: ['ship'] } },
        { ...server, ports: [{ name: 'http', container: 80 }], ...task },
      ],
    })
  const zone = { attribute: 'label.zone', operator: '!=', value: 'a' }
  const held = heldWith({}, [zone])
  const before = appDialect.ofNative(held)
  const constraints = [...before.constraints, ['hostname', 'UNIQUE']]
  const after = appOf({ mem: 99, env: { A: '1' }, constraints }, before)
  const unique = { attribute: 'node.name', operator: 'unique' }
  const wanted = heldWith({ env: { A: '1' }, resources: { memory: 99 } }, [zone, unique])
  assert.equal(translated(appDialect, after, { before, held }).job, wanted)
})

apps('one health check in place of the two of Kubernetes still guards a roll-out', () => {
  const checks = ['liveness', 'readiness'].map((purpose) => ({
    type: 'tcp',
    port: 'http',
    for: purpose,
  }))
  const server = {
    name: 'server',
    process: { command: ['serve'] },
    ports: [{ name: 'http' }],
    checks,
  }
  const held = jobOf({ id: 'shop/web', tasks: [server] })
  const before = appDialect.ofNative(held)
  const after = appOf({ healthChecks: before.healthChecks.slice(0, 1) }, before)
  const { job } = translated(appDialect, after, { before, held })
  assert.equal(
    job!.tasks[0]!.checks.map((each) => each.for),
    [undefined],
  )
})

apps('a change gives the ports the order that a new app would have, and lifts a limit', () => {
  const withPorts = (...names: string[]) => ({
    ...docker(),
    portDefinitions: names.map((name) => ({ name })),
  })
  const before = appOf({ ...withPorts('http'), resourceLimits: { mem: 200 } })
  const held = translated(appDialect, before).job!
  const after = appOf({ ...withPorts('admin', 'http'), mem: 300 }, before)
  const [changed] = translated(appDialect, after, { before, held }).job!.tasks
  assert.equal(
    [changed!.ports.map(({ name }) => name), changed!.docker!.limits],
    [['admin', 'http'], { memory: 300 }],
  )
})

apps('an older field must not contradict the newer one', () => {
  const fetch = [{ uri: 'http://a/b' }]
  assert.throws(() => readApp({ id: 'a', fetch, uris: ['http://a/c'] }), /not valid/)
  assert.not.throws(() => readApp({ id: 'a', fetch, uris: ['http://a/b'], ports: [] }))
})

apps('a regular expression becomes patterns that match the same, or none', () => {
  // biome-ignore format: one case a line
  const all: [string, string[] | undefined][] = [
    ['rack-[1-3]', ['rack-1', 'rack-2', 'rack-3']],
    ['^(a|b)\\.c.*$', ['a.c*', 'b.c*']],
    ['ab?.+', ['ab?*', 'a?*']],
    ...['a+', 'a{2}', '[^a]', '(a', 'a)', '\\w', '\\d\\d\\d'].map((each) => [each, undefined] as [string, undefined]),
  ]
  for (const [expression, patterns] of all)
    assert.equal(patternsOf(expression), patterns, expression)
})

apps('a selector of labels has all forms of Marathon', () => {
  const labels = { a: '1', 'b c': 'x' }
  const wanted = {
    '': true,
    a: true,
    z: false,
    'a==1, b\\ c in (x, y)': true,
    'a!=1': false,
    'a notin (2)': true,
    'z!=1': false,
  }
  for (const [text, isSelected] of Object.entries(wanted))
    assert.is(selectorOf(text)(labels), isSelected, text)
  assert.throws(() => selectorOf('a=1'), /must be like/)
})

apps.run()
