/** Packages become jobs, and no value can change anything but itself. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { planInstallation } from '../../../../node/features/packages/installation.ts'
import { installationOf } from '../../../../node/features/packages/labels.ts'
import { readPackage } from '../../../../node/features/packages/package.ts'
import { render } from '../../../../node/features/packages/render.ts'
import { findPackage, listPackages } from '../../../../node/features/packages/sources.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'

const packages = suite('packages')

const tool = readPackage(
  'tool.yaml',
  `
package: tool
version: 1.0-1
description: A tool
options:
  size: { type: integer, default: 3, min: 1, max: 9, description: how many }
  greeting: { type: text, default: hello, description: what it says }
values:
  copies: { least: [3, size] }
  memory: { sum: [copies, 100, { most: [0, size] }] }
  cluster: { id: name }
jobs:
  - id: '{package.name}'
    count: '{package.size}'
    tasks:
      - name: main
        process: { command: [echo, '{package.greeting}', 'c={package.cluster}', '{starling.slot}'] }
        resources: { memory: '{package.memory}' }
ready: '{package.name} is up'
`,
)

interface Made {
  readonly id: string
  readonly count: number
  readonly labels: { readonly [name: string]: string }
  readonly tasks: readonly [
    { process: { command: readonly string[] }; resources: { memory: number } },
  ]
}

function madeOf(name: string, given: { [option: string]: number | string }): Made {
  return render(tool, name, given).jobs[0] as unknown as Made
}

packages('options and what is computed from them are filled in, and numbers stay numbers', () => {
  const job = madeOf('shop/tool', { size: 5 })
  assert.equal([job.id, job.count], ['shop/tool', 5])
  assert.is(render(tool, 'a', {}).ready, 'a is up')
  assert.is(job.tasks[0].resources.memory, 108)
  const [, greeting, cluster = '', slot] = job.tasks[0].process.command
  assert.equal([greeting, slot], ['hello', '{starling.slot}'])
  assert.match(cluster, /^c=[\w-]{22}$/)
  assert.equal(madeOf('shop/tool', { size: 5 }), job, 'it is the same each time')
})

packages('a value is data, whatever is in it', () => {
  const greeting = `'], x: {package.size}\n- "{{ \${HOME}`
  const job = madeOf('tool', { greeting })
  assert.is(job.tasks[0].process.command[1], greeting)
  assert.equal(Object.keys(job).sort(), ['count', 'id', 'labels', 'tasks'])
})

const refusals: [given: object, message: RegExp][] = [
  [{ size: 10 }, /size must be a whole number from 1 to 9/],
  [{ size: 'x' }, /size must be a whole number/],
  [{ siz: 3 }, /no option siz; did you mean size/],
]
for (const [given, message] of refusals)
  packages(`${JSON.stringify(given)} is refused`, () => {
    assert.throws(() => render(tool, 'tool', { ...given }), message)
  })

/** As it is after an installation. */
function installed(id: string, given: object) {
  return { id, spec: { labels: madeOf(id, { ...given }).labels } }
}

packages(
  'an upgrade goes on with the options, and leaves the count to whoever has scaled it',
  () => {
    const present = [installed('a/b', { size: 7, greeting: 'hi' })]
    assert.equal(installationOf('a/b', present[0]!.spec.labels), {
      package: 'tool',
      name: 'a/b',
      version: '1.0-1',
    })
    const upgrade = (given: { [option: string]: number | string }) =>
      planInstallation(tool, { name: 'a/b', given, isUpgrade: true }, present)
        .jobs[0] as unknown as Made
    const later = upgrade({ greeting: 'hello' })
    assert.is(later.labels['package.option.size'], '7')
    assert.not('count' in later)
    assert.is(later.tasks[0].process.command[1], 'hello')
    assert.is(upgrade({ size: 4 }).count, 4)
    assert.is(upgrade({ size: 7 }).count, 7, 'the option takes back a scale')
  },
)

packages('a new installation goes on with the options of the one before it, and says so', () => {
  const stopped = installed('a/b', { size: 7, greeting: 'hi' })
  const install = (given: { [option: string]: number | string }, before = stopped) =>
    planInstallation(tool, { name: 'a/b', given, isUpgrade: false }, [], before)
  const again = install({ greeting: 'hello' })
  assert.equal(again.kept, { size: 7 })
  assert.is((again.jobs[0] as unknown as Made).count, 7)
  const other = { id: 'a/b', spec: { labels: { ...stopped.spec.labels, package: 'other' } } }
  assert.equal(install({}, other).kept, {})
})

packages('an upgrade names the jobs that the package has lost', () => {
  const first = installed('a/b', {})
  const labels = { ...first.spec.labels, 'package.job': 'a/b-old' }
  const present = [first, { id: 'a/b-old', spec: { labels } }, { ...first, id: 'a/copied-by-hand' }]
  const order = { name: 'a/b', given: {}, isUpgrade: true }
  assert.equal(planInstallation(tool, order, present).dropped, ['a/b-old'])
})

packages('a job may depend on an option', () => {
  const jobs = [...tool.jobs, { if: 'greeting', id: 'greeter' }]
  const idsWith = (greeting: string) =>
    render({ ...tool, jobs }, 'a', { greeting }).jobs.map(({ id }) => id)
  assert.equal([idsWith('hi'), idsWith('')], [['a', 'greeter'], ['a']])
})

packages('an option is refused that would stop the program', async () => {
  const [postgres, prometheus] = await Promise.all(['postgres', 'prometheus'].map(findPackage))
  const { labels } = render(postgres!, 'db', { replicas: 1 }).jobs[0] as unknown as Made
  const upgrade = (replicas: number) =>
    planInstallation(postgres!, { name: 'db', given: { replicas, memory: 600 }, isUpgrade: true }, [
      { id: 'db', spec: { labels } },
    ])
  assert.throws(() => upgrade(0), /cannot change the option replicas: for more/)
  assert.equal(upgrade(1).replaced, { memory: 512 })
  assert.throws(
    () => render(prometheus!, 'p', { alertmanager: 'http://a:1' }),
    /must match.*HOST:PORT/,
  )
  assert.ok(render(prometheus!, 'p', { alertmanager: 'a:1' }))
})

const others = { id: 'taken', spec: { labels: {} } }
const conflicts: [name: string, isUpgrade: boolean, message: RegExp][] = [
  ['a/b', false, /already installed: --upgrade changes it/],
  ['new', true, /not installed; leave out --upgrade/],
  ['taken', false, /there is another job taken/],
  ['a//b', false, /empty|part|name/],
]
for (const [name, isUpgrade, message] of conflicts)
  packages(`${isUpgrade ? 'an upgrade' : 'an installation'} of ${name} is refused`, () => {
    const present = [installed('a/b', {}), others]
    assert.throws(() => planInstallation(tool, { name, given: {}, isUpgrade }, present), message)
  })

packages('a file that is no package says what is wrong with it', () => {
  assert.throws(
    () => readPackage('x.yaml', 'package: x'),
    /x.yaml is not a valid package: version is required/,
  )
})

packages('each package makes jobs that an agent takes, those of the manual, too', async () => {
  const manual = readFileSync('docs/guides/packages.md', 'utf8')
  const template = readFileSync('node/features/packages/template.yaml', 'utf8').replaceAll(
    'NAME',
    'mine',
  )
  const example = /```yaml\n(package: hello\n[\s\S]*?)```/.exec(manual)![1]!
  const all = await listPackages()
  assert.ok(all.length > 0)
  assert.ok((await listPackages()) === all, 'the catalog was read again')
  // The build stores it as JSON.
  assert.equal(JSON.parse(JSON.stringify(all)), all)
  const others = [readPackage('packages.md', example), readPackage('template.yaml', template)]
  for (const each of [...others, ...all]) {
    for (const job of render(each, each.package, {}).jobs) {
      const checked = check(submittedJobSchema, job)
      assert.equal(checked.ok ? [] : checked.issues, [], each.package)
    }
  }
})

const combinations: [name: string, given: { [option: string]: string }, needs: string[]][] = [
  ['hdfs', { mount: '/mnt/hdfs' }, []],
  ['spark', { hdfs: 'files' }, ['shop/files']],
  ['flink', { hdfs: 'files' }, ['shop/files']],
  ['flink', { hdfs: 'files', zookeeper: 'zk' }, ['shop/files', 'shop/zk']],
]
for (const [name, given, needs] of combinations)
  packages(
    `${name} with ${Object.keys(given)} makes valid jobs, which need [${needs}]`,
    async () => {
      const { jobs } = render(await findPackage(name), 'shop/it', given)
      for (const job of jobs) assert.ok(check(submittedJobSchema, job).ok, String(job.id))
      assert.equal(jobs[0]!.needs ?? [], needs)
    },
  )

packages('an option is refused without the one that it needs', async () => {
  const flink = await findPackage('flink')
  assert.throws(() => render(flink, 'flink', { zookeeper: 'zk' }), /only together with hdfs/)
})

packages('a name that is none says which there are', async () => {
  await findPackage('postgress').then(
    () => assert.unreachable(),
    ({ message }) => assert.match(message, /did you mean postgres/),
  )
})

packages('a database has what its replicas need only if it has some', async () => {
  const postgres = await findPackage('postgres')
  const portsWith = (replicas: number) => {
    const job = render(postgres, 'db', { replicas }).jobs[0]
    const checked = check(submittedJobSchema, job)
    assert.ok(checked.ok, JSON.stringify(checked))
    const { count, singleton, tasks } = checked.value
    return [count, singleton, ...tasks[0]!.ports.map(({ name }) => name)]
  }
  assert.equal(portsWith(0), [1, false, 'postgres'])
  assert.equal(portsWith(1), [3, true, 'postgres', 'raft', 'patroni'])
  assert.equal(portsWith(2), [3, true, 'postgres', 'raft', 'patroni'])
})

/** Runs a command among the files of a package's first task, on a node behind a NAT. Returns its output. */
async function behindNat(name: string, given: { [option: string]: number }, command: string) {
  const [job] = render((await findPackage(name))!, name, given).jobs as unknown as [
    { tasks: [{ files: { path: string; text: string }[] }] },
  ]
  const cwd = mkdtempSync(join(tmpdir(), 'starling-package-'))
  try {
    mkdirSync(join(cwd, 'log'))
    mkdirSync(join(cwd, 'patroni'))
    for (const { path, text } of job.tasks[0].files)
      if (!path.includes('/')) writeFileSync(join(cwd, path), text)
    const env = {
      ...{ PATH: process.env.PATH, HOST: '10.0.0.1', STARLING_ADVERTISED: '192.0.2.1' },
      ...{ STARLING_SLOT: '0', VOLUME_DATA: cwd, PASSWORD: 'a', REPLICATION: 'b' },
      ...{ PORT_BROKER: '1', PORT_CONTROLLER: '2', PORT_RAFT: '3', PORT_PATRONI: '4' },
      PORT_POSTGRES: '5',
    }
    return spawnSync('sh', ['-c', command], { cwd, env, encoding: 'utf8' }).stdout
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

packages('behind a NAT, Kafka and Patroni announce the advertised address', async () => {
  const kafka = await behindNat('kafka', {}, 'sh start.sh; cat run.properties')
  assert.match(kafka, '\nadvertised.listeners=PLAINTEXT://192.0.2.1:1,CONTROLLER://192.0.2.1:2\n')
  const patroni = await behindNat('postgres', { replicas: 1 }, 'sh patroni.sh env')
  assert.match(patroni, 'PATRONI_RESTAPI_CONNECT_ADDRESS=192.0.2.1:4')
  assert.match(patroni, 'PATRONI_POSTGRESQL_CONNECT_ADDRESS=192.0.2.1:5')
  assert.match(patroni, 'PATRONI_POSTGRESQL_LISTEN=10.0.0.1:5')
})

packages.run()
