/** What the fields of a Compose service become. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { KnownImage } from '../../../../node/compat/compose/stack.ts'
import { at, translated } from './project.ts'

const stacks = suite('doors/compose/translate')

/** The service `a` has the fields. `rest` are further services, and `top` further fields of the file. */
function stackWith(fields: string, rest = '', top = '', options = {}) {
  const text = `services:\n  a: { image: a, ${fields} }\n  ${rest}\n${top}`
  const files = {
    'compose.yaml': text,
    'key.txt': 'the key',
    'a.env': 'A=file\nB=file',
    'conf/x.conf': 'to b:81',
  }
  const { jobs, notes } = translated({ ...files, 'src/main.py': 'app.run(port=5001)' }, options)
  return { job: jobs.find(({ service }) => service === 'a')!, jobs, notes }
}

const docker = 'tasks.0.docker'
const reserving = (what: string) => `deploy: { resources: { reservations: { ${what} } } }`
const meanings: [fields: string, path: string, value: unknown][] = [
  ['env_file: a.env, environment: [B=own, NONE]', 'tasks.0.env', { A: 'file', B: 'own' }],
  ['environment: { A: "{starling.host}" }', 'tasks.0.env.A', '\\{starling.host}'],
  ['entrypoint: ""', `${docker}.entrypoint`, ['']],
  ['cap_drop: [cap_mknod], cap_add: []', `${docker}.capabilities`, { drop: ['MKNOD'] }],
  ['security_opt: [no-new-privileges]', `${docker}.noNewPrivileges`, true],
  ['tmpfs: "/run:size=8m"', `${docker}.tmpfs`, [{ target: '/run', size: 8 }]],
  [
    'devices: ["/dev/a:/dev/b:r"]',
    `${docker}.devices`,
    [{ source: '/dev/a', target: '/dev/b', readOnly: true }],
  ],
  [
    'logging: { options: { max-size: 1g, max-file: "2" } }',
    `${docker}.logs`,
    { size: 1024, files: 2 },
  ],
  ['extra_hosts: ["x:10.0.0.1"]', `${docker}.hosts`, [{ name: 'x', address: '10.0.0.1' }]],
  ['stop_grace_period: 1m30s', 'tasks.0.stopGrace', '90s'],
  ['init: true', `${docker}.limits`, { memory: 0 }],
  ['mem_limit: 1.5g, cpus: 0.5', `${docker}.limits`, { cpu: 500, memory: 1536 }],
  [
    'deploy: { resources: { reservations: { cpus: "2", memory: 1G } } }',
    'tasks.0.resources',
    { cpu: 2000, memory: 1024 },
  ],
  ['cpu_quota: 25000, cpu_period: 50000', `${docker}.limits.cpu`, 500],
  ['cpu_shares: 2048', 'tasks.0.resources', { cpu: 200 }],
  [
    reserving('devices: [{ capabilities: [gpu], count: 2 }, { capabilities: [tpu], count: 1 }]'),
    'tasks.0.resources',
    { gpu: 2, devices: { tpu: 1 } },
  ],
  [
    reserving('generic_resources: [{ discrete_resource_spec: { kind: cores, value: 2 } }]'),
    'tasks.0.resources',
    { cores: 2 },
  ],
  [
    'ports: ["3000-3001:4000-4001"]',
    'tasks.0.ports.1',
    { name: 'tcp-4001', container: 4001, host: 3001 },
  ],
  ['ports: ["80:80", "81:80"], expose: [80]', 'services', [{ name: 'a', port: 'tcp-80' }]],
  [
    'ports: [{ target: 53, protocol: udp }]',
    'tasks.0.ports',
    [{ name: 'udp-53', container: 53, protocol: 'udp' }],
  ],
  ['healthcheck: { test: "a | b" }', 'tasks.0.checks.0.command', ['/bin/sh', '-c', 'a | b']],
  ['healthcheck: { test: [CMD, a] }', 'tasks.0.checks.0.for', 'readiness'],
  ['healthcheck: { test: [CMD, a], start_period: 10m }', 'update.healthyDeadline', '930s'],
  ['healthcheck: { test: [CMD, a], retries: 99999999 }', 'update.healthyDeadline', '8760h'],
  ['healthcheck: { interval: 1s }', 'tasks.0.checks.0.type', 'image'],
  ['healthcheck: { test: [NONE] }', 'tasks.0.checks', undefined],
  ['restart: "no"', 'type', 'batch'],
  ['restart: "on-failure:4"', 'restart', { attempts: 4 }],
  ['restart: on-failure, expose: [1]', 'type', undefined],
  ['deploy: { mode: global }, volumes: [/proc:/host]', 'constraints', undefined],
  ['deploy: { replicas: 3, update_config: { parallelism: 0 } }', 'update.parallel', 3],
  [
    'deploy: { placement: { constraints: [node.labels.a != b] } }',
    'constraints',
    [{ attribute: 'label.a', operator: '!=', value: 'b' }],
  ],
  ['volumes: [./x:/x]', 'constraints', [{ attribute: 'node.name', operator: '=', value: 'n1' }]],
  ['volumes: [/etc/localtime:/etc/localtime:ro]', 'constraints', undefined],
]

stacks('fields become those of a job', () => {
  for (const [fields, path, value] of meanings) {
    const { job, notes } = stackWith(fields)
    assert.equal([at(job.job, path), notes.filter((it) => it.isRefusal)], [value, []], fields)
  }
})

const refusals: [fields: string, path: string, text: RegExp][] = [
  ['ports: ["1-99:1-99"]', 'ports[0]', /at most 32 ports/],
  ['ports: [http]', 'ports[0]', /must be a port such as/],
  ['volumes: [data:/data]', 'volumes[0]', /no volume data/],
  ['volumes_from: [b]', 'volumes_from', /List them/],
  ['env_file: none.env', 'env_file', /none.env does not exist/],
  ['secrets: [none]', 'secrets[0]', /Add it to the secrets/],
  ['depends_on: [none]', 'depends_on[0]', /no service none/],
  ['depends_on: [a]', 'depends_on[0]', /a → a/],
  ['read_only: maybe', 'read_only', /true or false/],
  ['security_opt: ["seccomp=strict.json"]', 'security_opt[0]', /--unrestricted/],
  ['tmpfs: ["/tmp:ro"]', 'tmpfs[0]', /--unrestricted/],
  ['extends: a', 'extends', /in a cycle/],
  ['cap_add: [FLY]', '', /not translate to a valid job.*capabilities.add/],
]

stacks('a refusal names the file, the line and the field', () => {
  for (const [fields, path, text] of refusals) {
    const [refusal] = stackWith(fields).notes.filter(({ isRefusal }) => isRefusal)
    assert.is(refusal?.path, ['services.a', path].filter(Boolean).join('.'), fields)
    assert.match(refusal!.text, text)
    assert.match(refusal!.place!, /compose\.yaml:2$/)
  }
})

stacks('no field is dropped silently, wherever it is', async () => {
  const places = [
    ...[
      'services.a',
      'services.a.deploy',
      'services.a.deploy.resources.limits',
      'services.a.build',
    ],
    ...[
      'services.a.healthcheck',
      'services.a.depends_on.b',
      'services.a.networks.n',
      'services.a.logging',
    ],
    ...[
      'services.a.volumes.0',
      'services.a.ports.0',
      'services.a.secrets.0',
      'volumes.v',
      'networks.n',
      'secrets.s',
    ],
  ]
  const isReported = (place: string, name: string) => {
    const a = {
      ...{
        build: {},
        deploy: { resources: { limits: {} } },
        healthcheck: { test: 'true' },
        logging: {},
      },
      ...{
        depends_on: { b: {} },
        networks: { n: {} },
        ports: [{ target: 1 }],
        secrets: [{ source: 's' }],
      },
      volumes: [{ type: 'volume', source: 'v', target: '/v' }],
    }
    const b = { image: 'b', expose: [1], networks: ['n'] }
    const file = {
      services: { a, b },
      volumes: { v: {} },
      networks: { n: {} },
      secrets: { s: { content: 's' } },
    }
    Object.assign(at(file, place) as object, { [name]: { deep: 1 }, 'x-own': 1 })
    const paths = translated(JSON.stringify(file)).notes.map(({ path }) => path)
    assert.equal(paths, [`${place.replace('.0', '[0]')}.${name}`])
  }
  const names = fc.stringMatching(/^new_[a-z]{1,8}$/)
  const examples = places.map((place): [string, string] => [place, 'new_field'])
  await fc.assert(fc.property(fc.constantFrom(...places), names, isReported), {
    examples,
    numRuns: 20,
  })
})

const image: KnownImage = {
  id: 'sha256:1',
  ports: [],
  volumes: [],
  command: [],
  env: {},
  hasHealthcheck: false,
  isFromRegistry: true,
}

const calls: [ofA: string, ofB: string, image: Partial<KnownImage>, ports: string][] = [
  ['', '', { ports: ['5432/tcp', '53/udp'] }, 'tcp-5432 udp-53'],
  ['environment: ["URL=x://u:p@b:1234/db"]', '', {}, 'tcp-1234'],
  ['environment: [DB_HOST=b, DB_PORT=33]', '', {}, 'tcp-33'],
  ['command: wget http://b/page', '', {}, 'tcp-80'],
  ['command: nc Other_Name 99', 'container_name: Other_Name', {}, 'tcp-99'],
  ['volumes: [./conf:/conf]', '', {}, 'tcp-81'],
  ['', 'command: serve --bind 0.0.0.0:8000', {}, 'tcp-8000'],
  ['', 'build: src', {}, 'tcp-5001'],
  ['', '', { command: ['httpd', '-p', '8080'], env: { PORT: '3000' } }, 'tcp-8080 tcp-3000'],
  ['command: run web:80 /b:81 a.b:82 b:1.2', '', {}, ''],
]

stacks('a name leads to the ports that nobody has declared', () => {
  for (const [ofA, ofB, facts, expected] of calls) {
    const images = new Map([['b', { ...image, ...facts }]])
    const { job } = stackWith(ofA, `b: { image: b, ${ofB} }`, '', { images }).jobs[1]!
    const services = (job.services ?? []) as { name: string; port: string }[]
    assert.is(
      services.flatMap(({ name, port }) => (name === 'b' ? port : [])).join(' '),
      expected,
      ofA + ofB,
    )
  }
})

stacks('a VOLUME of the image is kept, unless the file mounts something there', () => {
  const images = new Map([['a', { ...image, volumes: ['/var/db/', '/run'] }]])
  assert.equal(at(stackWith('tmpfs: /run', '', '', { images }).job.job, 'volumes'), [
    { name: 'at-var-db', size: 1024 },
  ])
})

stacks('without `restart` a command runs once, and a misspelt field is refused', () => {
  assert.is(stackWith('command: seed').job.job.type, 'batch')
  assert.is(stackWith('command: work, restart: always').job.job.type, undefined)
  const [note] = stackWith('restart: always, enviroment: [A=1]').notes
  assert.ok(note?.isRefusal && /Did you mean environment/.test(note.text))
})

stacks('the three conditions become what a job waits for', () => {
  const conditions = ['started', 'healthy', 'completed_successfully']
  const wishes = conditions.map((each, i) => `${'bcd'[i]}: { condition: service_${each} }`)
  const others = 'b: { image: b }\n  c: { image: c }\n  d: { image: d }'
  const { job, jobs } = stackWith(`depends_on: { ${wishes} }`, others)
  assert.equal([job.job.needs, job.job.after], [['shop/b', 'shop/c'], { jobs: ['shop/d'] }])
  assert.equal(
    jobs.map(({ service }) => service),
    ['b', 'c', 'd', 'a'],
  )
  assert.equal(
    [at(jobs, '1.job.tasks.0.checks.0.type'), at(jobs, '2.job.type')],
    ['image', 'batch'],
  )
  const { notes } = stackWith(`depends_on: { ${wishes} }`, others, '', {
    images: new Map([['c', image]]),
  })
  assert.match(notes.find(({ isRefusal }) => isRefusal)!.text, 'c has no healthcheck')
})

stacks('a volume belongs to its job, unless several containers have it or have had it', () => {
  const [own, top] = ['volumes: [v:/v]', 'volumes: { v: }']
  const alone = stackWith(own, '', top).job
  assert.equal([alone.job.volumes, alone.isAtHome], [[{ name: 'v', size: 1024 }], false])
  const shared = [
    stackWith(own, `b: { image: b, ${own}, profiles: [off] }`, top),
    stackWith(`${own}, scale: 2`, '', top),
    stackWith(own, '', top, { engineVolumes: ['shop_v'] }),
  ]
  for (const { job } of shared)
    assert.equal([job.job.volumes, job.engineVolumes, job.isAtHome], [undefined, ['shop_v'], true])
  const elsewhere = `${own}, scale: 2, deploy: { placement: { constraints: [node.hostname == n2] } }`
  assert.match(
    stackWith(elsewhere, '', top).notes.find(({ isRefusal }) => isRefusal)!.text,
    '--node n2',
  )
  const external = stackWith(own, '', 'volumes: { v: { external: true } }').job
  assert.equal([at(external.job, `${docker}.mounts.0.source`), external.engineVolumes], ['v', []])
})

stacks('the value of a secret is not in the job', () => {
  const { stack } = translated({
    'compose.yaml':
      'services: { a: { image: a, secrets: [My_Key] } }\nsecrets: { My_Key: { file: key } }',
    key: 'open sesame',
  })
  assert.equal([...stack.jobs[0]!.secrets], [['shop/compose/my-key', 'open sesame']])
  assert.not.match(JSON.stringify(stack.jobs[0]!.job), 'sesame')
  assert.is(at(stack.jobs[0]!.job, `${docker}.directories.0.target`), '/run/secrets/My_Key')
})

stacks('networks and addresses are refused only where they keep something apart', () => {
  const top = 'networks: { n: , m: , closed: { internal: true } }'
  const rows: [ofA: string, ofB: string, options: object, isRefused: boolean][] = [
    ['networks: [n, m]', 'networks: [m]', {}, false],
    ['networks: [n]', 'networks: [m]', {}, true],
    ['', 'networks: [m]', {}, true],
    ['networks: [n, closed]', 'networks: [m, closed]', {}, false],
    ['networks: [n, closed]', 'networks: [closed]', {}, true],
    ['networks: [closed]', 'networks: [m]', { isUnrestricted: true }, false],
    ['ports: ["[::1]:80:80"]', '', {}, false],
    ['ports: ["[::1]:80:80"]', 'depends_on: [a]', {}, true],
    ['ports: ["[::1]:80:80"]', 'depends_on: [a]', { hasMesh: true }, false],
    ['ports: ["localhost:80:80"]', '', { hasMesh: true }, true],
    ['ports: ["127.0.0.1:80:80"]', '', { isLoopback: true }, false],
    ['ports: ["0.0.0.0:80:80"]', '', {}, false],
  ]
  for (const [ofA, ofB, options, isRefused] of rows) {
    const { notes } = stackWith(ofA, `b: { image: b, ${ofB} }`, top, options)
    assert.is(
      notes.some(({ isRefusal }) => isRefusal),
      isRefused,
      `${ofA} | ${ofB}`,
    )
  }
})

stacks('with the mesh, networks that keep something apart become policies', () => {
  const top = 'networks: { n: , m: , closed: { internal: true } }'
  const jobOf = (ofA: string, ofB: string) => {
    const { job, notes } = stackWith(ofA, `b: { image: b, ${ofB} }`, top, { hasMesh: true })
    assert.not([...notes, ...job.notes].some(({ isRefusal }) => isRefusal))
    return job.job
  }
  const only = (...values: string[]) => ({
    peers: [{ match: [{ key: 'starling/job', operator: 'in', values }] }],
  })
  assert.is(jobOf('networks: [n, m]', 'networks: [m]').network, undefined)
  const apart = jobOf('networks: [n], ports: [80], expose: [81]', 'networks: [m]')
  assert.equal(apart.network, { ingress: [only('a'), { ports: [{ name: 'tcp-80' }] }] })
  assert.equal(
    [at(apart, 'tasks.0.ports.0.public'), at(apart, 'tasks.0.ports.1.public')],
    [true, undefined],
  )
  const { network } = jobOf('networks: [closed]', 'networks: [m, closed]')
  assert.equal(network, { ingress: [only('a', 'b')], egress: [only('a', 'b')] })
})

stacks('ports keep their addresses, and names their dots', () => {
  const { jobs, notes } = translated(
    `services:
      a.b:
        image: a
        hostname: Mail.Example.com
        tmpfs: ['/tmp:noexec']
        ports: ['\${BIND:-}:80:80', '127.0.0.1::81', '192.0.2.1:82:82', '[::1]:82:82']`,
    { hasMesh: true },
  )
  const { job } = jobs[0]!
  assert.equal(at(job, 'tasks.0.ports'), [
    { name: 'tcp-80', container: 80, host: 80 },
    { name: 'tcp-81', container: 81, bind: '127.0.0.1' },
    { name: 'tcp-82', container: 82, host: 82, bind: '192.0.2.1' },
  ])
  assert.equal(at(job, 'services.0.aliases'), ['a.b', 'mail.example.com'])
  assert.is(at(job, 'constraints.0.value'), 'n1')
  assert.is(at(job, 'tasks.0.docker.tmpfs.0.noExec'), true)
  assert.equal(
    notes.map(({ text }) => text),
    ['This port opens at 192.0.2.1, and is left out for ::1.'],
  )
})

stacks.run()
