/** Placeholders, and what a submission says of commands that wait for a shell, as a table. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { jobSchema } from '../../../../protocol/records/job/job.ts'
import { variableOf } from '../../../../protocol/records/job/placeholder.ts'

const test = suite('submission')

function jobOf(task: object): object {
  return {
    id: 'web',
    tasks: [
      { name: 'main', ports: [{ name: 'http' }], env: { GREETING: 'hi' }, ...task },
      { name: 'other', process: { command: ['x'] }, ports: [{ name: 'http-admin' }] },
    ],
  }
}

function complaintsOf(task: object, services: readonly object[] = []): string[] {
  const checked = check(submittedJobSchema, { ...jobOf(task), services })
  return checked.ok ? [] : checked.issues.map(({ path, message }) => `${path}: ${message}`)
}

/** What the submission says of the last word; undefined where it is taken. */
const commands: [command: string[], complaint?: RegExp][] = [
  [['server', '--port', '{starling.port.http}']],
  [['server', '--listen=[::]:{starling.port.http},{starling.port.http-admin}']],
  [['erl', '-name', 'shop@{starling.host}']],
  [
    ['server', '{starling.prot.http}'],
    /there is no .*did you mean \{starling.port.http\}\? There are job/,
  ],
  [['server', '{starling.PORT_HTTP}'], /did you mean \{starling.port.http\}\?/],
  [['server', '{{starling.port.http}}'], /there is no \{\{starling.port.http\}; did you mean \{s/],
  [['server', '$' + '{starling.port.http}'], /did you mean \{starling.port.http\}/],
  [['server', '{Starling.Slot}'], /did you mean \{starling.slot\}/],
  [['python3', '-m', 'http.server', '$PORT_HTTP']],
  [['server', '--port=$' + '{PORT_HTTP}']],
  [['server', '--port=$(PORT_HTTP_ADMIN)'], /write \{starling.port.http-admin\}/],
  [['server', 'http://$HOST:80/']],
  [['server', '$STARLING_NODE']],
  [['bash', 'start.sh', '$PORT_HTTP']],
  // Programs, which know their own signs; and names that are none of ours.
  [['sh', '-c', 'exec server --port $PORT_HTTP']],
  [['env', 'A=1', 'bash', '-lc', 'echo$' + '{HOST}']],
  [['/usr/bin/env', '-S', 'bash -c "server $PORT_HTTP"']],
  [['busybox', 'sh', '-ec', './run-$HOST']],
  [['awk', '{ print $HOST }']],
  [['perl', '-e', 'print$HOST']],
  [['python3', '-c', 'print(f"{starling.slots}")']],
  [['sh', '-c', '{ starling ps; }']],
  [['curl', '-w', '%{http_code}', 'x']],
  [['server', '$GREETING', '$HOME', '$$', '$1', '{starling}', '{{.ID}}']],
  [['sh', '-c', 'server {starling.port.http}'], /the text of a program; it has \$PORT_HTTP/],
  [['sh', '-c', 'run-{starling.slot}'], /the text of a program; it has \$STARLING_SLOT/],
  [['python3', '-c', 'serve({starling.port.http})'], /the text of a program/],
]

for (const [command, complaint] of commands)
  test(`command: ${command.join(' ')}`, () => {
    const last = command.length - 1
    const ways: [path: string, task: object][] = [
      [`process.command[${last}]`, { process: { command } }],
      [
        `docker.args[${last - 1}]`,
        { docker: { image: 'x', entrypoint: command.slice(0, 1), args: command.slice(1) } },
      ],
      [
        `checks[0].command[${last}]`,
        { process: { command: ['x'] }, checks: [{ type: 'command', command }] },
      ],
    ]
    for (const [path, task] of ways) {
      const found = complaintsOf(task)
      if (complaint === undefined) assert.equal(found, [])
      else {
        assert.is(found.length, 1, found.join('\n'))
        assert.ok(found[0]!.startsWith(`tasks[0].${path}: `), found[0])
        assert.match(found[0]!, complaint)
      }
    }
  })

test('only a container has ports of its own', () => {
  const command = ['server', '{starling.containerPort.http}']
  assert.match(complaintsOf({ process: { command } })[0]!, /there is no/)
  assert.equal(complaintsOf({ docker: { image: 'x', args: command } }), [])
})

test('a value of env may be anything, but for a placeholder that there is not', () => {
  const process = { command: ['x'] }
  const values = ['a $HOST b', '$(id)', '{"port": {starling.port.http}}', '{starling.host}:80']
  const env = Object.fromEntries(values.map((value, i) => [`V${i}`, value]))
  assert.equal(complaintsOf({ process, env }), [])
  assert.match(
    complaintsOf({ process, env: { A: '{starling.nod}' } })[0]!,
    /env.A: .*starling.node/,
  )
})

test('elsewhere nothing is filled in, which is said', () => {
  const docker = {
    image: 'x:{starling.slot}',
    mounts: [{ source: '/srv/{starling.slot}', target: '/d' }],
  }
  const found = complaintsOf({ docker })
  assert.equal(
    found.map((each) => each.split(':')[0]),
    ['tasks[0].docker.image', 'tasks[0].docker.mounts[0].source'],
  )
})

test('texts of files are filled in, and each file has a place that the task reaches', () => {
  const text = 'peers={starling.peers.http}'
  const program = { process: { command: ['x'] }, ports: [{ name: 'http' }] }
  const paths = (files: object[], task: object = program) => complaintsOf({ ...task, files })
  assert.equal(paths([{ path: 'conf/server.conf', text }]), [])
  assert.match(paths([{ path: 'a', text: '{starling.peers.htp}' }])[0]!, /did you mean/)
  for (const path of ['/etc/x', '../x', 'a/../../x', 'conf/'])
    assert.match(paths([{ path, text }])[0]!, /^tasks\[0\]\.files\[0\]\.path: must/, path)
  const container = { docker: { image: 'x' }, ports: [{ name: 'http' }] }
  assert.match(paths([{ path: 'x', text }], container)[0]!, /absolute path/)
  assert.equal(paths([{ path: '/etc/x', text }], container), [])
})

/** What the submission says of a file with these fields; undefined where it is taken. */
const files: [file: object, complaint?: RegExp][] = [
  [{ text: 'limit={starling.var.shop/limits/burst}', onChange: 'restart' }],
  [{ text: 'password={starling.secret.shop/db}', onChange: 'signal', signal: 'SIGUSR1' }],
  [{ text: '\\{starling.port.nothing} stays, {starling.port.http} does not' }],
  [
    { text: '{starling.var.Limits}' },
    /text: \{starling.var.Limits\} has an invalid name: it must be lower/,
  ],
  [{ text: 'db={starling.service.cart-db},{starling.endpoints.cart-db}' }],
  [{ text: '{starling.vars.limits}' }, /there is no \{starling.vars.limits\}/],
  [{ text: '{starling.peers.http}', onChange: 'restart' }, /onChange: must be signal or nothing/],
  [{ text: '{starling.endpoints.db}', onChange: 'restart' }, /onChange: must be signal or nothing/],
  [{ text: 'x', signal: 'SIGHUP' }, /signal: is only for a file with onChange: signal/],
  [{ path: './conf//a', text: 'x' }, /files\[1\].path: is already the path of files\[0\]: conf\/a/],
  [{ path: 'lib/one.jar', text: 'x' }, /files\[1\].path: is already the path of artifacts\[0\]:/],
]

for (const [file, complaint] of files)
  test(`file: ${JSON.stringify(file)}`, () => {
    const sha256 = '0'.repeat(64)
    const [found, ...others] = complaintsOf({
      process: { command: ['x'] },
      ports: [{ name: 'http' }],
      artifacts: [
        { source: 'https://example.com/one.jar', sha256, destination: 'lib/one.jar' },
        { source: 'https://example.com/one.zip', sha256, destination: 'lib' },
        { source: 'https://example.com/two.zip', sha256, destination: 'lib' },
      ],
      files: [
        { path: 'conf/a', text: 'x' },
        { path: 'b', ...file },
      ],
    })
    if (complaint === undefined) assert.is(found, undefined)
    else assert.match(found ?? '', complaint)
    assert.equal(others, [])
  })

test('of two artifacts with one name in one directory the task would get only the first', () => {
  const complaints = (destination: string, name: string) =>
    complaintsOf({
      process: { command: ['x'] },
      artifacts: [
        { source: 'https://a.example/1/app.jar', sha256: '0'.repeat(64), destination: 'lib/' },
        { source: `https://b.example/2/${name}?x`, sha256: '1'.repeat(64), destination },
      ],
    })
  assert.match(complaints('lib', 'x.jar')[0] ?? 'none', /none/)
  assert.match(
    complaints('./lib/', 'app.jar')[0]!,
    /is already the path of artifacts\[0\]: lib\/app.jar/,
  )
  assert.equal(complaints('other/', 'app.jar'), [])
})

test('variables are filled into env, secrets are its values, and commands have neither', () => {
  const process = { command: ['x'] }
  assert.equal(complaintsOf({ process, env: { A: 'to {starling.var.shop/mail}' } }), [])
  assert.match(
    complaintsOf({ process, env: { A: '{starling.secret.db}' } })[0]!,
    /env.A: gets a secret with \{ secret: db \}/,
  )
  for (const kind of ['var', 'secret'])
    assert.match(
      complaintsOf({ process: { command: ['x', `{starling.${kind}.db}`] } })[0]!,
      /only in env and files, since everybody can read commands/,
    )
})

test('a container cannot have its stop signal sent to all processes', () => {
  const stopSignalTo = 'all'
  assert.match(complaintsOf({ docker: { image: 'x' }, stopSignalTo })[0]!, /main in a container/)
  assert.equal(complaintsOf({ process: { command: ['x'] }, stopSignalTo }), [])
})

test('two ports of a service are at different ports of its address', () => {
  const web = (port: string, listen?: number) => ({ name: 'web', port, ...(listen && { listen }) })
  const process = { command: ['x'] }
  const complaints = (...services: object[]) => complaintsOf({ process }, services)
  assert.equal(complaints(web('http'), web('http-admin', 80)), [
    'services[1].listen: must differ from that of the port http, which web has as well',
  ])
  assert.equal(complaints(web('http'), web('http-admin', 81), web('http', 8080)), [])
  assert.equal(complaints(web('http'), { name: 'admin', port: 'http-admin', listen: 80 }), [])
})

test('a null byte ends a text for the system, and is refused', () => {
  const found = complaintsOf({ process: { command: ['x', 'a\0b'] }, env: { A: '\0' } })
  assert.equal(
    found.map((each) => each.split(':')[0]),
    ['tasks[0].process.command[1]', 'tasks[0].env.A'],
  )
})

test('without its quotes, a placeholder is a map in YAML', () => {
  const command = ['server', { 'starling.port.http': null }]
  const path = 'tasks[0].process.command[1]'
  assert.equal(complaintsOf({ process: { command } }), [
    `${path}: must be in quotes: "{starling.port.http}"`,
  ])
})

test('a record is read as it was taken, so that what runs goes on', () => {
  assert.ok(check(jobSchema, jobOf({ process: { command: ['server', '$PORT_HTTP'] } })).ok)
})

test('each name has its variable', () => {
  const rows = ['node', 'host', 'port.grpc.v2-x', 'containerPort.http']
  const variables = ['STARLING_NODE', 'HOST', 'PORT_GRPC_V2_X', 'CONTAINER_PORT_HTTP']
  assert.equal(rows.map(variableOf), variables)
})

test('mistakes in the fields of a container are told with what to write', () => {
  const inDocker = (fields: object) => ({ docker: { image: 'x', ...fields } })
  const rows: [object, RegExp][] = [
    [inDocker({ credentials: { user: 'a', password: 'b' } }), /as \{ secret: NAME \}/],
    [inDocker({ capabilities: { add: ['cap_net_admin'] } }), /written as NET_ADMIN/],
    [inDocker({ devices: ['/dev/fuse'] }), /as \{ source: /],
    [inDocker({ ulimits: { files: 1 } }), /one of core, /],
    [inDocker({ ulimits: { core: { soft: -1, hard: 1 } } }), /not be more than hard/],
    [
      { ...inDocker({ tmpfs: [{ target: '/run' }] }), files: [{ path: '/run/a', text: 'a' }] },
      /would hide it/,
    ],
    [{ process: { command: ['x'] }, checks: [{ type: 'image' }] }, /a process has none/],
  ]
  for (const [task, complaint] of rows) assert.match(complaintsOf(task).join(), complaint)
  const isTaken = (network: string) => {
    const tasks = ['a', 'b'].map((name) => ({
      name,
      ...inDocker({ network }),
      ports: [{ name, container: 80 }],
    }))
    return check(submittedJobSchema, { id: 'web', tasks }).ok
  }
  assert.equal(['bridge', 'group'].map(isTaken), [true, false])
})

test.run()
