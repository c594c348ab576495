/** Which paths of a project travel with its jobs, and what needs the consent of a node instead. */
import { chmodSync, mkdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { describeObstacles, obstaclesOf } from '../../../../node/cli/compat/consent.ts'
import { warningsOfCopies } from '../../../../node/cli/compat/copies.ts'
import { copiesOf } from '../../../../node/compat/compose/copies.ts'
import { type Copy, packCopy } from '../../../../node/compat/compose/copy-archive.ts'
import { loadProject } from '../../../../node/compat/compose/project/project.ts'
import { translateStack } from '../../../../node/compat/compose/translate.ts'
import { allNotes } from '../../../../node/compat/shared/conversion.ts'
import { at, directoryWith, type Files } from './project.ts'

const copies = suite('doors/compose/copies')

async function stackOf(services: string, files: Files = {}, prepare = (_: string): void => {}) {
  const directory = directoryWith({
    'site/page': 'a page',
    ...files,
    'compose.yaml': `services: { ${services} }`,
  })
  prepare(directory)
  const project = loadProject({ workingDirectory: directory, environment: new Map() })
  const stack = translateStack(project, { home: 'n1', copies: await copiesOf(project) })
  const nodes = [
    { name: 'n1', policy: {} },
    { name: 'n2', policy: { 'host-paths': ['all'] } },
  ]
  const obstacles = describeObstacles(obstaclesOf(stack.jobs, nodes), directory)
  const plain = (text: string): string => text.replaceAll(directory, '/shop')
  const notes = allNotes(stack).map(({ text }) => plain(text))
  return { jobs: stack.jobs, notes: notes.join('\n'), obstacles: obstacles.map(plain) }
}

const mounting = (...volumes: string[]): string =>
  `{ image: a, restart: always, volumes: ${JSON.stringify(volumes)} }`

copies('a path that is only read becomes a mounted artifact, and pins nothing', async () => {
  const { jobs, notes, obstacles } = await stackOf(`web: ${mounting('./site:/www:ro')}`)
  const { job } = jobs[0]!
  assert.equal(at(job, 'tasks.0.artifacts.0.mount'), { subPath: 'content' })
  assert.is(at(job, 'tasks.0.artifacts.0.destination'), '/www')
  assert.equal([at(job, 'tasks.0.docker.mounts'), job.constraints], [undefined, undefined])
  assert.equal([notes, obstacles], ['', []])
})

copies('a node of an earlier release gets a warning, but only if a copy travels', async () => {
  const { jobs } = await stackOf(`web: ${mounting('./site:/www:ro')}, db: ${mounting('/data')}`)
  const older = { name: 'old', state: 'alive', version: '0.1.0' } as const
  const current = { ...older, name: 'new', version: '0.2.0', platform: 'linux/amd64' }
  assert.match(
    warningsOfCopies(jobs, [current, older]).join(),
    /files of web travel .* on old cannot/,
  )
  assert.equal(warningsOfCopies(jobs.slice(1), [older]), [])
  const unknown = { ...older, version: '' }
  assert.equal(warningsOfCopies(jobs, [current, unknown, { ...older, state: 'left' }]), [])
})

copies('the digest follows contents and modes, but not times or the place', async () => {
  const digestOf = async (change: (file: string) => void): Promise<string> => {
    const directory = directoryWith({ 'a/b': 'c', '.git/HEAD': String(Math.random()) })
    change(join(directory, 'a/b'))
    return ((await packCopy(directory)) as Copy).archive!.sha256
  }
  const first = await digestOf(() => {})
  assert.is(await digestOf((file) => utimesSync(file, 1, 1)), first)
  assert.is.not(await digestOf((file) => chmodSync(file, 0o755)), first)
  assert.is.not(await digestOf((file) => writeFileSync(file, 'd')), first)
})

copies('private files become secrets, and are in no archive or job', async () => {
  const pem = '-----BEGIN EC PRIVATE KEY-----\nhush'
  const files = { 'site/a.pem': pem, 'site/.env': 'hush', 'site/mode': 'hush', 'site/in/b': 'hush' }
  let root = ''
  const { jobs } = await stackOf(
    `web: ${mounting('./site:/www:ro', './site/mode:/one:ro')}`,
    files,
    (directory) => {
      root = join(directory, 'site')
      chmodSync(join(root, 'mode'), 0o600)
      chmodSync(join(root, 'in'), 0o700)
    },
  )
  const { job, secrets } = jobs[0]!
  const directories = at(job, 'tasks.0.docker.directories') as { target: string }[]
  assert.equal(
    directories.map(({ target }) => target),
    ['/www/.env', '/www/a.pem', '/www/in/b', '/www/mode', '/one'],
  )
  assert.is(at(directories, '4.files.0.mode'), 0o600)
  assert.equal(
    [...secrets.values()].map((each) => each.includes('hush')),
    [true, true, true, true],
  )
  const { content } = ((await packCopy(root)) as Copy).archive!
  assert.equal(
    [content.includes('a page'), `${content}${JSON.stringify(job)}`.includes('hush')],
    [true, false],
  )
})

copies('a path stays on its node if a copy could lose or miss something', async () => {
  const reader = `web: ${mounting('./site:/www:ro')}`
  const writer = (path: string): string =>
    `${reader}, bot: { image: b, profiles: [p], volumes: ["${path}:/w"] }`
  const rows: [services: string, prepare: (directory: string) => void, why: RegExp][] = [
    [writer('./site/certs'), () => {}, /bot may write to \/shop\/site\/certs/],
    [writer('.'), () => {}, /bot may write to \/shop\./],
    [writer('./link'), (it) => symlinkSync('site', join(it, 'link')), /bot may write/],
    [
      reader,
      (it) => symlinkSync('../compose.yaml', join(it, 'site/link')),
      /symlink link leads outside/,
    ],
    [
      reader,
      (it) => writeFileSync(join(it, 'site/a.key'), 'a'.repeat(20_000)),
      /too large for a secret/,
    ],
    [
      `web: ${mounting('./out:/a:ro')}`,
      (it) => symlinkSync('/etc', join(it, 'out')),
      /outside the project/,
    ],
    [`web: ${mounting('./inbox:/a:ro')}`, (it) => mkdirSync(join(it, 'inbox')), /it is empty/],
    [`web: ${mounting('./none:/a:ro')}`, () => {}, /does not exist/],
  ]
  for (const [services, prepare, why] of rows) {
    const { jobs, notes, obstacles } = await stackOf(services, {}, prepare)
    assert.match(notes, why)
    assert.equal(
      [jobs[0]!.copies, jobs[0]!.hostPaths.length, obstacles.length],
      [[], 1, 2],
      services,
    )
  }
})

copies('each forbidden wish of each service is named, with one command for the paths', async () => {
  const { obstacles } = await stackOf(
    `db: ${mounting('./site:/a', '/srv/my films:/b:ro', './site/page:/c')},
    web: { image: a, restart: always, depends_on: [db], devices: [/dev/fuse], cap_add: [SYS_ADMIN] }`,
  )
  assert.equal(obstacles, [
    'db may write /shop/site, which n1 does not allow',
    'db reads /srv/my films, which n1 does not allow',
    'db may write /shop/site/page, which n1 does not allow',
    'web uses the device /dev/fuse, which n1 does not allow',
    'web: policy capabilities: n1 does not allow the capability SYS_ADMIN; its agent would need --capabilities ' +
      'default,SYS_ADMIN',
    "to allow the paths, run this on n1: starling allow /shop/site '/srv/my films:ro' /dev/fuse",
    'a path of the project that services only read needs no consent if it has :ro',
  ])
})

copies.run()
