/** Consul Connect and CNI networks. `scripts/trial.ts imports` runs such jobs on real agents. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { at } from '../compose/project.ts'
import { converted, jobWith, type Parts } from './job.ts'

const connect = suite('doors/nomad/connect')

const members = [{ labels: { 'nomad.connect': 'true' } }]

function meshed(proxy: string, ports = '', port = '9001'): string {
  return `network { mode = "bridge"; ${ports}; };
    service { name = "a"; port = "${port}"; connect { sidecar_service { proxy { ${proxy}; } } } }`
}

const upstream = (more = ''): string =>
  `upstreams { destination_name = "b"; local_bind_port = 81; ${more}; }`

connect('upstreams lead to services, and only members reach an undeclared port', () => {
  const file = new URL('../../../../scripts/testbed/samples/counter.nomad.hcl', import.meta.url)
  const { jobs, refusals } = converted(readFileSync(file, 'utf8'))
  assert.equal(refusals, [])
  const expected = {
    '0.labels': members[0]!.labels,
    '0.tasks.0.docker.loopback': {
      upstreams: [{ port: 8080, to: '{starling.service.count-api}' }],
    },
    '0.tasks.0.env.API': 'http://127.0.0.1:8080',
    '0.tasks.0.env.NOMAD_UPSTREAM_PORT_count_api': '8080',
    '0.network.ingress': [{ ports: [{ name: 'http' }, { name: 'http-udp', protocol: 'udp' }] }],
    '1.tasks.0.docker.loopback': { ports: [9001] },
    '1.tasks.0.ports': [{ name: 'port-9001', container: 9001 }],
    '1.network.ingress': [{ peers: members, ports: [{ name: 'port-9001' }] }],
    '2.services.0.port': 'port-3100',
    '2.network.ingress': [{}],
  }
  for (const [path, value] of Object.entries(expected)) assert.equal(at(jobs, path), value, path)
})

connect('a port is open to everybody only if Nomad opens it', () => {
  const http = 'port "http" { to = 80 }'
  const rows: [group: string, ingress: unknown, loopback: unknown][] = [
    [meshed('', http, 'http'), [{ ports: [{ name: 'http' }] }], undefined],
    [
      meshed('transparent_proxy {}', http, 'http'),
      [{ peers: members, ports: [{ name: 'http' }] }],
      { ports: [80] },
    ],
    [
      meshed('transparent_proxy { exclude_inbound_ports = ["http"] }', http, 'http'),
      [{ ports: [{ name: 'http' }] }],
      undefined,
    ],
    [
      meshed('local_service_port = 90', http, 'http'),
      [{ peers: members, ports: [{ name: 'port-90' }] }, { ports: [{ name: 'http' }] }],
      { ports: [90] },
    ],
    [meshed(upstream(), '', ''), [], { upstreams: [{ port: 81, to: '{starling.service.b}' }] }],
  ]
  for (const [group, ingress, loopback] of rows) {
    const { jobs, refusals } = jobWith({ group })
    const found = [at(jobs, '0.network.ingress'), at(jobs, '0.tasks.0.docker.loopback'), refusals]
    assert.equal(found, [ingress, loopback, []], group)
  }
})

connect('what needs Consul, a proxy or a plugin has to be edited', () => {
  const rows: [Parts, RegExp][] = [
    [{ group: meshed(upstream('datacenter = "dc2"')) }, /own folder/],
    [{ group: meshed(upstream('destination_type = "prepared_query"')) }, /own folder/],
    [{ group: meshed(upstream('local_bind_address = "0.0.0.0"')) }, /only 127.0.0.1/],
    [{ group: meshed('upstreams { destination_name = "b" }') }, /local_bind_port/],
    [{ group: meshed('expose { path { path = "/metrics" } }') }, /single paths/],
    [{ group: meshed(''), driver: 'exec', config: 'command = "a"' }, /group of containers/],
    [{ group: meshed(''), config: 'network_mode = "host"' }, /group of containers/],
    [{ group: 'service { connect { native = true } }' }, /API of Consul/],
    [{ group: 'service { connect { gateway { mesh {} } } }' }, /no gateways/],
    [{ group: 'network { mode = "cni/a"; cni { args = { IP = "10.0.0.2" } } }' }, /arguments/],
    [{ group: 'network { mode = "cni/a" }', driver: 'exec' }, /group of containers/],
  ]
  for (const [parts, text] of rows) assert.match(jobWith(parts).refusals.join('\n'), text)
})

connect('the loopback of a job leads only to services, each from a port of its own', () => {
  const wrongPaths = (loopback: object, network = 'group'): string[] => {
    const tasks = [{ name: 'a', docker: { image: 'a', network, loopback } }]
    const read = check(submittedJobSchema, { id: 'a', tasks })
    return read.ok ? [] : read.issues.map(({ path }) => path.replace('tasks[0].docker.', ''))
  }
  const db = { port: 81, to: '{starling.service.db}' }
  assert.equal(wrongPaths({ upstreams: [db], ports: [80] }), [])
  assert.equal(wrongPaths({ ports: [80] }, 'host'), ['loopback'])
  assert.equal(wrongPaths({ upstreams: [{ ...db, to: '192.0.2.1:80' }] }), [
    'loopback.upstreams[0].to',
  ])
  assert.equal(wrongPaths({ upstreams: [db, db] }), ['loopback.upstreams[1].port'])
  assert.equal(wrongPaths({ upstreams: [db], ports: [81] }), ['loopback.upstreams[0].port'])
})

connect.run()
