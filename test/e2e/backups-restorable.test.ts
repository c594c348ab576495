/** A backup that is taken at a bad moment still brings the application up, and an outdated node does it no harm. */

import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readProcess, isRunning as runs } from '../../node/tasks/runtime/process-identity.ts'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { untilAnswer } from '../../scripts/cluster/wait.ts'
import { run } from '../../scripts/testbed/client/command-line.ts'
import { agree, isRunning, untilAgreed } from '../../scripts/testbed/client/shapes.ts'
import { S3Server, whyNoS3Server } from '../../scripts/testbed/s3-server.ts'
import { skipIf } from '../skip.ts'

const e2e = skipIf(whyNoS3Server(), suite('e2e/backups-restorable'))
const boundMs = 120_000
const s3 = new S3Server()
const key = `--key ${join(s3.directory, 'backup.key')}`
const place = `s3://acme/prod ${key}`
const hold = join(s3.directory, 'hold')
let cluster: LocalCluster
let good: string
/** The list after two manual backups with all nodes up. None is deleted while a node is missing. */
let retained: string

const agent = () => cluster.running[0]!
const last = async () => (await agent().get('/v1/backup-schedule')).last
const job = (id: string) => agent().get(`/v1/jobs/${id}`)

async function cli(words: string, expected = 0, at = agent()): Promise<string> {
  const { code, out, err } = await run(words, { STARLING_API: at.api, ...s3.env })
  assert.is(code, expected, out + err)
  return out + err
}

async function submit(id: string, script: string, fields: object, task = {}): Promise<void> {
  const tasks = [
    { name: 'main', process: { command: ['sh', '-c', script] }, stopGrace: '1s', ...task },
  ]
  const answer = await agent().request('POST', '/v1/jobs?upsert=true', { id, tasks, ...fields })
  assert.ok(answer.ok, await answer.text())
}

e2e.before(async () => {
  await s3.start()
  cluster = await LocalCluster.start({ agents: 3 })
  await cli(`backups set ${place} --keep 1 --cron @yearly --wait`)
  for (let i = 0; i < 2; i++) {
    await until(() => agree(cluster.agents), 'all know the last backup', boundMs)
    await cli('backups now --wait')
  }
  retained = await cli('backups ls')
  await until(() => agree(cluster.agents), 'all have the schedule', boundMs)
  await cluster.agents[2]!.killMachine()
  // Instance 1 is the primary.
  const dump = `[ $STARLING_SLOT = 1 ]; if [ -e ${hold} ]; then echo $$ > ${hold}; exec sleep 600; fi`
  const save = 'cd $VOLUME_DATA; mkdir .starling-backup; echo rows > .starling-backup/table'
  await submit('db', 'exec sleep 3600', {
    count: 2,
    volumes: [
      { name: 'data', size: 1, replicated: true, snapshot: ['sh', '-ec', `${dump}; ${save}`] },
    ],
  })
  await submit('migrate', 'true', { type: 'batch' })
  const web = { after: { jobs: ['migrate'] }, update: { minHealthyTime: '1s' } }
  await submit('web', 'exec sleep 3600', web)
  await until(async () => /successful/.test(await cli('deployments web')), 'web is stable', boundMs)
  await submit('web', 'exec sleep 3601', web, {
    checks: [{ type: 'command', command: ['false'], for: 'readiness' }],
  })
  await until(() => isRunning(agent(), 'db', 2), 'db runs', boundMs)
  await untilAgreed(cluster.running)
})

e2e.after(async () => {
  await cluster?.stop()
  await s3.stop()
})

e2e('a stuck backup names its volume, and any agent can cancel it with its command', async () => {
  const { items } = await agent().get('/v1/volumes')
  const [host, other] =
    items.find(({ slot }) => slot === 1).node === 'n1'
      ? cluster.running
      : cluster.running.toReversed()
  await cli('backups cancel', 1)
  writeFileSync(hold, '')
  await cli('backups now', 0, other)
  await until(
    async () => /Waiting for volume db\/1:data/.test(await cli('backups')),
    'it is named',
    boundMs,
  )
  assert.match(
    JSON.stringify(await agent().get('/v1/doctor')),
    'backup is waiting for volume db/1:data',
  )
  await until(() => readFileSync(hold, 'utf8') !== '', 'the command runs', boundMs)
  const command = `/proc/${readFileSync(hold, 'utf8').trim()}`
  assert.ok(existsSync(command))
  rmSync(hold)
  await cli('backups cancel', 0, host)
  await until(() => !existsSync(command), 'the command has ended', boundMs)
  const { problems } = await untilAnswer(
    last,
    (it) => it.problems?.length > 0,
    'the backup has ended',
    boundMs,
  )
  await untilAgreed(cluster.running)
  assert.match(problems[0], 'cancelled while it waited for volume db/1:data')
})

e2e('the snapshot command of a killed agent does not write into the next backup', async () => {
  const { items } = await agent().get('/v1/volumes')
  const host = cluster.agents.find(({ name }) => name === items.find(({ slot }) => slot === 1).node)
  writeFileSync(hold, '')
  await cli('backups now')
  await until(() => readFileSync(hold, 'utf8') !== '', 'the command runs', boundMs)
  const command = readProcess(Number(readFileSync(hold, 'utf8')))
  await host.kill()
  rmSync(hold)
  assert.ok(runs(command))
  host.start()
  await cluster.whole()
  await cli('backups now --wait')
  assert.not.ok(runs(command))
})

e2e(
  'manual backups do not displace the scheduled one, and verify finds a corrupt volume',
  async () => {
    await cli('backups now --wait')
    good = (await last()).id
    assert.equal(retained.match(/(?<=complete +)\w+/g), ['manual', 'schedule'], retained)
    assert.match(await cli(`backups verify ${key}`), `verified ${good}: 3 jobs, 2 volumes`)
    const part = join(s3.bucket, 'prod', good, 'volume-0.000000')
    const bytes = readFileSync(part)
    writeFileSync(part, bytes.toReversed())
    assert.match(await cli(`backups verify ${place}`, 1), /volume db\/0:data: .*corrupt/)
    writeFileSync(part, bytes)
  },
)

e2e('an outdated node takes only partial backups', async () => {
  for (const each of cluster.running) await each.killMachine()
  cluster.agents[2]!.start()
  await until(
    async () =>
      (
        await agent()
          .get('/v1/cluster')
          .catch(() => undefined)
      )?.members.down === 2,
    'it is alone',
    boundMs,
  )
  assert.match(await cli('backups now --wait', 1), /partial.*could not catch up with n1/s)
  assert.match(await cli(`backups show ${place}`), new RegExp(`^${good}.*skipping`, 's'))
  for (const node of ['n1', 'n2']) await cli(`nodes forget ${node} --yes`)
  assert.match(await cli('backups now --wait', 1), `no node that is up knows the backup ${good}`)
})

e2e(
  'a restore starts the stable version without its migration, and gives instance 0 the data',
  async () => {
    await cluster.stop()
    cluster = await LocalCluster.start({ agents: 1 })
    const restore = `restore ${place} --backup ${good}`
    assert.match(await cli(restore), /last stable version.*no longer waits for migrate/s)
    await until(
      async () => (await job('web')).healthy + (await job('db')).healthy === 3,
      'all are healthy',
      boundMs,
    )
    const { items } = await agent().get('/v1/volumes')
    assert.equal(globSync('*/data/*', { cwd: join(cluster.directory, 'n1/volumes') }), [
      `${items.find(({ slot }) => slot === 0).id}/data/table`,
    ])
    await cli('stop web')
    await cli(`${restore} --newest --batches`)
    assert.match((await job('web')).spec.tasks[0].process.command[2], '3601')
    await until(
      async () => (await job('migrate')).state === 'complete',
      'the batch has run',
      boundMs,
    )
  },
)

e2e.run()
