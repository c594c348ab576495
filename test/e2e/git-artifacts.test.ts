/** A task gets a directory of a git repository. A real agent runs it, and git serves the repository on loopback. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Job } from '../../node/api/jobs.ts'
import { LocalCluster } from '../../scripts/cluster/cluster.ts'
import { run, said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { needsLinux, skipIf } from '../skip.ts'

const lacksGit = spawnSync('git', ['--version']).status !== 0 && 'git is not installed'
const test = skipIf(needsLinux || lacksGit, suite('e2e/git-artifacts'))
let cluster: LocalCluster
let repository: string
let first: string

const server = createServer((request, answer) => {
  const isList = request.method === 'GET'
  const type = `application/x-git-upload-pack-${isList ? 'advertisement' : 'result'}`
  answer.writeHead(200, { 'content-type': type })
  if (isList) answer.write('001e# service=git-upload-pack\n0000')
  const words = [
    'upload-pack',
    '--stateless-rpc',
    ...(isList ? ['--advertise-refs'] : []),
    repository,
  ]
  const child = spawn('git', words)
  request.pipe(child.stdin.on('error', () => undefined))
  child.stdout.pipe(answer)
})

function git(...words: string[]): string {
  const identity = ['-c', 'user.name=a', '-c', 'user.email=a@example.com']
  return execFileSync('git', [...identity, ...words], {
    cwd: repository,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim()
}

function commit(files: { readonly [path: string]: string }): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(repository, path)), { recursive: true })
    writeFileSync(join(repository, path), text, { mode: 0o755 })
  }
  git('add', '--all')
  git('commit', '--message=change')
  return git('rev-parse', '--short', 'HEAD')
}

function jobWith(part: string, login = ''): string {
  const source = `git+http://${login}127.0.0.1:${(server.address() as AddressInfo).port}/a.git${part}`
  const artifacts = [{ source, sha256: 'auto', destination: 'local/' }]
  const tasks = [{ name: 'main', process: { command: ['./local/hello'] }, artifacts }]
  return JSON.stringify({ id: 'a', type: 'batch', tasks })
}

async function pinnedBy(part: string): Promise<string> {
  const [agent] = cluster.agents
  await said(agent!, 'run - --yes', jobWith(part))
  return (await agent!.get<Job>('/v1/jobs/a')).spec.tasks[0]!.artifacts![0]!.sha256
}

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  repository = join(cluster.directory, 'repository')
  mkdirSync(repository)
  git('init')
  first = commit({
    'tools/hello': '#!/bin/sh\necho first words\n',
    'tools/.gitattributes': 'hello export-ignore\n',
  })
  git('tag', '--annotate', '--message=one', 'v1')
  await once(server.listen(0, '127.0.0.1'), 'listening')
})

test.after(async () => {
  server.close()
  await cluster?.stop()
})

test('the task runs a program of the repository, and plan then finds no change', async () => {
  const [agent] = cluster.agents
  await said(agent!, 'run - --wait', jobWith('#:tools'))
  await says(agent!, 'logs a', /first words/)
  assert.is(JSON.parse(await said(agent!, 'plan - --json', jobWith('#:tools'))).effect, 'none')
})

test('the checksum follows the files of the directory, and a tag or commit pins them', async () => {
  const before = await pinnedBy('#:tools')
  commit({ 'README.md': 'outside of the directory' })
  assert.is(await pinnedBy('#:tools'), before)
  commit({ 'tools/hello': '#!/bin/sh\necho second words\n' })
  assert.is.not(await pinnedBy('#:tools'), before)
  for (const ref of ['v1', first]) assert.is(await pinnedBy(`#${ref}:tools`), before)
})

test('what cannot be packed is refused, without the password of the URL', async () => {
  git('update-index', '--add', '--cacheinfo', `160000,${git('rev-parse', 'HEAD')},vendor`)
  git('commit', '--message=submodule')
  const cases: [part: string, error: RegExp][] = [
    ['#v2', /no branch, tag or commit v2/],
    ['#:tools/hello', /no directory tools\/hello/],
    ['', /vendor is a submodule/],
  ]
  for (const [part, error] of cases) {
    const { code, err } = await starling(
      cluster.agents[0]!,
      'run - --yes',
      jobWith(part, 'me:hunter2@'),
    )
    assert.is(code, 1)
    assert.match(err, error)
    assert.not.match(err, 'hunter2')
  }
})

test('a wrong form gets the right one as advice, since `lock` would not repair it', async () => {
  const valid = jobWith('#v1')
  const download = valid.replace('git+', '').replace('#v1', '')
  const cases: [file: string, advice: RegExp][] = [
    [valid.replace('"sha256":"auto",', ''), /git\+URL#REF:DIRECTORY.*`sha256: auto`/],
    [valid.replace('"auto"', `"${'0'.repeat(64)}"`), /git\+URL#REF:DIRECTORY.*`sha256: auto`/],
    [valid.replace('git+http', 'git+file'), /http, https, ssh or git/],
    [download.replace('"auto"', `"md5:${'a'.repeat(32)}"`), /auto:md5:DIGEST/],
    [download.replace('"auto"', `"auto:md5:${'A'.repeat(32)}"`), /lower-case/],
  ]
  for (const [file, advice] of cases)
    for (const verb of ['run', 'validate']) {
      const { err } = await starling(cluster.agents[0]!, `${verb} -`, file)
      assert.match(err, advice)
      assert.not.match(err, 'starling lock')
    }
})

test('an error of git is shown with its cause, which can be in a later line', async () => {
  const closed = createServer()
  await once(closed.listen(0, '127.0.0.1'), 'listening')
  const { port } = closed.address() as AddressInfo
  await once(closed.close(), 'close')
  const file = jobWith('').replace(/http:[^"]*/, `git://127.0.0.1:${port}/a.git`)
  assert.match((await starling(cluster.agents[0]!, 'run - --yes', file)).err, 'errno=')
})

test('a repository may use SHA-256, and the filters of this machine do not run', async () => {
  repository = join(cluster.directory, 'sha256')
  mkdirSync(repository)
  git('init', '--object-format=sha256')
  commit({ hello: '#!/bin/sh\necho unfiltered\n', '.gitattributes': 'hello filter=large\n' })
  const GIT_CONFIG_PARAMETERS = "'filter.large.smudge=false' 'filter.large.required=true'"
  const env = { STARLING_API: cluster.agents[0]!.api, GIT_CONFIG_PARAMETERS }
  const { code, err } = await run('run - --yes', env, jobWith(''))
  assert.is(code, 0, err)
  await says(cluster.agents[0]!, 'logs a', /unfiltered/)
})

test.run()
