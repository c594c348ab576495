/** Every verb of the command line: what it prints, what it changes, and its exit code. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nameOf } from '../api/cluster.ts'
import { type Running, serve, startApi, until, webJob } from '../api/fixture.ts'
import { type Ended, runStarling, startStarling } from './process.ts'

const cli = suite('cli')
let api: Running
let folder: string

cli.before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'starling-cli-'))
  await writeFile(join(folder, 'web.json'), JSON.stringify(webJob()))
  await writeFile(join(folder, 'web.yaml'), webYaml)
})

cli.after(() => rm(folder, { recursive: true }))

cli.before.each(async () => {
  api = await startApi()
})

cli.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

const webYaml = `id: web
count: 3
tasks:
  - name: server
    process: { command: [serve] }
    ports: [{ name: http }]
services: [{ name: web, port: http }]
`

function start(words: string[]): ChildProcess {
  return startStarling(words, { cwd: folder, env: { STARLING_API: api.url } })
}

function say(words: string, input = '', env: { [name: string]: string } = {}): Promise<Ended> {
  const around = { cwd: folder, env: { STARLING_API: api.url, ...env } }
  return runStarling(words.split(' '), around, input)
}

cli('run: a file, standard input, again, another content, replaced', async () => {
  const first = await say('run web.yaml')
  assert.equal([first.code, first.err], [0, ''])
  assert.match(first.out, /^web submitted: version 1-[0-9a-f]{8}/)
  assert.match((await say('run -', webYaml)).out, /^web unchanged: version 1-[0-9a-f]{8}/)
  const other = webYaml.replace('count: 3', 'count: 2')
  const refused = await say('run -', other)
  assert.is(refused.code, 1)
  assert.match(refused.err, /add --yes to continue\n.*web would be updated.*\n\s*~ +count +3 → 2\n/)
  assert.is(api.cluster.view().job('web')!.count, 3)
  assert.match((await say('run - --yes', other)).out, /updated: version 2-[0-9a-f]{8}/)
  assert.is(api.cluster.view().job('web')!.count, 2)
  assert.match((await say('run - --replace', webYaml)).out, /version 3-[0-9a-f]{8}/)
  const late = await say('run - --yes --check-version 2', other)
  assert.equal([late.code, api.cluster.view().job('web')!.count], [1, 3])
  assert.match(late.err, /the version .*is 3-[0-9a-f]{8}/)
  assert.is((await say('run - --yes --check-version 3', other)).code, 0)
  assert.is((await say('run --id new --check-version 0 -- sleep 1')).code, 0)
})

cli('run: words of the command line', async () => {
  const words = 'run --id quick --count 2 --cpu 200 --env A=b=c --port http -- sleep --x 5'
  assert.is((await say(words)).code, 0)
  const { spec, count } = api.cluster.view().job('quick')!
  const [task] = spec.tasks
  assert.is(count, 2)
  assert.equal(task!.process!.command, ['sleep', '--x', '5'])
  assert.equal(
    [task!.env, task!.resources.cpu, task!.ports],
    [{ A: 'b=c' }, 200, [{ name: 'http' }]],
  )
  assert.is((await say('run --id box --docker nginx:1.27 --port http:80 -- -g x')).code, 0)
  const [box] = api.cluster.view().job('box')!.spec.tasks
  assert.equal([box!.docker!.image, box!.docker!.args], ['nginx:1.27', ['-g', 'x']])
  assert.equal(box!.ports, [{ name: 'http', container: 80 }])
})

cli('run: a variable gets the value of a secret', async () => {
  const words = 'run --id app --env A=b --secret PASSWORD=shop/db'
  assert.is((await say(`${words} -- serve`)).code, 0)
  const [task] = api.cluster.view().job('app')!.spec.tasks
  assert.equal(task!.env, { A: 'b', PASSWORD: { secret: 'shop/db' } })
  const twice = await say(`${words} --env PASSWORD=x -- serve`)
  assert.equal(
    [twice.code, twice.err.split('\n')[0]],
    [2, 'error: PASSWORD is given by --env and by --secret: leave one out'],
  )
  assert.match((await say('run web.yaml --env A=b')).err, /^error: --env requires --id/)
})

/** What is wrong with the words is said before anything is sent, in the words of the API. */
const wrongWords: [words: string[], complaint: RegExp][] = [
  [['stop', ''], /^error: no job can be called "": it must not be empty$/m],
  [['why', '.'], /^error: no job can be called ".": it must be lower-case letters/],
  [['ps', 'Shop'], /^error: no job can be called "Shop": it must be lower-case letters/],
  [
    ['history', '/shop'],
    /^error: no job can be called "\/shop": it must have a name before and after/,
  ],
  [['jobs', '/shop/'], /^error: "\/shop\/" must be a folder, such as shop or shop\/eu$/m],
  [['stop', '/'], /^error: "\/" must be a folder/],
  [['drain', ''], /^error: invalid name ""$/m],
  [['services', ''], /^error: invalid name ""$/m],
  [['secret', 'delete', 'A'], /^error: no secret can be called "A"/],
  [
    ['secret', 'get', 'db'],
    /^error: secret values cannot be read; `starling secrets` lists the names$/m,
  ],
  [['apply', '-f', 'x.yaml'], /^error: there is no `starling apply`; write `starling run FILE`$/m],
  [['get', 'pods'], /^error: there is no `starling get`; write `starling jobs`$/m],
  [['secret', 'set'], /^error: usage: `starling secret set NAME`/],
]

for (const [words, complaint] of wrongWords)
  cli(`wrong words: ${JSON.stringify(words)}`, async () => {
    const { code, err } = await runStarling(words, { env: { STARLING_API: api.url } })
    assert.is(code, 2, err)
    assert.match(err, complaint)
  })

cli('a refused parameter is named as the option that it came from', async () => {
  assert.match(
    (await say('events --type nonsense')).err,
    /^error: --type must be one of .*job-changed/,
  )
  assert.match(
    (await say('run web.yaml --copies 0')).err,
    /^error: --copies must be a whole number/,
  )
})

cli('run: a job that is not valid names its fields', async () => {
  const { code, out, err } = await say(
    'run -',
    '{"id": "x", "count": -1, "colour": 1, "tasks": []}',
  )
  assert.equal([code, out], [1, ''])
  assert.match(err, /^error: the job is not valid\n/)
  assert.match(err, /^ {2}-:1:13 count: must be at least 0$/m)
  assert.match(err, /^ {2}-:1:26 colour: is not a known field$/m)
})

cli('run: a file that cannot be read', async () => {
  const missing = await say('run nowhere.yaml')
  assert.is(missing.code, 1)
  assert.match(missing.err, /^error: cannot read nowhere.yaml/)
  const malformed = await say('run -', 'id: [')
  assert.is(malformed.code, 1)
  assert.match(malformed.err, /line 1, column/)
})

/** One instance of `web` is lost with its node, and no other node takes it. */
function loseInstance(): void {
  api.cluster.cordon('n1', 'n2')
  api.cluster.powerOff('n3')
  api.cluster.settle()
}

cli('run --wait: until all is healthy, or the time is over', async () => {
  const done = await say('run web.json --wait --json')
  assert.is(done.code, 0)
  assert.is(JSON.parse(done.out).version, api.cluster.view().job('web')!.version)
  assert.match(done.err, /web: 3\/3 updated, 3 healthy, 0 waiting/)
  loseInstance()
  const late = await say('run web.json --wait --timeout 300ms')
  assert.is(late.code, 1)
  assert.match(late.err, /web: 2\/3 updated, 2 healthy, 1 waiting/)
  assert.match(late.err, /error: web is not ready after .*starling why web/)
})

cli('run --wait: Ctrl-C ends the waiting, and says what goes on', async () => {
  await say('run web.json')
  loseInstance()
  const child = start(['run', 'web.json', '--wait'])
  let err = ''
  child.stderr!.on('data', (data) => {
    err += data
    if (/2\/3 updated/.test(String(data))) child.kill('SIGINT')
  })
  const code = await new Promise((resolve) => child.once('close', resolve))
  assert.is(code, 130)
  assert.match(err, /^stopped waiting; the operation continues$/m)
})

cli('plan: what would change', async () => {
  assert.match(
    (await say('plan web.yaml')).out,
    /^web would be created\n\n {2}3 instances would start\.\n.*instance 0 +would start +n1\n/,
  )
  await say('run web.yaml')
  assert.match((await say('plan web.json')).out, /^web unchanged: version 1-\w+\n$/)
  const changed = await say('plan -', webYaml.replace('[serve]', '[other]'))
  assert.match(
    changed.out,
    /3 instances would be replaced\.\n.*instance 0 +would be replaced +n1\n/,
  )
  assert.match(changed.out, /tasks\[0\]\.process\.command\[0\] +"serve" → "other"/)
})

cli('ps, jobs, nodes: aligned tables', async () => {
  assert.is((await say('ps')).out, 'no instances\n')
  assert.match((await say('jobs')).out, /^no jobs/)
  await api.ask('POST', '/v1/jobs', webJob())
  const { out } = await say('ps web')
  const lines = out.trimEnd().split('\n')
  assert.match(lines[0]!, /^ALLOCATION +JOB +INSTANCE +NODE +STATE +HEALTHY +PORTS +RESTARTS +AGE$/)
  assert.is(lines.length, 4)
  assert.match(
    lines[2]!,
    /^web\.1\.[0-9a-f]{8} +web +1 +n2 +running +yes +http:2000\d +0 +\d+d\d*h?$/,
  )
  const column = lines[0]!.indexOf('STATE')
  assert.ok(lines.slice(1).every((line) => line.slice(column).startsWith('running')))
  assert.not(out.includes('\u001b'))
  assert.match((await say('jobs')).out, /^web +service +running +3 +3 +3 +0 +- +1-[0-9a-f]{8}$/m)
  const alive = /^n1 +alive +127.0.0.1 +0\.1\/4 +64Mi\/8.0Gi +process +zone=a/m
  assert.match((await say('nodes')).out, alive)
})

cli('nodes: says what a node cannot run, and why', async () => {
  const troubles = ['the Docker engine does not answer: connect ENOENT']
  api.cluster.changeNode('n1', { runtimes: [], troubles })
  const { out } = await say('nodes')
  assert.match(out, /^n1 +alive .* none +zone=a/m)
  assert.match(out, /^n1: the Docker engine does not answer: connect ENOENT \[engine-dead\]$/m)
})

cli('ps: ended ones only when asked for', async () => {
  await api.ask('POST', '/v1/jobs', webJob())
  await api.ask('DELETE', '/v1/jobs/web')
  assert.is((await say('ps')).out, 'no instances\n')
  assert.match((await say('ps --all')).out, /complete/)
  const unknown = await say('ps nope')
  assert.equal([unknown.code, unknown.err], [1, 'error: no job nope\n'])
})

cli('--json: what the API says', async () => {
  await api.ask('POST', '/v1/jobs', webJob())
  const words = ['jobs', 'ps', 'nodes', 'history web', 'services']
  const outputs = await Promise.all(words.map((verb) => say(`${verb} --json`)))
  for (const { code, out } of outputs) {
    assert.is(code, 0)
    assert.ok(JSON.parse(out).items.length > 0)
  }
  assert.is(JSON.parse((await say('why web --json')).out).job, 'web')
  assert.is(JSON.parse((await say('services web --json')).out).name, 'web')
  const events = (await say('events --json --tail 100')).out.trimEnd().split('\n')
  const types = new Set(events.map((line) => JSON.parse(line).type))
  assert.ok(types.has('job-changed') && types.has('allocation-changed'))
  assert.is((await say('events --json --tail 2')).out, `${events.slice(-2).join('\n')}\n`)
})

cli('scale, stop, drain: and back', async () => {
  await api.ask('POST', '/v1/jobs', webJob())
  assert.is((await say('scale web 5')).out, 'web scaled to 5\n')
  assert.is(api.cluster.running('web').length, 5)
  assert.is((await say('drain n2')).code, 0)
  assert.ok(api.cluster.view().nodes()[1]!.draining)
  assert.match((await say('nodes')).out, /n2 +alive, draining/)
  assert.is((await say('drain n2 --off')).code, 0)
  assert.not(api.cluster.view().nodes()[1]!.draining)
  const { allocation } = api.cluster.taskOf('web', 0)
  assert.is((await say(`stop ${allocation} --allocation`)).code, 0)
  assert.is(api.cluster.view().allocation(allocation)!.state, 'complete')
  assert.is((await say('stop web')).out, 'web stopped\n')
  assert.is(api.cluster.view().jobIds().length, 0)
  assert.is((await say('stop web')).code, 1)
})

cli('why: what each node was missing', async () => {
  await api.ask('POST', '/v1/nodes/n2/drain')
  // Each of the other two nodes has room for one instance.
  const tasks = [{ name: 'server', process: { command: ['serve'] }, resources: { cpu: 3000 } }]
  await api.ask('POST', '/v1/jobs', webJob({ tasks, services: [] }))
  const { out } = await say('why web')
  assert.match(
    out,
    new RegExp(`^web: scheduled by ${nameOf(api.cluster.view().stewardOf('web')!)}$`, 'm'),
  )
  assert.match(out, /^0 +placed +n1$/m)
  assert.match(out, /^2 +waiting +-$/m)
  assert.match(out, /^candidate nodes for instance 2, lowest score first:$/m)
  assert.match(out, /^n2 +- +draining$/m)
  assert.match(
    (await say('why web 0')).out,
    /^candidate nodes for instance 0, lowest score first:$/m,
  )
  const { code, err } = await say('why web 7')
  assert.equal([code, err], [1, 'error: web has no instance 7: its count is 3\n'])
})

cli('--wait: until a scale, a stop or a drain has come about, or the time is over', async () => {
  await api.ask('POST', '/v1/jobs', webJob())
  const scaled = await say('scale web 4 --wait')
  assert.equal([scaled.code, scaled.out], [0, 'web scaled to 4\n'])
  assert.match(scaled.err, /web: 4\/4 updated/)
  const { member } = api.cluster.running('web')[0]!
  api.cluster.cordon('n1', 'n2', 'n3')
  const late = await say(`drain ${member} --wait --timeout 300ms`)
  assert.is(late.code, 1)
  assert.match(
    late.err,
    / \d instances? remaining \(web\)\nerror: \S+ is not drained after \S+: still running web\n/,
  )
  const stopped = await say('stop web --wait')
  assert.equal([stopped.code, stopped.out], [0, 'web stopped\n'])
  assert.match(stopped.err, /web: 0 instances remaining/)
  assert.is((await say(`drain ${member} --wait`)).code, 0)
})

cli('ps --all: what failed says why', async () => {
  await api.ask('POST', '/v1/jobs', webJob({ restart: { attempts: 0 } }))
  assert.not.match((await say('ps')).out, /REASON/)
  const { member, body } = api.cluster.running('web')[0]!
  const exit = { exitCode: 3, reason: { code: 'exited', message: 'exited with 3\nmore of it' } }
  api.cluster.agents.tell(member, { type: 'task-exited', ...api.cluster.taskOf('web', 0), ...exit })
  api.cluster.settle()
  const { out } = await say('ps --all')
  assert.match(out, /AGE +REASON$/m)
  assert.match(out, new RegExp(`^${body.id} .* failed .* server: .*exited with 3$`, 'm'))
})

cli('secret and secrets: the value comes from a file or standard input', async () => {
  const file = join(folder, 'password')
  await writeFile(file, 'from a file\n')
  const value = () => {
    const { name, sealed } = api.cluster.view().secret('shop/db')!
    return api.backend.sealer.open(name, sealed)
  }
  assert.match(
    (await say('secrets set shop/db', 'typed\n')).out,
    /^secret shop\/db set, stored on 2 nodes/,
  )
  assert.is(value(), 'typed')
  assert.match(
    (await say(`secret set shop/db --file ${file}`)).out,
    /includes the file's trailing newline/,
  )
  assert.is(value(), 'from a file\n')
  await writeFile(file, Buffer.from([0x70, 0xff, 0xfe]))
  assert.match((await say(`secret set shop/db --file ${file}`)).err, /not valid UTF-8/)
  assert.match(
    (await say('secret set shop/db', '\n')).err,
    /^error: the secret is not valid\n {2}value: must not be empty$/m,
  )
  assert.is(value(), 'from a file\n', 'a failed set changes nothing')
  assert.match((await say('secrets')).out, /^shop\/db +\d{4}-\S+ \S+ +n1 +[0-9a-f]{12}$/m)
  assert.match((await say('secrets shop/')).out, /^shop\/db /m)
  assert.is((await say('secrets other/')).out, 'no secrets in other/\n')
  await say('run --id app --secret PASSWORD=shop/db -- serve')
  assert.match(
    (await say('secret delete shop/db')).out,
    /^secret shop\/db deleted.*\nwarning: .*: app$/m,
  )
  assert.is((await say('secrets')).out, 'no secrets\n')
  assert.match((await say('secret set shop/db --file none')).err, /none cannot be read: ENOENT/)
})

cli('export prints an earlier version with the current count', async () => {
  api.cluster.submit(webJob({ labels: { release: 'first' } }))
  api.cluster.submit(webJob({ count: 2, labels: { release: 'second' } }))
  assert.match((await say('export web 1')).out, 'release: first')
  const { labels, count } = JSON.parse((await say('export web 1 --json')).out)
  assert.equal([labels, count], [{ release: 'first' }, 2])
  assert.match(
    (await say('export web 0')).err,
    /has no version 0; available versions: 2-\w+, 1-\w+$/m,
  )
})

cli('history, services, events', async () => {
  await api.ask('POST', '/v1/jobs', webJob())
  await api.ask('POST', '/v1/jobs/web/scale', { count: 2 })
  assert.match((await say('history web')).out, /n1 +count 2 +- +current/)
  const { address, endpoints } = api.cluster.view().service('web')!
  const [first, second] = endpoints.map(({ port }) => `127.0.0.1:${port}`)
  assert.match(
    (await say('services')).out,
    new RegExp(`^web +${address} +80 +2/2 +${first}, ${second}$`, 'm'),
  )
  const { allocation } = api.cluster.taskOf('web', 0)
  assert.match(
    (await say('services web')).out,
    new RegExp(`^${first} +yes +n1 +${allocation}`, 'm'),
  )
  assert.match((await say('events --job web')).out, /job-changed +web was submitted on n1$/m)
})

cli('events -f: until it is stopped, also after a restart of the agent', async () => {
  const following = start(['events', '-f', '--tail', '0'])
  let seen = ''
  following.stdout!.on('data', (chunk) => {
    seen += chunk
  })
  // Nothing tells when the command has connected, so the variable is set until its event comes.
  let value = 0
  const comes = async (name: string) =>
    await until(() => {
      api.cluster.request({ type: 'set-variables', changes: { [name]: `${value++}` }, copies: 1 })
      return seen.includes(name)
    }, `${name} came`)
  await comes('before-restart')
  await api.close()
  const port = Number(new URL(api.url).port)
  const nobody = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
  await once(nobody, 'connection')
  await new Promise((resolve) => nobody.close(resolve))
  api = await serve(api.cluster, 'n1', {}, undefined, port)
  await comes('after-restart')
  following.kill()
})

cli('snapshot: to a file', async () => {
  await api.ask('POST', '/v1/jobs', webJob())
  assert.is((await say('snapshot state.json')).code, 0)
  const snapshot = JSON.parse(await readFile(join(folder, 'state.json'), 'utf8'))
  assert.is(snapshot.jobs[0].id, 'web')
})

cli.run()
