/** What Nomad jobs become, in HCL and in JSON. */
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { convertNomad } from '../../../../node/compat/nomad/convert.ts'
import { allNotes, UnreadableFile } from '../../../../node/compat/shared/conversion.ts'
import { at } from '../compose/project.ts'

const nomad = suite('doors/nomad/convert')
const shop = readFileSync(
  new URL('../../../../scripts/testbed/samples/shop.nomad.hcl', import.meta.url),
  'utf8',
)

function converted(text: string, variables: { [name: string]: string } = {}) {
  const source = {
    file: 'job.hcl',
    directory: '/',
    text,
    variables: new Map(Object.entries(variables)),
  }
  const conversion = convertNomad(source)
  const jobs: unknown[] = JSON.parse(JSON.stringify(conversion.jobs.map(({ job }) => job)))
  return { jobs, notes: allNotes(conversion) }
}

nomad('each group becomes a job, with what it has from the whole', () => {
  const { jobs, notes } = converted(shop)
  const expected = {
    '0.id': 'prod/shop-web',
    '0.count': 3,
    '0.labels': { team: 'checkout' },
    '0.constraints': [
      { attribute: 'label.rack', operator: '!=', value: 'r1' },
      { attribute: 'node.id', operator: 'unique' },
    ],
    '0.update': { parallel: 2, order: 'stop-first', minHealthyTime: '90s', autoRevert: true },
    '0.services': [
      { name: 'web', port: 'http', tags: ['public'], aliases: ['web.service.consul'] },
    ],
    '0.tasks.0.role': 'init',
    '0.tasks.0.env': { NOMAD_ALLOC_INDEX: '{starling.slot}' },
    '0.tasks.1.docker': {
      image: 'nginx:1.27',
      limits: { memory: 256 },
      volumes: [{ name: 'alloc', target: '/alloc' }],
    },
    '0.tasks.1.env.SELF': '{starling.host}:{starling.port.http}',
    '0.tasks.1.env.quoted': 'a\tb',
    '0.tasks.1.ports': [
      { name: 'http', container: 80 },
      { name: 'admin', host: 9000 },
      { name: 'admin-udp', host: 9000, protocol: 'udp' },
    ],
    '0.tasks.1.files': [
      {
        path: '/etc/nginx/conf.d/site.conf',
        text: 'server {\n  listen 80;\n}\n',
      },
    ],
    '0.tasks.1.checks': [
      {
        type: 'http',
        port: 'http',
        for: 'readiness',
        path: '/health',
        interval: '10s',
        timeout: '2s',
      },
    ],
    '1.id': 'prod/shop-worker',
    '1.tasks.0.process.command': ['/usr/bin/work', '--node', '{starling.node}'],
    '1.update.parallel': 2,
  }
  for (const [path, value] of Object.entries(expected)) assert.equal(at(jobs, path), value, path)
  assert.equal(
    notes.map(({ place, path }) => `${place} ${path}`),
    [
      'job.hcl:12 job.Shop.datacenters',
      'job.hcl:33 job.Shop.group.web.network.port.http',
      'job.hcl:78 job.Shop.group.web.task.server.resources.cpu',
      'job.hcl:94 job.Shop.group.worker.migrate',
    ],
  )
  assert.is(at(converted(shop, { tag: 'next' }).jobs, '0.tasks.1.docker.image'), 'nginx:next')
})

/** Semicolons stand for line breaks. */
function jobWith({ job = '', group = '', task = 'driver = "docker"; config { image = "a" }' }) {
  return converted(
    `job "j" { ${job}; group "g" { ${group}; task "t" { ${task}; }; }; }`.replaceAll(';', '\n'),
  )
}

const container = 'driver = "docker"; config { image = "a" };'
const batch = 'type = "batch";'
const meanings: [Parameters<typeof jobWith>[0], string, unknown][] = [
  [
    {
      task: 'driver = "docker"; config { image = "a"; port_map { db = 1 } }; resources { network { port "db" {} } }',
    },
    'tasks.0.ports',
    [{ name: 'db', container: 1 }],
  ],
  [
    { job: `${batch} periodic { crons = ["0 3 * * *"]; prohibit_overlap = true }` },
    'schedule',
    { cron: '0 3 * * *', concurrency: 'forbid' },
  ],
  [{ job: `${batch} periodic { cron = "*/5 * * * * *" }` }, 'schedule.cron', '*/5 * * * *'],
  [
    { job: `${batch} parameterized { meta_required = ["day"] }` },
    'tasks.0.env',
    { NOMAD_META_day: '{starling.parameter.day}' },
  ],
  [{ job: 'type = "system"', group: 'count = 1' }, 'count', undefined],
  [
    { job: 'update { max_parallel = 2 }', group: 'update { max_parallel = 3; canary = 1 }' },
    'update',
    { parallel: 3, canary: 1, autoRevert: false },
  ],
  [
    { group: 'restart { attempts = 0; interval = "30m" }' },
    'restart',
    { attempts: 0, window: '30m' },
  ],
  [{ group: 'spread { attribute = "meta.zone" }' }, 'spread', [{ attribute: 'label.zone' }]],
  [
    {
      group: 'volume "v" { type = "host" }',
      task: `${container} volume_mount { volume = "v"; destination = "/v" }`,
    },
    'tasks.0.docker.volumes',
    [{ name: 'v', target: '/v' }],
  ],
  [
    { task: `${container} template { env = true; destination = "e"; data = "A=\\"b c\\"\\nD=e" }` },
    'tasks.0.files',
    [{ path: '/local/e', text: 'A="b c"\nD=e', env: true }],
  ],
  [
    { task: 'driver = "java"; config { jar_path = "a.jar"; jvm_options = ["-Xmx1g"] }' },
    'tasks.0.process.command',
    ['java', '-Xmx1g', '-jar', 'a.jar'],
  ],
]

nomad('blocks become fields of a job', () => {
  for (const [parts, path, value] of meanings) {
    const { jobs, notes } = jobWith(parts)
    assert.equal([at(jobs[0], path), notes.filter((it) => it.isRefusal)], [value, []], path)
  }
})

const refusals: [Parameters<typeof jobWith>[0], RegExp][] = [
  [{ group: 'count = var.n > 1 ? max(1,; 2) : 0' }, /does not compute var.n > 1/],
  [{ group: 'count = var.n' }, /--var n=VALUE/],
  [{ group: 'meta = { for k in ["a"] : k => "}" }' }, /does not compute \{ for/],
  [
    { group: 'constraint { attribute = "meta.a"; operator = "regexp"; value = "a+" }' },
    /no regexp/,
  ],
  [{ group: 'service { connect { sidecar_service {} } }' }, /containers that share one network/],
  [{ task: 'driver = "qemu"' }, /only containers and processes/],
  [{ task: `${container} vault {}` }, /no Vault/],
  [
    { task: `${container} artifact { source = "https://example.com/a.tgz?checksum=md5:0" }` },
    /starling lock/,
  ],
  [
    { task: `${container} template { destination = "a"; data = "{{ nodes }}" }` },
    /no function nodes/,
  ],
]

nomad('what cannot be done without a person says so', () => {
  for (const [parts, text] of refusals)
    assert.match(
      jobWith(parts)
        .notes.flatMap((it) => (it.isRefusal ? it.text : []))
        .join('\n'),
      text,
    )
})

nomad('the JSON of the API gives the same job as HCL', () => {
  const check = { Type: 'tcp', Interval: 10_000_000_000, PortLabel: '', Header: null }
  const task = {
    Name: 't',
    Driver: 'docker',
    Config: { image: 'a', ports: ['db'] },
    Env: { Value: '0' },
    Leader: false,
  }
  const group = {
    ...{ Name: 'g', Count: 0, Volumes: { v: { Name: 'v', Type: 'host' } } },
    Networks: [
      {
        ReservedPorts: [{ Label: 'fixed', Value: 81, To: 0 }],
        DynamicPorts: [{ Label: 'db', To: 6379 }],
      },
    ],
    Services: [{ Name: 'cache', PortLabel: 'db', Checks: [check] }],
    Tasks: [{ ...task, KillTimeout: 5e9, Resources: { MemoryMB: 256 } }],
  }
  const constraint = { LTarget: 'meta.a', RTarget: 'b', Operand: '=' }
  const Job = {
    ID: 'j',
    Name: 'j',
    Version: 3,
    Constraints: [constraint],
    TaskGroups: [group],
    Multiregion: { A: 1 },
  }
  const fromJson = converted(JSON.stringify({ Job }))
  const fromHcl = jobWith({
    job: 'constraint { attribute = "meta.a"; value = "b" }',
    group: `count = 0; volume "v" {}; network { port "fixed" { static = 81 }; port "db" { to = 6379 } }
      service { name = "cache"; port = "db"; check { type = "tcp"; interval = "10s" } }`,
    task: `driver = "docker"; config { image = "a"; ports = ["db"] }; env { Value = 0 }; kill_timeout = "5s"
      resources { memory = 256 }`,
  })
  assert.equal(fromJson.jobs, fromHcl.jobs)
  assert.equal(
    fromJson.notes.map(({ path }) => path),
    [
      'Job.Multiregion',
      'Job.TaskGroups[0].Volumes.v',
      'Job.TaskGroups[0].Networks[0].DynamicPorts[0]',
    ],
  )
})

nomad('a file with a piece cut out is converted or refused, and nothing else', async () => {
  assert.throws(
    () => converted('job "a" {\n  group "b" {\n}'),
    /^job.hcl:3: the \{ of line 1 is not closed/,
  )
  assert.throws(() => converted('job "a" {\n  b = <<END\nc\n}'), /^job.hcl:2: no line with END/)
  assert.throws(() => converted('job "a" {\n  b = 1 /* c\n}'), /^job.hcl:2: this comment is not/)
  const survives = (from: number, length: number) => {
    try {
      converted(shop.slice(0, from) + shop.slice(from + length))
    } catch (error) {
      if (!(error instanceof UnreadableFile)) throw error
    }
  }
  await fc.assert(fc.property(fc.nat(shop.length), fc.nat(40), survives), { numRuns: 50 })
})

nomad.run()
