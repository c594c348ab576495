/** What a Nomad job has at run time: directories, templates, variables and networks. It carries over, or is named. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are texts of HCL
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { formatOfText } from '../../../../node/http/job-file/format-of-text.ts'
import { matchesGlob } from '../../../../protocol/placement/fit/policy/glob.ts'
import { at } from '../compose/project.ts'
import { converted, jobWith, type Parts } from './job.ts'

const meanings = suite('doors/nomad/meanings')

const template = (data: string, more = '', to = 'local/f'): string =>
  `template { destination = "${to}"; data = ${JSON.stringify(data)}; ${more}; };`
const sha256 = 'a'.repeat(64)
const artifact = (name: string, more = ''): string =>
  `artifact { source = "https://example.com/${name}?checksum=sha256:${sha256}"; ${more}; };`
const port = 'network { port "web-ui" { to = 80 }; port "any" {} };'

meanings('a job with shared directories, templates and networks converts cleanly', () => {
  const file = new URL('../../../../scripts/testbed/samples/relay.nomad.hcl', import.meta.url)
  const { jobs, refusals } = converted(readFileSync(file, 'utf8'))
  assert.equal(refusals, [])
  const alloc = { name: 'alloc', target: '/alloc' }
  const expected = {
    '0.volumes.0.directories': ['data', 'logs', 'tmp'],
    '0.tasks.0.docker.volumes': [alloc],
    '0.tasks.0.docker.args.2': `echo 'origin on '"\${node_unique_name}"'' > /alloc/data/index.html`,
    '0.tasks.0.env.node_unique_name': '{starling.node}',
    '0.tasks.1.docker.volumes': [alloc],
    '0.tasks.1.docker.args.3': '/alloc/data',
    '0.services.0.tags': [
      'traefik.http.routers.relay.rule=Host(`origin.example.test`) && PathPrefix(`/api`)',
      'index={starling.slot}',
    ],
    '1.constraints': [{ attribute: 'label.network.lan', operator: 'like', value: '*' }],
    '1.tasks.0.ports.0.bind': '{starling.label.network.lan}',
    '1.tasks.0.startsFirst': true,
    '1.tasks.0.docker.network': 'group',
    '1.tasks.0.docker.volumes.2': { name: 'tunnel-local-site', target: '/www', readOnly: true },
    '1.tasks.0.files.0.path': '/local/site/upstreams.txt',
    '1.tasks.0.files.0.onChange': 'nothing',
    '1.tasks.1.docker.network': 'group',
    '1.tasks.1.files.0.executable': true,
    '1.tasks.1.files.1.onChange': 'restart',
  }
  for (const [path, value] of Object.entries(expected)) assert.equal(at(jobs, path), value, path)
})

meanings('the calls of a template are rewritten', () => {
  const rows: [data: string, more: string, text: string][] = [
    [
      '{{ env "NOMAD_ADDR_any" }} {{- key "a/B" }}',
      '',
      '{starling.host}:{starling.port.any}{starling.var.a-b}',
    ],
    ['{{ range nomadService "a_b" }}{{ end }}', '', '{{ range virtualService "a-b" }}{{ end }}'],
    [
      '{{ range service "v1.a" }}{{ .ServiceMeta.x }}{{ end }}',
      'change_mode = "signal"; change_signal = "SIGHUP"',
      '{{ range service "a" "v1" }}{{ .Meta.x }}{{ end }}',
    ],
    [
      '{{ with secret "kv/a" }}{{ .Data.data.b }}{{ index .Data.data "c" }}{{ end }}',
      '',
      '{{ with (parseJSON {starling.secret.kv-a}) }}{{ .b }}{{ index . "c" }}{{ end }}',
    ],
    [
      '{{ a }}[[ with nomadVar "a" ]][[ .b.Value ]][[ end ]]',
      'left_delimiter = "[["; right_delimiter = "]]"',
      '{{ "{{" }} a }}{{ with (parseJSON {starling.secret.a}) }}{{ .b }}{{ end }}',
    ],
    [
      '{{ range tree "a/b/" }}{{ .Key }}={{ .Value | urlquery }}{{ end }}',
      '',
      '{{ range (keyPairs (parseJSON {starling.var.a-b-tree})) }}{{ .Key }}={{ .Value | urlquery }}{{ end }}',
    ],
    ['{starling.host}', '', '\\{starling.host}'],
  ]
  for (const [data, more, text] of rows) {
    const { jobs, refusals } = jobWith({ group: port, task: template(data, more) })
    assert.equal([at(jobs, '0.tasks.0.files.0.text'), refusals], [text, []], data)
  }
})

const carried: [Parts, path: string, value: unknown][] = [
  [
    { config: 'args = ["${A}", "${B}"]', task: 'env { A = "${NOMAD_TASK_NAME}" }' },
    'tasks.0.docker.args',
    ['t', '${B}'],
  ],
  [
    { config: 'command = "nginx"; args = ["-c", "${meta.conf}"]' },
    'tasks.0.docker.args',
    ['nginx', '-c', '{starling.label.conf}'],
  ],
  [
    {
      group: `${port} service { port = "any"; provider = "nomad"; tags = ["\${NOMAD_PORT_web_ui}"] }`,
    },
    'services',
    [{ name: 'j-g', port: 'any', tags: ['80'], listen: 80 }],
  ],
  [
    { job: 'type = "batch"; periodic { cron = "0/3 * 2/6 * * * *" }' },
    'schedule.cron',
    '0-59/3 * 2-23/6 * * *',
  ],
  [
    { driver: 'raw_exec', config: 'command = "/local/app"' },
    'tasks.0.process.command',
    ['/local/app'],
  ],
  [
    { config: 'args = ["$${A}$(b)$$c", "-${A}"]', task: template('A=1', 'env = true') },
    'tasks.0.docker.args',
    ['$(A)$$(b)$$$$c', '-$(A)'],
  ],
  [
    {
      job: 'datacenters = ["eu"]',
      group: `${port} service { port = "any"; tags = ["\${NOMAD_DC}:\${NOMAD_PORT_any}"] }`,
    },
    'services.0.tags',
    ['eu:{starling.port.any}'],
  ],
  [
    { group: 'constraint { attribute = "meta.a"; set_contains = "b,c" }' },
    'constraints.1',
    { attribute: 'label.a', operator: 'like', value: '*c*' },
  ],
  [
    { task: 'env { A = base64encode(upper("a")); B = "-${lower("B")}" }' },
    'tasks.0.env',
    { A: 'QQ==', B: '-b' },
  ],
  [
    { config: 'args = ["on ${node.unique.name}"]' },
    'tasks.0.docker.args',
    ['on $(node_unique_name)'],
  ],
  [{ group: 'volume "v" {}' }, 'tasks.0.docker.volumes', []],
  [
    {
      group: 'volume "v" { read_only = true }',
      task: 'volume_mount { volume = "v"; destination = "/v" }',
    },
    'tasks.0.docker.volumes.0.readOnly',
    true,
  ],
  [
    { config: 'volumes = ["../alloc/data:/d"]' },
    'tasks.0.docker.volumes',
    [{ name: 'alloc', target: '/d', subPath: 'data' }],
  ],
  // Writing the file would replace the one in the directory of the host.
  [
    { config: 'volumes = ["/srv:/data", "local/f:/data/f"]', task: template('a') },
    'tasks.0.docker.directories',
    [{ target: '/data/f', subPath: 'file', files: [{ as: 'file', text: 'a' }] }],
  ],
  [
    { config: 'volumes = ["local/a.war:/apps/b.war"]', task: artifact('a.war') },
    'tasks.0.artifacts',
    [{ source: 'https://example.com/a.war', sha256, destination: '/apps/b.war' }],
  ],
  [{ task: 'artifact { source = "https://example.com/a" }' }, 'tasks.0.artifacts.0.sha256', 'auto'],
  ...[
    [
      'git::https://example.com/a.git//conf/?ref=v1&depth=1',
      'git+https://example.com/a.git#v1:conf',
    ],
    ['github.com/team/a', 'git+https://github.com/team/a.git'],
    ['github.com/team/a.git//etc/ldap', 'git+https://github.com/team/a.git#:etc/ldap'],
    ['git@example.com:team/a.git?ref=main', 'git+ssh://git@example.com/team/a.git#main'],
  ].map(([written, source]): (typeof carried)[number] => [
    { task: `artifact { source = "${written}" }` },
    'tasks.0.artifacts',
    [{ source, sha256: 'auto', destination: '/local/' }],
  ]),
  [
    {
      task: `artifact { source = "https://example.com/a"; options { checksum = "md5:${'A'.repeat(32)}" } }`,
    },
    'tasks.0.artifacts.0.sha256',
    `auto:md5:${'a'.repeat(32)}`,
  ],
  [
    { config: 'volumes = ["local/conf/a.yml:/etc/a.yml:ro"]', task: artifact('a.zip') },
    'tasks.0.artifacts.1',
    {
      source: 'https://example.com/a.zip',
      sha256,
      destination: '/etc/a.yml',
      mount: { subPath: 'conf/a.yml' },
    },
  ],
  [
    { group: port, task: 'env { A = "${NOMAD_PORT_none}" }' },
    'tasks.0.env.A',
    '${NOMAD_PORT_none}',
  ],
  [
    { task: artifact('${attr.cpu.arch}') },
    'tasks.0.artifacts.0.source',
    'https://example.com/amd64',
  ],
  [
    { task: artifact('${attr.cpu.arch}') },
    'constraints',
    [{ attribute: 'label.cpu.arch', operator: '=', value: 'amd64' }],
  ],
  [
    {
      job: 'constraint { attribute = "${attr.cpu.arch}"; value = "arm64" }',
      config: 'image = "a:${attr.cpu.arch}"',
    },
    'tasks.0.docker.image',
    'a:arm64',
  ],
  [{ task: artifact('a.zip') }, 'tasks.0.artifacts.0.destination', '/local/'],
  [{ task: artifact('a.zip', 'options { archive = false }') }, 'tasks.0.artifacts.0.unpack', false],
  [
    {
      driver: 'exec',
      config: 'command = "app"; args = ["-c=/local/f", "/alloc/data"]',
      task: artifact('app'),
    },
    'tasks.0.process.command',
    ['./local/app', '-c=local/f', '{starling.volume.alloc}/data'],
  ],
]

meanings('paths and variables keep their meaning', () => {
  for (const [parts, path, value] of carried) {
    const { jobs, refusals } = jobWith(parts)
    assert.equal([at(jobs[0], path), refusals], [value, []], JSON.stringify(parts))
  }
})

const refused: [Parts, RegExp][] = [
  [{ config: 'network_mode = "container:vpn"' }, /only a private network in its own job/],
  [
    { group: `${port} service { port = "any"; name = "\${NOMAD_ALLOC_ID}" }` },
    /differs between instances/,
  ],
  [
    { driver: 'exec', config: 'command = "${A}"', task: template('A=1', 'env = true') },
    /comes from a template/,
  ],
  [{ config: 'args = ["sh", "-c", "cat /alloc/logs/t.stdout.0"]' }, /not in alloc\/logs/],
  [{ config: 'volumes = ["local/none.conf:/a"]' }, /No template or artifact/],
  [
    { driver: 'exec', config: 'command = "sh"; args = ["-c", "cat /local/f"]' },
    /working directory/,
  ],
  [{ task: template('{{ with secret "db/creds/app" }}{{ end }}') }, /Vault generates/],
  [{ task: template('{{ range service "a@dc2" }}{{ end }}') }, /cannot answer a@dc2/],
  [{ task: template('{{ range service "v1.a" }}{{ end }}') }, /also without the tag v1/],
  [{ task: template('{{ range service "a" }}{{ .Node }}{{ end }}') }, /no field Node/],
  [{ task: template('{{ key "a" }}', 'change_mode = "script"') }, /instead of a script/],
  [{ job: 'type = "batch"; periodic { cron = "61 * * * *" }' }, /schedule.cron/],
  [{ job: 'type = "batch"; periodic { cron = "1 2 3 4 5 2030" }' }, /no field for the year/],
  [{ task: template('{{ range ls "a" }}{{ .Path }}{{ end }}') }, /no field Path/],
  [{ config: 'privileged = true', task: 'csi_plugin { id = "a" }' }, /no CSI/],
  [{ config: 'runtime = "runsc"' }, /default runtime/],
  [{ task: 'dynamic "env" { for_each = ["a"]; content { A = "b" } }' }, /dynamic blocks/],
  [{ config: 'image = "${artifact.image}"' }, /docker.image has a variable/],
  [{ job: 'vault {}' }, /no Vault/],
  [
    {
      job: 'type = "batch"; parameterized { meta_optional = ["a"] }',
      task: 'env { A = "${NOMAD_META_a}" }',
    },
    /Make the parameter required/,
  ],
  [{ task: artifact('a', 'headers { Authorization = "a" }') }, /starling push/],
  [{ task: 'artifact { source = "github.com/team/a//b.conf"; mode = "file" }' }, /one directory/],
  [
    { config: 'volumes = ["local/a.yml:/a.yml"]', task: artifact('a.zip') + artifact('b.zip') },
    /No template or artifact/,
  ],
  [
    {
      job: 'constraint { attribute = "${attr.cpu.arch}"; operator = "!="; value = "amd64" }',
      task: artifact('${attr.cpu.arch}'),
    },
    /differs between instances/,
  ],
  // The missing checksum does not hide this.
  [{ task: 'artifact { source = "https://example.com/a" }; kill_signal = "SIGFLY"' }, /stopSignal/],
  [
    { task: [1, 2, 3, 4, 5].map((i) => template('a'.repeat(15_000), '', `local/${i}`)).join('') },
    /at most 64 KiB/,
  ],
]

meanings('a regular expression carries over if a glob matches the same', () => {
  const values = ['web', 'web1', 'a-web', 'web.eu', 'webxeu', 'db', 'db-2', 'pi-3', 'pi-', '']
  const convertible = ['web', '^web$', '^web|db$', '^(web|db)$', 'web\\.eu', 'web.eu', '^pi-.+']
  const of = (pattern: string) =>
    jobWith({ group: `constraint { attribute = "meta.a"; regexp = ${JSON.stringify(pattern)} }` })
  for (const pattern of [...convertible, '^(pi|db)-.*$']) {
    const glob = at(of(pattern).jobs, '0.constraints.0.value') as string
    const expected = values.filter((value) => new RegExp(pattern).test(value))
    assert.equal(
      values.filter((value) => matchesGlob(glob, value)),
      expected,
      pattern,
    )
  }
  for (const pattern of ['a+', '[ab]', '(a|.)*', 'a.(*)', '\\d', '(?i)a', 'a|(b)', 'a\\|b'])
    assert.match(of(pattern).refusals.join(), /no regexp/, pattern)
})

meanings('blanks may follow the marker of a heredoc, and nothing else', () => {
  const after = (rest: string) => jobWith({ task: `env { A = <<EOF${rest};b;EOF ;}` })
  for (const rest of ['', '  ', '\t\r']) assert.is(at(after(rest).jobs, '0.tasks.0.env.A'), 'b\n')
  assert.throws(
    () => after(' a'),
    /job.hcl:\d+: a heredoc begins with <<NAME at the end of its line/,
  )
})

meanings('a job without a usable name has to get one', () => {
  const task = { Name: 't', Driver: 'docker', Config: { image: 'a' } }
  for (const ID of [undefined, '', 'сайт']) {
    const text = JSON.stringify({ Job: { ID, TaskGroups: [{ Name: 'g', Tasks: [task] }] } })
    assert.match(converted(text).refusals.join(), /needs a name/)
  }
})

meanings('an indented job is recognised, unless it is a text in YAML', () => {
  const job = '  job "a" {\n  }\n'
  assert.is(formatOfText(`# Note: a comment\n${job}`), 'nomad')
  assert.is(formatOfText(`id: a\ntasks: []\nx-note: |\n${job}`), undefined)
})

meanings('uuidv4 gives each conversion a value of its own', () => {
  const labels = (): unknown =>
    at(jobWith({ job: 'meta { a = "${uuidv4()}"; b = uuidv4() }' }).jobs, '0.labels')
  assert.match(JSON.stringify(labels()), /^{"a":"[\da-f-]{36}","b":"[\da-f-]{36}"}$/)
  assert.not.equal(labels(), labels())
})

meanings('a variable can name the file of a template', () => {
  const { jobs } = converted(`variable "path" { default = "${import.meta.filename}" }
    job "j" { task "t" { template { data = file(var.path) } } }`)
  assert.match(String(at(jobs, '0.tasks.0.files.0.text')), /^\/\*\* What a Nomad job has/)
})

meanings('what would change its meaning has to be edited', () => {
  for (const [parts, text] of refused) assert.match(jobWith(parts).refusals.join('\n'), text)
})

meanings.run()
