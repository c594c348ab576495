/** The life of a Compose stack on two machines, of which only the first has images and the files of the stack. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Job } from '../../../node/api/jobs.ts'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { image } from '../../testbed/docker-engine.ts'
import { StackBed, step } from './bed.ts'
import { fetching, shopFiles } from './shop.ts'

const [web, db] = ['my-shop/web', 'my-shop/my-db']

export async function tryCompose(): Promise<boolean> {
  const bed = await StackBed.start({ agents: 2 })
  try {
    bed.write(shopFiles)
    await bed.output(['docker', 'build', '--tag=shop/db:1', 'db'])
    await step('a plan says what stays where, and changes nothing', () => plans(bed))
    await step('up builds, and starts each service after those that it depends on', () =>
      starts(bed),
    )
    await step('services find each other by name, at ports that nobody has declared', () =>
      find(bed),
    )
    await step('host paths, volumes, secrets and the environment are there', () =>
      haveTheirFiles(bed),
    )
    await step('a second up changes nothing, also at another agent', () => changesNothing(bed))
    await step('a change replaces only what it is about', () => changes(bed))
    await step('a profile adds a service, and one that has left the file is stopped', () =>
      prunes(bed),
    )
    await step('a batch that has failed is named, and tried again by the next up', () =>
      repeats(bed),
    )
    await step('the data is still there after down and up', () => keepsData(bed))
    await step('a volume follows a service that gets another name, and none begins empty', () =>
      renames(bed),
    )
    await step('down --volumes leaves nothing', () => leavesNothing(bed))
    return true
  } finally {
    await bed.stop()
  }
}

async function running(bed: StackBed): Promise<Allocation[]> {
  return await bed.list<Allocation>('allocations?state=running')
}

/** The jobs of which an instance has begun while `act` ran. */
async function replacedBy(bed: StackBed, act: () => Promise<unknown>): Promise<string[]> {
  const before = (await running(bed)).map(({ id }) => id)
  await act()
  return (await running(bed)).flatMap(({ id, job }) => (before.includes(id) ? [] : job)).sort()
}

function fromOutside(bed: StackBed, path: string): Promise<string> {
  return bed.output(['curl', '-sS', '--noproxy', '*', `http://10.66.0.1:8080/${path}`], { on: 1 })
}

async function plans(bed: StackBed): Promise<void> {
  // Without an engine here, only a node can tell which port the database exposes.
  const planned = await bed.starling('plan compose.yaml', { env: { DOCKER_HOST: 'unix:///none' } })
  assert.match(planned, /web stays on the node n1, which has .*My_Shop\/public/)
  assert.match(planned, /depends on job my-shop\/my-db/)
  const asked = await bed.cluster.agents[1]!.request('POST', '/v1/nodes/n1/images?image=shop/db:1')
  assert.deepEqual(((await asked.json()) as { ports: string[] }).ports, ['5432/tcp'])
  assert.deepEqual(
    [await bed.list('jobs'), await bed.list('secrets'), await bed.list('variables')],
    [[], [], []],
  )
  assert.equal(existsSync(join(bed.directory, 'log')), false)
}

async function starts(bed: StackBed): Promise<void> {
  assert.match(await bed.starling('up -d'), /web +tcp-80 +is at 10.66.0.1:8080/)
  const all = await bed.list<Allocation>('allocations')
  const [database, migration, server] = [db, 'my-shop/migrate', web].map(
    (id) => all.find(({ job }) => job === id)!,
  )
  assert.deepEqual([database!.node, migration!.state, server!.node], ['n2', 'complete', 'n1'])
  assert.ok(migration!.tasks[0]!.startedAt! < server!.tasks[0]!.startedAt!)
  // The migration has one attempt, and writes this only if the database has answered.
  assert.equal(await bed.inside(web, 'cat /uploads/migrated'), 'ready')
  assert.equal(await fromOutside(bed, 'page.txt'), 'first page')
}

async function find(bed: StackBed): Promise<void> {
  for (const name of ['my_db', 'database'])
    assert.equal(await bed.inside(web, fetching(name, 5432, 'up')), 'ready')
  assert.equal(await bed.inside(web, fetching('Fast_Cache', 7000, '')), 'hello from a container')
  assert.equal(await bed.inside(db, fetching('web', 80, 'page.txt')), 'first page')
}

async function haveTheirFiles(bed: StackBed): Promise<void> {
  assert.equal(await fromOutside(bed, 'public/note.txt'), 'from the host')
  await bed.inside(web, 'echo written >/log/line && ! touch /www/public/new')
  assert.equal(bed.read('log/line'), 'written\n')
  assert.equal(await bed.inside(db, 'cat /run/secrets/db_password'), 'first')
  assert.equal(await bed.inside(web, 'echo "$GREETING, $COLOUR, $HOST."'), 'hello, deep blue, .')
  await bed.inside(db, 'echo row >/var/db/table')
}

async function changesNothing(bed: StackBed): Promise<void> {
  const versions = async () => (await bed.list<Job>('jobs')).map(({ version }) => version)
  const before = await versions()
  const again = async () => {
    assert.equal((await bed.starling('up')).match(/unchanged/g)?.length, 4)
    await bed.starling('up --build')
    await bed.starling('run compose.yaml', { on: 1, env: { DOCKER_HOST: bed.engineOf(0) } })
  }
  assert.deepEqual(await replacedBy(bed, again), [])
  assert.deepEqual(await versions(), before)
}

async function changes(bed: StackBed): Promise<void> {
  bed.write({ 'web/page.txt': 'second page' })
  assert.deepEqual(await replacedBy(bed, () => bed.starling('up --build')), [web])
  assert.equal(await fromOutside(bed, 'page.txt'), 'second page')
  bed.write({ 'password.txt': 'second' })
  assert.deepEqual(await replacedBy(bed, () => bed.starling('up')), [db])
  assert.equal(await bed.inside(db, 'cat /run/secrets/db_password'), 'second')
}

async function prunes(bed: StackBed): Promise<void> {
  const hasDebug = async () =>
    (await bed.list<Job>('jobs')).some(({ id }) => id === 'my-shop/debug')
  assert.deepEqual(await replacedBy(bed, () => bed.starling('up --profile tools')), [
    'my-shop/debug',
  ])
  await bed.starling('up')
  assert.equal(await hasDebug(), true)
  bed.write({ 'compose.override.yaml': 'services: { debug: !reset null }\n' })
  assert.match(
    (await bed.run([program, 'up'])).err,
    /add --yes[\s\S]*my-shop\/debug would be stopped/,
  )
  await bed.starling('up --remove-orphans')
  assert.equal(await hasDebug(), false)
}

async function repeats(bed: StackBed): Promise<void> {
  const seed = `{ image: '${image}', command: test -e /log/seed, volumes: [./log:/log], restart: 'no' }`
  const awaiting = '{ depends_on: { seed: { condition: service_completed_successfully } } }'
  bed.write({ 'compose.override.yaml': `services: { seed: ${seed}, web: ${awaiting} }\n` })
  const failed = await bed.run([program, 'up', '--yes'])
  assert.match(failed.err, /my-shop\/seed failed/)
  assert.notEqual(failed.code, 0)
  bed.write({ 'log/seed': '' })
  await bed.starling('up --yes')
}

async function keepsData(bed: StackBed): Promise<void> {
  assert.match(await bed.starling('down'), /web stopped[\s\S]*my-db stopped[\s\S]*volumes kept/)
  assert.deepEqual(await running(bed), [])
  await bed.starling('up')
  assert.equal(await bed.inside(db, 'cat /var/db/table'), 'row')
  assert.equal(await bed.inside(web, 'cat /uploads/migrated'), 'ready\nready')
}

async function renames(bed: StackBed): Promise<void> {
  const service = `{ image: '${image}', command: sleep 600, volumes: [notes:/notes] }`
  const up = (...names: string[]) => {
    const services = names.map((name) => `${name}: ${service}`).join(', ')
    bed.write({ 'notes.yaml': `{ services: { ${services} }, volumes: { notes: {} } }` })
    return bed.run([program, 'up', '--yes', '-f', 'notes.yaml', '-p', 'notes'])
  }
  await up('old')
  await bed.inside('notes/old', 'echo kept >/notes/file')
  await up('new')
  assert.equal(await bed.inside('notes/new', 'cat /notes/file'), 'kept')
  assert.match((await up('new', 'backup')).err, /would begin empty[\s\S]*volume archive/)
  await bed.starling('down --volumes -p notes')
  const byCompose = `docker volume create --label com.docker.compose.project=notes notes_notes
    docker run --rm -v notes_notes:/notes ${image} sh -c 'echo earlier >/notes/file'`
  await bed.output(['sh', '-ec', byCompose])
  await up('new')
  assert.equal(await bed.inside('notes/new', 'cat /notes/file'), 'earlier')
  await bed.starling('down --volumes -p notes')
}

async function leavesNothing(bed: StackBed): Promise<void> {
  // The second machine finds the volumes of the first by what the cluster remembers.
  await bed.starling('down --volumes -p my_shop', { on: 1 })
  for (const what of ['jobs', 'services', 'volumes', 'secrets', 'variables'])
    await until(async () => (await bed.list(what)).length === 0, `no ${what} are left`, 60_000)
  for (const on of [0, 1])
    for (const command of ['ps -q', 'volume ls -q'])
      assert.equal(await bed.output(['docker', ...command.split(' ')], { on }), '')
}
