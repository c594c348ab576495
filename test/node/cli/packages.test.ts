/** Packages by the command line: a new one works as it is, and what is wrong is said with what to do. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import { nameOf } from '../api/cluster.ts'
import { type Running, startApi } from '../api/fixture.ts'
import { type Ended, runStarling } from './process.ts'

const packages = suite('cli/packages')
let api: Running
let folder: string

packages.before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'starling-cli-'))
  api = await startApi()
})

packages.after(async () => {
  await api.close()
  await rm(folder, { recursive: true })
})

function say(words: string): Promise<Ended> {
  return runStarling(words.split(' '), { cwd: folder, env: { STARLING_API: api.url } })
}

async function refuses(words: string, message: RegExp): Promise<void> {
  const { code, err } = await say(words)
  assert.match(err, message)
  assert.is(code, 1, words)
}

packages('a new package is installed as it is, and upgraded', async () => {
  assert.match((await say('package new mine')).out, /^mine.yaml created/)
  await refuses('package new mine', /mine.yaml already exists/)
  await refuses('install mine', /no package mine comes .* for the one here write \.\/mine\.yaml/)
  const installed = await say('install ./mine.yaml --no-wait --set greeting=hi')
  assert.is(installed.code, 0, installed.err)
  const jobOf = async () => (await api.ask('GET', '/v1/jobs/mine')).json as Job
  assert.is((await jobOf()).spec.tasks[0]!.env.GREETING, 'hi')
  const file = join(folder, 'mine.yaml')
  await writeFile(file, (await readFile(file, 'utf8')).replace('memory: 32', 'memory: 48'))
  const upgraded = await say('install ./mine.yaml --no-wait --upgrade --yes')
  assert.is(upgraded.code, 0, upgraded.err)
  const [task] = (await jobOf()).spec.tasks
  assert.equal([task!.resources.memory, task!.env.GREETING], [48, 'hi'])
})

packages('without room nothing is installed, and that is said at once', async () => {
  const { capacity } = api.cluster.view().nodes()[0]!.body!
  const setMemory = (memory: number) => {
    for (const name of ['n1', 'n2', 'n3'])
      api.cluster.changeNode(name, { capacity: { ...capacity, memory } })
  }
  setMemory(16)
  await refuses('install ./mine.yaml --as other', /no capacity for other.*\n.*other: no node fits/)
  setMemory(capacity.memory)
  const secrets = api.cluster
    .view()
    .secrets()
    .map(({ name }) => name)
  assert.equal([api.cluster.view().jobIds().includes('other'), secrets], [false, ['mine-password']])
})

packages('data of jobs that have stopped before is deleted only if somebody agrees', async () => {
  // No stopped job `db` is on record, so only the name tells whose the volume is.
  api.cluster.leaveVolumes('earlier')
  const { id, member } = api.cluster
    .view()
    .volumes()
    .find(({ job }) => job === 'earlier')!
  api.cluster.apply({ type: 'give-volume', member, volume: id, job: 'db', copies: null })
  const volume = `${id} of db/0 on ${nameOf(member)}`
  assert.is((await say('uninstall d --volumes')).out, '', 'it is of another package')
  const left = new RegExp(`cannot ask.*--yes to continue\n.*stopped jobs:\n.*${volume}`)
  await refuses('uninstall db --volumes', left)
  const { code, out } = await say('uninstall db --volumes --yes')
  assert.equal([code, out], [0, `volume ${volume} deleted\n`])
})

packages('an uninstall names the jobs that depend on the package', async () => {
  await say('install ./mine.yaml --as base --no-wait')
  const tasks = [{ name: 'main', process: { command: ['x'] } }]
  await api.ask('POST', '/v1/jobs', { id: 'user', needs: ['base'], tasks })
  const { code, err } = await say('uninstall base')
  assert.equal([code, err], [0, 'warning: these jobs depend on base: user\n'])
})

packages('its options are shown, also to programs', async () => {
  assert.match((await say('describe ./mine.yaml')).out, /^greeting +text /m)
  const { package: name, options } = JSON.parse((await say('describe ./mine.yaml --json')).out)
  assert.equal([name, options.greeting.type], ['mine', 'text'])
})

packages('its commands are listed, and a wrong one is no riddle', async () => {
  assert.is((await say('package run mine')).out, 'status\n')
  await refuses(
    'package run mine stats',
    /no command stats; did you mean status\? There are status/,
  )
  await refuses('package run mine 7 status', /instance 7 of mine is not running/)
  await refuses('package run yours', /yours is not installed/)
})

packages('a source needs a version, and a file a checksum', async () => {
  const job = (source: string) =>
    `id: a\ntasks:\n  - name: main\n    process: { command: [x] }\n    artifacts: [{ source: '${source}' }]\n`
  await writeFile(join(folder, 'a.yaml'), job('pypi:flask'))
  await refuses('lock a.yaml', /a.yaml: pypi:flask must be .*pypi:NAME==VERSION.*one exact version/)
  await writeFile(join(folder, 'a.yaml'), job('pypi:flask==3.1.0'))
  await refuses('run a.yaml', /sha256: is required\n.*`starling lock FILE` writes the checksums/)
})

packages.run()
