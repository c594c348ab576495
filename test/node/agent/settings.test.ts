import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { announced, reachable, reachableUrl } from '../../../node/agent/node-description.ts'
import { joinsCluster, readSettings } from '../../../node/agent/settings.ts'
import { showSettings } from '../../../node/agent/settings-route.ts'
import { AgentError } from '../../../node/base/errors.ts'
import { MachineAddresses, type Place } from '../../../node/cluster/machine/addresses.ts'
import { withGpus } from '../../../node/tasks/runtime/resources/offer.ts'
import { defaultConfig } from '../../../protocol/base/config.ts'

const settings = suite('settings')

function withFile(content: string, run: (file: string) => void): void {
  const folder = mkdtempSync(join(tmpdir(), 'starling-settings-'))
  try {
    const file = join(folder, 'starling.yaml')
    writeFileSync(file, content)
    run(file)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function complaintOf(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    assert.instance(error, AgentError)
    assert.is((error as AgentError).code, 'setting-invalid')
    assert.is((error as AgentError).exitCode, 2)
    return (error as AgentError).message
  }
  return 'none'
}

settings('with nothing given, the defaults', () => {
  assert.equal(readSettings({}, {}), {
    data: join(homedir(), '.starling'),
    api: { host: '127.0.0.1', port: 4600 },
    auth: 'auto',
    clusterToken: 'on',
    tls: 'auto',
    certificate: undefined,
    oidc: undefined,
    outlets: undefined,
    pools: undefined,
    mesh: undefined,
    ingress: undefined,
    listen: { host: '127.0.0.1', port: 4601 },
    advertise: undefined,
    relay: 'auto',
    join: [],
    joinToken: undefined,
    key: undefined,
    name: hostname(),
    runtime: 'auto',
    cpu: undefined,
    memory: undefined,
    cpuOvercommit: 1,
    offer: withGpus(new Map()),
    missingDevices: [],
    labels: {},
    cloud: 'none',
    policy: {},
    keepImages: '72h',
    engineFree: 4096,
    keepLogs: 512,
    ports: undefined,
    log: 'auto',
    logLevel: 'info',
    names: 'auto',
    serviceCidr: undefined,
    onStop: 'stop',
    upgrades: 'auto',
    record: undefined,
    protocol: defaultConfig,
  })
})

settings('a flag counts before a variable, and that before the file', () => {
  withFile('name: file\ncpu: 3\nlabels: { zone: a, rack: 7 }\njoin: ["h1:1", "h2:2"]\n', (file) => {
    const env = { STARLING_CONFIG: file, STARLING_NAME: 'env', STARLING_LOG_LEVEL: 'debug' }
    const read = readSettings({ name: 'flag' }, env)
    assert.equal(
      [read.name, read.cpu, read.labels, read.join, read.logLevel],
      ['flag', 3, { zone: 'a', rack: '7' }, ['h1:1', 'h2:2'], 'debug'],
    )
    assert.is(readSettings({}, env).name, 'env')
    assert.is(readSettings({ config: file }, {}).name, 'file')
  })
})

settings('a setting with a standard name is read under both of its names', () => {
  for (const [old, standard, value] of [
    ['outlets', 'exporters', 'hooks.yaml'],
    ['names', 'service-discovery', 'off'],
  ])
    for (const name of [old, standard]) {
      const variable = `STARLING_${name.toUpperCase().replace('-', '_')}`
      assert.is(readSettings({ [name]: value }, {})[old], value)
      assert.is(readSettings({}, { [variable]: value })[old], value)
      withFile(`${name}: ${value}`, (config) => assert.is(readSettings({ config }, {})[old], value))
    }
  assert.is(readSettings({ names: 'auto' }, { STARLING_SERVICE_DISCOVERY: 'off' }).names, 'auto')
  assert.throws(
    () => readSettings({ names: 'auto', 'service-discovery': 'off' }, {}),
    /--service-discovery and --names are the same setting/,
  )
})

settings('lists, pairs and addresses', () => {
  const read = readSettings(
    {
      join: '10.0.0.1:4601, node.example:4601,[fd00::1]:4601,/dns4/x/tcp/1',
      labels: 'zone=a,disk=ssd=fast,empty=',
      listen: '[::]:7000',
      ports: '30000-30010',
    },
    {},
  )
  assert.equal(read.join, ['10.0.0.1:4601', 'node.example:4601', '[fd00::1]:4601', '/dns4/x/tcp/1'])
  assert.equal(read.labels, { zone: 'a', disk: 'ssd=fast', empty: '' })
  assert.equal(read.listen, { host: '::', port: 7000 })
  assert.equal(read.ports, [30_000, 30_010])
})

settings('labels may be a list of names and values', () => {
  withFile(
    'labels: [{ name: site, value: "hall 1, rack 2" }, { name: zone, value: a }]',
    (config) =>
      assert.equal(readSettings({ config }, {}).labels, { site: 'hall 1, rack 2', zone: 'a' }),
  )
})

settings('a node that isolates processes leaves them no open API', () => {
  assert.is(readSettings({ processes: 'isolated', auth: 'auto' }, {}).auth, 'always')
})

settings('knobs of the protocol come from the file alone', () => {
  withFile('protocol: { probeIntervalMs: 200 }\n', (config) => {
    const read = readSettings({ config }, {})
    assert.equal(read.protocol, { ...defaultConfig, probeIntervalMs: 200 })
  })
})

settings("the client's STARLING_API is not the agent's", () => {
  const env = { STARLING_API: 'http://10.0.0.9:4600' }
  assert.is(readSettings({}, env).api.host, '127.0.0.1')
  assert.is(readSettings({}, { STARLING_API: '10.0.0.9:4600' }).api.host, '10.0.0.9')
})

for (const [flags, env, expected] of [
  [{ api: 'nowhere' }, {}, '--api: HOST:PORT is expected, not nowhere'],
  [{ listen: '1.2.3.4:99999' }, {}, '--listen: HOST:PORT'],
  [{ join: 'lan,aws:role' }, {}, '--join: HOST:PORT is expected, not aws:role'],
  [{}, { STARLING_JOIN_TOKEN: 'ab.cd' }, 'STARLING_JOIN_TOKEN: this is not a join token'],
  [{ join: 'a:1,b' }, {}, '--join: HOST:PORT is expected, not b'],
  [{ runtime: 'podman' }, {}, '--runtime: one of auto, docker, process is expected'],
  [{}, { STARLING_CPU: '2.0' }, 'STARLING_CPU: 2.0 is ambiguous'],
  [{ memory: '-1' }, {}, '--memory: -1 must be a whole number'],
  [{ labels: 'zone' }, {}, '--labels: key=value is expected, not zone'],
  [{ name: 'a b' }, {}, '--name: letters'],
  [{ ports: '30-20' }, {}, '--ports: FIRST-LAST'],
  [{ 'host-paths': 'data' }, {}, '--host-paths: absolute paths, `all` or `none`'],
  [{ 'host-paths': '/data/..' }, {}, 'are expected, not /data/..'],
  [{ 'host-network': 'yes' }, {}, '--host-network: one of allow, deny'],
  [{ images: 'a'.repeat(9000) }, {}, 'the lists of the policy may take 8192 bytes'],
  [{ 'service-cidr': '10.0.0.0/8' }, {}, '--service-cidr: one of 10.96.0.0/12, 10.0.0.0/12'],
  [{ 'on-stop': 'maybe' }, {}, '--on-stop: one of stop, keep'],
  [{ config: '/nowhere.yaml' }, {}, 'settings file /nowhere.yaml not found'],
] as const)
  settings(`refused: ${expected}`, () => {
    assert.match(
      complaintOf(() => readSettings(flags, env)),
      expected,
    )
  })

for (const [content, expected] of [
  ['nmae: x', 'unknown setting nmae'],
  ['- a\n- b', 'settings are expected'],
  ['name: [', 'starling.yaml'],
  ['cpu: much', 'cpu in '],
  ['protocol: { probeInterval: 1 }', 'protocol: unknown setting probeInterval'],
  ['protocol: { probeIntervalMs: soon }', 'protocol.probeIntervalMs: a whole number'],
] as const)
  settings(`refused in the file: ${expected}`, () => {
    withFile(content, (config) => {
      assert.match(
        complaintOf(() => readSettings({ config }, {})),
        expected,
      )
    })
  })

settings('a file that is no YAML is refused in one line', () => {
  withFile('api: [\nname: x\n', (config) => {
    const said = complaintOf(() => readSettings({ config }, {}))
    assert.match(said, /starling\.yaml: .+ at line 2, column 1$/)
    assert.not.match(said, /\n/)
  })
})

settings('keys that are nested in keys are refused, because the parser would hang on them', () => {
  withFile('? '.repeat(500), (config) => {
    const said = complaintOf(() => readSettings({ config }, {}))
    assert.match(said, /starling\.yaml: the YAML is nested too deeply at line 1/)
  })
})

const listen = { host: '10.0.0.5', port: 4601 }
const hostOf = (place: Place) => new MachineAddresses(place).advertised

settings('a node is reached where it listens, unless it is told otherwise', () => {
  assert.is(hostOf({ listen, advertise: undefined }), '10.0.0.5')
  assert.equal(announced({ listen, advertise: undefined }), [])
  assert.is(hostOf({ listen, advertise: 'n1.example' }), 'n1.example')
  assert.equal(announced({ listen, advertise: 'n1.example' }), ['/dns/n1.example/tcp/4601'])
  assert.is.not(hostOf({ listen: { host: '0.0.0.0', port: 1 }, advertise: undefined }), '0.0.0.0')
})

settings('an API that listens on all addresses is told by one that others can use', () => {
  const urlOf = (host: string, advertised = '127.0.0.1') =>
    reachableUrl({ api: { host, port: 0 } }, advertised, `http://${host}:4600`)
  assert.is(urlOf('127.0.0.1', 'n1.example'), 'http://127.0.0.1:4600')
  assert.is(urlOf('0.0.0.0', 'n1.example'), 'http://n1.example:4600')
  assert.is(urlOf('::', 'fd00::1'), 'http://[fd00::1]:4600')
  assert.not.match(urlOf('0.0.0.0'), /0\.0\.0\.0/)
})

settings('others are told the best address first, and no loopback of ours', () => {
  const of = (host: string) => `/ip4/${host}/tcp/4601`
  const all = [of('127.0.0.1'), of('172.17.0.1'), of('10.0.0.5')]
  assert.equal(reachable(all, '10.0.0.5'), [of('10.0.0.5'), of('172.17.0.1')])
  assert.equal(reachable([of('127.0.0.1')], '127.0.0.1'), [of('127.0.0.1')])
})

settings('the agent tells what it runs with, also where nobody has set anything', () => {
  const shown = showSettings(readSettings({ cpu: '2000', labels: 'zone=a,disk=ssd' }, {}))
  const textOf = (name: string) => shown.find((each) => each.name === name)?.value
  const names = ['api', 'cpu', 'labels', 'memory', 'on-stop']
  const expected = ['127.0.0.1:4600', '2000', 'zone=a, disk=ssd', 'all but 512 MiB', 'stop']
  assert.equal(names.map(textOf), expected)
})

settings(
  'there is no ingress unless it has an address, and its settings have to fit together',
  () => {
    assert.is(readSettings({}, {}).ingress, undefined)
    const ingress = '127.0.0.1:8080'
    const wrong = [
      [{ 'ingress-acme': 'letsencrypt' }, /needs an ingress/],
      [{ ingress, 'ingress-acme': 'http://a.test' }, /a URL with https/],
      [{ ingress, 'ingress-ports': '8000-9000' }, /could take a port of --ingress,/],
      [{ ingress, 'ingress-ports': '4000-5000' }, /of --api, so leave out 4600$/],
      [{ ingress, 'ingress-ports': '29999-30100' }, /of --ports, so leave out 20000-29999$/],
    ] as const
    for (const [flags, complaint] of wrong)
      assert.match(
        complaintOf(() => readSettings(flags, {})),
        complaint,
      )
  },
)

settings('--mesh is a switch, and its values are checked', () => {
  const wish = { cidr: undefined, tunnel: 'wireguard' }
  assert.equal(readSettings({ mesh: 'true' }, {}).mesh, wish)
  assert.equal(readSettings({ 'mesh-tunnel': 'none' }, { STARLING_MESH: 'on' }).mesh, {
    ...wish,
    tunnel: 'none',
  })
  assert.is(readSettings({ mesh: 'off', 'mesh-tunnel': 'none' }, {}).mesh, undefined)
  const wrong = [
    [{ mesh: 'yes' }, /--mesh: on or off/],
    [{ 'mesh-cidr': '10.8.0.0/16' }, /--mesh-cidr: it needs --mesh/],
    [{ mesh: 'on', 'mesh-cidr': '8.8.0.0/16' }, /--mesh-cidr: .* public addresses/],
    [{ mesh: 'on', 'mesh-tunnel': 'vxlan' }, /--mesh-tunnel: one of wireguard, none/],
  ] as const
  for (const [flags, why] of wrong)
    assert.match(
      complaintOf(() => readSettings(flags, {})),
      why,
    )
})

settings('an agent joins if it has an address, or `lan` with a join token', () => {
  const joins = (join, joinToken) => joinsCluster({ join, joinToken })
  assert.equal(
    [joins([]), joins(['lan']), joins(['lan'], {}), joins(['lan', 'a:4601'])],
    [false, false, true, true],
  )
})

settings.run()
