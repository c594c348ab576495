/** Scheduled backups of real agents to a real S3 server, and their restore into a cluster with another key. */
import { createHash } from 'node:crypto'
import { existsSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { run, said } from '../../scripts/testbed/client/command-line.ts'
import { agree, isRunning, sleeper } from '../../scripts/testbed/client/shapes.ts'
import { S3Server, whyNoS3Server } from '../../scripts/testbed/s3-server.ts'
import { skipIf } from '../skip.ts'

const e2e = skipIf(whyNoS3Server(), suite('e2e/backups'))
const boundMs = 120_000
const s3 = new S3Server()
const scratch = (name: string) => join(s3.directory, name)
const place = `s3://acme/prod --key ${scratch('backup.key')}`
const secrets = '/api/v1/namespaces/default/secrets'
let cluster: LocalCluster
let original: string[]

const agent = (i = 0) => cluster.agents[i]!
const cli = (words: string, env = {}) =>
  run(words, { STARLING_API: agent().api, ...s3.env, ...env })
const status = () => agent().get('/v1/backup-schedule')
const listed = async () => JSON.parse(await succeeds('backups ls s3://acme/prod --json'))
const digest = (bytes: Buffer | string) => createHash('sha256').update(bytes).digest('hex')

async function succeeds(words: string): Promise<string> {
  const { code, out, err } = await cli(words)
  assert.is(code, 0, out + err)
  return out
}

async function fails(words: string, message: RegExp, env = {}): Promise<void> {
  const { code, out, err } = await cli(words, env)
  assert.match(out + err, message, out + err)
  assert.is(code, 1)
}

async function submit(id: string, script: string, job: object, task = {}): Promise<void> {
  const command = ['sh', '-ec', `${script}; touch "$VOLUME_DATA/ready"; exec sleep 3600`]
  const tasks = [{ name: 'main', process: { command }, stopGrace: '1s', ...task }]
  const answer = await agent().request('POST', '/v1/jobs', { id, tasks, ...job })
  assert.is(answer.status, 201, await answer.text())
}

/** The paths of a file in each volume of the job, by slot. */
async function filesOf(job: string, name: string): Promise<string[]> {
  const { items } = await agent().get(`/v1/volumes?job=${job}`)
  return items.map(({ node, id }) => join(cluster.directory, node, 'volumes', id, 'data', name))
}

const digestsOf = async (job: string, name: string) =>
  (await filesOf(job, name)).map((path) => digest(readFileSync(path)))

e2e.before(async () => {
  await s3.start()
  cluster = await LocalCluster.start({ agents: 2 })
  await until(() => agree(cluster.agents), 'both know each other', boundMs)
  writeFileSync(scratch('motd'), 'pushed')
  await succeeds(`push ${scratch('motd')}`)
  await said(agent(), 'secret set password', 'hush-hush')
  await agent().request('POST', secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'tls' },
    stringData: { a: 'b' },
  })
  // The volume of slot 0 needs two objects in the bucket.
  const fill = 'head -c $((17000000 >> STARLING_SLOT * 10)) /dev/urandom'
  await submit(
    'notes',
    `echo "$PASSWORD $(cat motd)" >> "$VOLUME_DATA/starts"; [ -e "$VOLUME_DATA/big" ] || ${fill} > "$VOLUME_DATA/big"`,
    {
      count: 2,
      volumes: [{ name: 'data', size: 64 }],
      constraints: [{ attribute: 'node.id', operator: 'unique' }],
    },
    {
      env: { PASSWORD: { secret: 'password' } },
      artifacts: [{ sha256: digest('pushed'), destination: 'motd' }],
    },
  )
  const hold = `while [ -e ${scratch('hold')} ]; do sleep 0.1; done`
  const dump = `${hold}; cd "$VOLUME_DATA"; mkdir -p .starling-backup; echo whole > .starling-backup/table`
  await submit('db', '[ -e "$VOLUME_DATA/table" ] || echo torn > "$VOLUME_DATA/table"', {
    volumes: [{ name: 'data', size: 1, snapshot: ['sh', '-ec', dump] }],
    constraints: [{ attribute: 'node.name', operator: '=', value: 'n1' }],
  })
  const areReady = async () =>
    [...(await filesOf('notes', 'ready')), ...(await filesOf('db', 'ready'))].filter(existsSync)
      .length === 3
  await until(areReady, 'the volumes are filled', boundMs)
  await until(() => agree(cluster.agents), 'both know the volumes', boundMs)
  original = await digestsOf('notes', 'big')
})

// A failed test must not make the later ones wait.
e2e.after.each(() => rmSync(scratch('hold'), { force: true }))

e2e.after(async () => {
  await cluster?.stop()
  await s3.stop()
})

e2e(
  'a wrong credential, bucket or cron expression is refused, and nothing is scheduled',
  async () => {
    await fails(`backups set ${place}`, /SignatureDoesNotMatch/, { AWS_SECRET_ACCESS_KEY: 'wrong' })
    await fails(`backups set ${place.replace('acme', 'other')}`, /NoSuchBucket/)
    await fails(`backups set ${place} --cron nightly`, /cron expression/)
    assert.equal(await status(), { schedule: null })
  },
)

e2e('the first backup starts by itself, is encrypted, and shows its age', async () => {
  assert.match(
    await succeeds(`backups set ${place} --keep 2 --wait`),
    /in use.*: notes\/0:data, notes\/1:data\n/,
  )
  assert.is(statSync(scratch('backup.key')).mode & 0o777, 0o600)
  const firstParts = globSync(join(s3.bucket, 'prod/**/*.{000000,complete}'))
  assert.equal(
    firstParts.map((path) => readFileSync(path).toString('latin1', 0, 21)),
    Array(5).fill('age-encryption.org/v1'),
  )
  assert.not(existsSync((await filesOf('db', '.starling-backup'))[0]))
  const text = async (path: string) => (await agent().request('GET', path)).text()
  assert.ok(Number(/^starling_backup_age_seconds\S* (.+)/m.exec(await text('/metrics'))![1]) > 0)
  for (const path of ['/v1/backup-schedule', '/v1/backup', '/v1/snapshot'])
    assert.not.match(await text(path), /with=signs|"age1/)
})

e2e('the schedule makes further backups, and old ones are deleted', async () => {
  const [first] = await listed()
  await agent().request('PUT', '/v1/backup-schedule', { cron: '* * * * * *' })
  await until(
    () => globSync(join(s3.bucket, `prod/${first.id}{.*,/*}`)).length === 0,
    'the first is gone',
    boundMs,
  )
  await succeeds('backups set --cron @yearly')
  const { err } = await cli(`backups set ${place}`, { AWS_SESSION_TOKEN: 'token' })
  assert.match(err, 'credentials are temporary')
  await until(() => agree(cluster.agents), 'both have the new schedule', boundMs)
  // An agent may still be claiming a backup of the old schedule. No such claim can follow this one.
  const starts = async () => (await agent().request('POST', '/v1/backups')).ok
  await until(starts, 'a last backup starts', boundMs)
  await until(
    async () => (await status()).last.state === 'complete' && (await agree(cluster.agents)),
    'it rests',
    boundMs,
  )
  const complete = (await listed()).filter(({ state }) => state === 'complete')
  assert.equal(
    complete.map(({ isManual }) => isManual),
    [true, false, false],
  )
})

e2e('a backup whose agent dies fails, and partial ones delete nothing', async () => {
  writeFileSync(scratch('hold'), '')
  await said(agent(1), 'backups now')
  await fails('backups now', /running already/)
  await agent(1).killMachine()
  await until(async () => (await status()).last.state === 'failed', 'it has failed', boundMs)
  rmSync(scratch('hold'))
  for (let i = 0; i < 3; i++)
    await fails('backups now --wait', /volume notes\/\d:data: its node n2 is down/)
  const states = (await listed())
    .map(({ state }) => state)
    .filter((state) => state !== 'unfinished')
  assert.equal(states, ['partial', 'partial', 'partial', 'complete', 'complete', 'complete'])
  // The two instances need different nodes, and only one is left.
  for (const words of ['status notes', 'doctor'])
    assert.match(
      (await cli(words)).out.replace(/\s+/g, ' '),
      /a backup from .* but notes cannot be restored now, because .* needs a node on which/,
    )
  assert.match(await (await agent().request('GET', '/readyz')).text(), 'backup-failing')
})

e2e('a store that is down fails the backup, and says so', async () => {
  await s3.stop()
  await fails('backups now --wait', /Last backup: failed.*ECONNREFUSED/s)
  await cluster.stop()
  await s3.start()
})

e2e('no job is restored without its data', async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  const all = await listed()
  const [partial, complete] = ['partial', 'complete'].map(
    (wanted) => all.find(({ state }) => state === wanted).id,
  )
  await fails(`restore ${place}`, /newest backup is partial/)
  await fails(`restore ${place} --backup ${complete} notes password`, /instance 1 has no node/)
  await cluster.add()
  await cluster.whole()
  await until(() => agree(cluster.agents), 'both know each other', boundMs)
  await fails(`restore ${place} --backup ${partial} notes`, /is not in this backup/)
  const part = join(s3.bucket, 'prod', complete, 'volume-1.000001')
  const bytes = readFileSync(part)
  writeFileSync(part, bytes.subarray(1))
  await fails(`restore ${place} --backup ${complete} notes`, /job notes: .*is corrupt/)
  writeFileSync(part, bytes)
  for (const path of ['/v1/jobs', '/v1/volumes']) assert.equal((await agent().get(path)).items, [])
})

e2e('a new cluster gets the jobs with their secrets, files and volumes', async () => {
  const from = `${place} --backup ${(await listed()).find(({ state }) => state === 'complete').id}`
  await succeeds(`restore ${from}`)
  await until(() => isRunning(agent(), 'notes', 2), 'it runs', boundMs)
  const twice = digest('hush-hush pushed\n'.repeat(2))
  await until(
    async () => (await digestsOf('notes', 'starts')).every((each) => each === twice),
    'it has started once more',
    boundMs,
  )
  assert.equal(await digestsOf('notes', 'big'), original)
  assert.equal(await digestsOf('db', 'table'), [digest('whole\n')])
  assert.equal((await agent().get(`${secrets}/tls`)).data, { a: btoa('b') })
  assert.equal(await status(), { schedule: null })
  assert.match(await succeeds(`restore ${from}`), 'restored: nothing')
  assert.match(await succeeds(`backups show ${from}`), /secret +password/)
  await succeeds(`backups extract ${from} db ${scratch('db.tar')}`)
  assert.match(readFileSync(scratch('db.tar'), 'latin1'), 'whole\n')
})

e2e('the new cluster deletes no backup of the old one, and another key opens none', async () => {
  const old = await listed()
  const other = place.replace('backup.key', 'other.key')
  await succeeds(`backups set ${other} --keep 1 --exclude notes --wait`)
  assert.equal((await listed()).slice(1), old)
  await fails(`restore ${place}`, /several clusters/)
  await fails(`restore ${other} --backup ${old[0].id}`, /is not the key/)
  assert.match(await succeeds('backups off'), 'No backups are scheduled')
})

e2e(
  'a restore gives waiting, scaled-down and stopped jobs their volumes where they can use them',
  async () => {
    const from = place.replace('prod', 'more')
    const [a, b] = ['data', 'b'].map((name) => ({ name, size: 1 }))
    const volumes = async () =>
      (await agent().get('/v1/volumes')).items.filter(({ job }) => job.startsWith('x/'))
    const inState = (state: string, count: number) =>
      until(
        async () => (await volumes()).filter((each) => each.state === state).length === count,
        `${count} are ${state}`,
        boundMs,
      )
    const remove = async (all: { id: string }[], left: number) => {
      for (const { id } of all) await agent().request('DELETE', `/v1/volumes/${id}`)
      await until(
        async () => (await volumes()).length === left && (await agree(cluster.agents)),
        'they are deleted',
        boundMs,
      )
    }
    const label = (node: string, disk: string) =>
      agent().request('POST', `/v1/nodes/${node}/labels`, { disk })
    await label('n1', 'ssd')
    await agent().request('POST', '/v1/jobs', sleeper('x/z', 1))
    for (const id of ['x/a1', 'x/a2'])
      await submit(id, 'true', { volumes: [a], needs: ['x/z'] }, { resources: { cpu: 2200 } })
    await submit('x/idle', 'true', {
      volumes: [a],
      constraints: [{ attribute: 'label.disk', operator: '=', value: 'ssd' }],
    })
    await submit('x/two', 'true', { volumes: [a, { ...b, keep: 'node' }] })
    await submit('x/gone', 'true', { volumes: [a] })
    for (const id of ['a1', 'a2', 'idle', 'two', 'gone'])
      await until(() => isRunning(agent(), `x/${id}`, 1), `${id} runs`, boundMs)
    await succeeds('scale x/idle 0')
    await succeeds('stop x/gone')
    await inState('free', 2)
    await succeeds(`backups set ${from} --exclude notes,db --wait`)
    await succeeds('stop x/ --yes')
    await inState('free', 6)
    await remove(
      (await volumes()).filter(({ name }) => name !== 'b'),
      1,
    )
    await fails(`restore ${from} x/two`, /not from this backup/)
    await remove(await volumes(), 0)
    await Promise.all([label('n1', 'hdd'), label('n2', 'ssd')])
    assert.match(await succeeds(`restore ${from} x/gone`), 'volume x/gone/0:data restored on')
    assert.not.match(await succeeds(`restore ${from} x/`), 'warning')
    await succeeds('scale x/idle 1')
    await inState('in-use', 5)
    assert.is((await volumes()).length, 6)
  },
)

e2e.run()
