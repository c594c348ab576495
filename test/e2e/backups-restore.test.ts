/** `backups restore` replaces the data of a running job, and loses none if it fails or is interrupted. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { restoreAdvice } from '../../node/features/backup/words.ts'
import { program } from '../../scripts/cluster/checkout.ts'
import { LocalCluster } from '../../scripts/cluster/cluster.ts'
import { until, untilAnswer } from '../../scripts/cluster/wait.ts'
import { run } from '../../scripts/testbed/client/command-line.ts'
import { agree } from '../../scripts/testbed/client/shapes.ts'
import { S3Server, whyNoS3Server } from '../../scripts/testbed/s3-server.ts'
import { skipIf } from '../skip.ts'

const e2e = skipIf(whyNoS3Server(), suite('e2e/backups-restore'))
const boundMs = 120_000
const s3 = new S3Server()
const key = `--key ${join(s3.directory, 'backup.key')}`
let restore = `backups restore db ${key} --yes`
/** While this file exists, an instance does not stop. It then writes into the file. */
const hold = join(s3.directory, 'hold')
let cluster: LocalCluster
let backup: string

const agent = () => cluster.running[0]!
const env = () => ({ STARLING_API: agent().api, ...s3.env })
const fileOf = ({ node, id }) => join(cluster.directory, node, 'volumes', id, 'data/rows')

async function cli(words: string, expected = 0, input = ''): Promise<string> {
  const { code, out, err } = await run(words, env(), input)
  assert.is(code, expected, out + err)
  return out + err
}

async function volumes(owner: string) {
  const { items } = await agent().get(`/v1/volumes?job=${owner}`)
  return items.filter(({ state }) => state !== 'deleted')
}

async function rows(owner: string): Promise<string[]> {
  return (await volumes(owner)).map((each) => readFileSync(fileOf(each), 'utf8')).sort()
}

async function write(job: string, value: string): Promise<void> {
  const all = await untilAnswer(
    () => volumes(job),
    (found) => found.length === 2 && found.every((each) => existsSync(fileOf(each))),
    `${job} has its volumes`,
    boundMs,
  )
  for (const [i, each] of all.entries()) writeFileSync(fileOf(each), `${value} ${i}`)
}

/** Signals the command while it waits for the instances to stop. They wait until `hold` is removed. */
async function interrupt(signal: NodeJS.Signals): Promise<void> {
  writeFileSync(hold, '')
  const child = spawn(program, restore.split(' '), { env: { PATH: process.env.PATH, ...env() } })
  const ended = Promise.all([text(child.stderr), once(child, 'close')])
  await until(
    () => readFileSync(hold, 'utf8') !== '' || child.exitCode !== null,
    'db stops',
    boundMs,
  )
  child.kill(signal)
  const [err] = await ended
  assert.not.equal(readFileSync(hold, 'utf8'), '', err)
}

async function untilRunning(): Promise<void> {
  await untilAnswer(
    async () => [
      await agent().get('/v1/restores'),
      await agent().get('/v1/jobs/db'),
      await volumes('db'),
    ],
    ([{ items }, { proven }, held]) =>
      items.length === 0 &&
      proven === 2 &&
      held.length === 2 &&
      held.every(({ allocation }) => allocation),
    'db runs',
    boundMs,
  )
}

e2e.before(async () => {
  await s3.start()
  cluster = await LocalCluster.start({ agents: 2 })
  const onStop = `echo stopping | dd of=${hold} conv=nocreat,notrunc
    while [ -e ${hold} ]; do sleep 0.1; done; exit`
  const script = `trap '${onStop}' TERM; touch $VOLUME_DATA/rows ready; sleep 3600 & wait`
  const checks = [
    { type: 'command', command: ['test', '-e', 'ready'], for: 'readiness', interval: '1s' },
  ]
  const common = {
    volumes: [{ name: 'data', size: 1 }],
    update: { minHealthyTime: '100ms' },
    tasks: [{ name: 'main', process: { command: ['sh', '-c', script] }, stopGrace: '5m', checks }],
  }
  for (const job of [
    { id: 'db', count: 2 },
    { id: 'everywhere', type: 'system' },
  ]) {
    await cli('run - --wait', 0, JSON.stringify({ ...common, ...job }))
    await write(job.id, 'saved')
  }
  await until(() => agree(cluster.agents), 'both know the volumes', boundMs)
  await cli(`backups set s3://acme/prod ${key} --cron @yearly --wait`)
  backup = (await agent().get('/v1/backup-schedule')).last.id
  for (const job of ['db', 'everywhere']) await write(job, 'later')
})

e2e.after(async () => {
  await cluster?.stop()
  await s3.stop()
})

e2e('nothing stops without consent, or if the last volume of the backup is corrupt', async () => {
  const users = async () => (await volumes('db')).map(({ id, allocation }) => [id, allocation])
  const before = await users()
  assert.match(await cli(`backups restore db ${key}`, 1), /--yes.*restore +db\/1:data/s)
  assert.match(await cli(`backups restore web ${key}`, 1), 'has no volume of web')
  const { contents } = JSON.parse(await cli(`backups show s3://acme/prod ${key} --json`))
  const last = contents
    .filter(({ kind }) => kind === 'volume')
    .findLastIndex(({ name }) => name.startsWith('db/'))
  const part = join(s3.bucket, 'prod', backup, `volume-${last}.000000`)
  const bytes = readFileSync(part)
  writeFileSync(part, bytes.toReversed())
  assert.match(await cli(restore, 1), /nothing was changed.*corrupt/s)
  writeFileSync(part, bytes)
  assert.equal([await users(), await rows('db')], [before, ['later 0', 'later 1']])
})

e2e('after SIGKILL the cluster finishes it, and the job keeps its versions', async () => {
  const { spec } = await untilAnswer(
    () => agent().get('/v1/jobs/db'),
    ({ deployment }) => deployment?.state === 'successful',
    'db is stable',
    boundMs,
  )
  const tasks = [{ ...spec.tasks[0], process: { command: ['false'] } }]
  const broken = { ...spec, tasks, restart: { ...spec.restart, attempts: 0 } }
  const failure = await cli('run - --wait --yes', 1, JSON.stringify(broken))
  assert.match(failure, 'rolled back', failure)
  await untilRunning()
  const versions = async () =>
    (await agent().get('/v1/jobs/db/deployments')).items.map(({ version, state }) => [
      version,
      state,
    ])
  const before = await versions()
  await interrupt('SIGKILL')
  await until(() => agree(cluster.agents), 'both know the restore', boundMs)
  assert.match(await cli('backups'), `Restoring db from backup ${backup}: stopping instances on n`)
  assert.match(await cli(restore, 1), 'wait for that restore')
  assert.match(await cli('backups now --wait', 1), /partial.*restore has not finished/s)
  restore += ` --backup ${backup}`
  rmSync(hold)
  await untilRunning()
  const { items } = await agent().get('/v1/volumes')
  const previous = items.find(({ job }) => job.startsWith('db@before')).job
  assert.equal(await rows('db'), ['saved 0', 'saved 1'])
  assert.equal(await rows(previous), ['later 0', 'later 1'])
  assert.equal([await rows('db@restoring'), await versions()], [[], before])
})

e2e('after Ctrl-C and a cancellation the job runs with its previous data', async () => {
  await write('db', 'newest')
  await interrupt('SIGINT')
  const [staged] = await volumes('db@restoring')
  assert.match(await cli(`volume delete ${staged.id} --yes`, 1), 'starling backups cancel db')
  assert.match(await cli('backups cancel db'), 'restore of db cancelled')
  await until(() => agree(cluster.agents), 'both know the cancellation', boundMs)
  rmSync(hold)
  await untilRunning()
  assert.equal([await rows('db'), await rows('db@restoring')], [['newest 0', 'newest 1'], []])
  assert.match(await cli('backups cancel db', 1), 'db is not being restored')
})

e2e('of two simultaneous restores at least one succeeds', async () => {
  const both = await Promise.all([run(restore, env()), run(restore, env())])
  const said = both.map(({ err }) => err).join('\n')
  assert.ok(
    both.some(({ code }) => code === 0),
    said,
  )
  assert.not.match(said, 'starling volume restore')
  await untilRunning()
  assert.equal(await rows('db'), ['saved 0', 'saved 1'])
})

e2e('a system job is restored on each node, and backups omit what is set aside', async () => {
  await cli(`backups restore everywhere ${key} --yes --backup ${backup}`)
  assert.equal(await rows('everywhere'), ['saved 0', 'saved 1'])
  await until(() => agree(cluster.agents), 'both know the volumes', boundMs)
  // The partial backup may be repeating just now.
  await until(
    async () => (await run('backups now --wait', env())).code === 0,
    'a backup completes',
    boundMs,
  )
  assert.match(await cli(`backups verify ${key}`), '2 jobs, 4 volumes')
})

e2e('a system job returns to its previous data', async () => {
  await cli('stop everywhere --yes')
  const restored = await untilAnswer(
    () => volumes('everywhere'),
    (all) => all.every(({ allocation }) => allocation === null),
    'everywhere has stopped',
    boundMs,
  )
  for (const { id } of restored) await cli(`volume delete ${id} --yes`)
  const { items } = await agent().get('/v1/volumes')
  for (const { id, job } of items)
    if (job.startsWith('everywhere@before')) await cli(`volume give ${id} everywhere`)
  await cli('start everywhere --wait')
  assert.equal(await rows('everywhere'), ['later 0', 'later 1'])
})

e2e('with `keep: node` it succeeds only if the job uses the restored volume', async () => {
  const { tasks, update } = (await agent().get('/v1/jobs/everywhere')).spec
  const job = { id: 'cache', tasks, update, volumes: [{ name: 'data', size: 1, keep: 'node' }] }
  await cli('run - --wait', 0, JSON.stringify(job))
  const [first] = await volumes('cache')
  writeFileSync(fileOf(first), 'saved')
  await until(() => agree(cluster.agents), 'both know the volume', boundMs)
  await cli('backups now --wait')
  writeFileSync(fileOf(first), 'later')
  const command = `backups restore cache ${key} --yes`
  await cli(command)
  assert.equal(await rows('cache'), ['saved'])
  writeFileSync(hold, '')
  const ending = run(command, env())
  await until(() => readFileSync(hold, 'utf8') !== '', 'cache stops', boundMs)
  await cli(`cordon ${first.node}`)
  await until(() => agree(cluster.agents), 'both know the cordon', boundMs)
  rmSync(hold)
  const { code, err } = await ending
  await cli(`uncordon ${first.node}`)
  assert.is(code, 1, err)
  assert.match(err, 'cache runs without its restored data')
})

e2e('with --force an instance whose node is down is restored on another node', async () => {
  const [{ node }] = await volumes('db')
  await cluster.agents.find(({ name }) => name === node)!.killMachine()
  await untilAnswer(
    () => volumes('db'),
    ([first]) => !first.isNodeHere,
    'the node is down',
    boundMs,
  )
  assert.match(await cli(restore, 1), `${node}, which is down: --force`)
  const advice = await untilAnswer(
    async () =>
      /`starling (backups restore.*?) --key FILE`/s.exec((await run('status db', env())).out),
    (found) => found !== null,
    'status advises a restore',
    boundMs,
  )
  await cli(`${advice![1].replace(/\s+/g, ' ')} ${key} --yes`)
  assert.equal(await rows('db'), ['saved 0', 'saved 1'])
})

e2e('no restore is advised that would be refused', async () => {
  const obstacle = `everywhere/0:data needs a node named ${cluster.agents.find((each) => !each.isRunning)!.name}`
  for (const force of ['', ' --force']) {
    const refusal = await cli(`backups restore everywhere ${key} --yes${force}`, 1)
    assert.match(refusal, obstacle)
    assert.not.match(refusal, '--force')
  }
  const lost = (await volumes('everywhere')).find(({ isNodeHere }) => !isNodeHere)
  const advice = restoreAdvice(await agent().get('/v1/backup-schedule'), lost, Date.now())
  assert.match(advice, `cannot be restored now, because ${obstacle}`)
})

e2e('of simultaneous imports of one volume exactly one succeeds', async () => {
  const upload = async () => {
    const answer = await fetch(`${agent().api}/v1/volumes?job=fresh&name=data&size=1`, {
      method: 'POST',
      headers: { 'content-type': 'application/x-tar' },
      body: Buffer.alloc(1024),
    })
    await answer.text()
    return answer.status
  }
  const statuses = await Promise.all([upload(), upload(), upload(), upload()])
  assert.equal(statuses.sort(), [200, 409, 409, 409])
  assert.is((await volumes('fresh')).length, 1)
})

e2e.run()
