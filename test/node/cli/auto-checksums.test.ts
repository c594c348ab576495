/** `sha256: auto` in a job file, with a server whose file changes. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import { type Running, startApi } from '../api/fixture.ts'
import { type Ended, runStarling } from './process.ts'

const auto = suite('cli/auto-checksums')
let api: Running
let folder: string
let content: string | undefined = 'first'
let requests = 0

const server = createServer((_, answer) => {
  requests++
  answer.writeHead(content === undefined ? 404 : 200).end(content)
})

auto.before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'starling-cli-'))
  api = await startApi()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const source = `http://127.0.0.1:${(server.address() as AddressInfo).port}/tool`
  const task = `{ name: main, process: { command: [x] }, artifacts: [{ source: '${source}', sha256: auto }] }`
  await writeFile(join(folder, 'a.yaml'), `id: a\ntasks: [${task}]\n`)
})

auto.after(async () => {
  server.close()
  await api.close()
  await rm(folder, { recursive: true })
})

async function say(words: string, code = 0): Promise<Ended> {
  const ended = await runStarling(words.split(' '), { cwd: folder, env: { STARLING_API: api.url } })
  assert.is(ended.code, code, ended.err)
  return ended
}

function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

async function pinned(): Promise<string> {
  const { spec } = (await api.ask('GET', '/v1/jobs/a')).json as Job
  return spec.tasks[0]!.artifacts![0]!.sha256
}

auto('validate and plan download nothing', async () => {
  assert.match((await say('validate a.yaml --json')).out, /"sha256": "auto"/)
  const { out, err } = await say('plan a.yaml --json')
  assert.is(JSON.parse(out).effect, 'create')
  assert.match(err, /only `run` downloads/)
  assert.is(requests, 0)
})

auto('each run pins what the source has then', async () => {
  await say('run a.yaml')
  assert.is(await pinned(), sha256Of('first'))
  assert.is(JSON.parse((await say('plan a.yaml --json')).out).effect, 'none')
  content = 'second'
  await say('run a.yaml --yes')
  assert.is(await pinned(), sha256Of('second'))
})

auto('a failed download changes nothing', async () => {
  content = undefined
  assert.match((await say('run a.yaml --yes', 1)).err, /\/tool.*404/)
  assert.is(await pinned(), sha256Of('second'))
})

auto('the error of a download has no password and no query', async () => {
  const text = await readFile(join(folder, 'a.yaml'), 'utf8')
  const withLogin = text.replace('//127', '//me:hunter2@127').replace('/tool', '/tool?key=hunter2')
  await writeFile(join(folder, 'login.yaml'), withLogin)
  const { err } = await say('run login.yaml --yes', 1)
  assert.match(err, /\/tool.*404/)
  assert.not.match(err, 'hunter2')
})

auto('lock writes the checksum into the file', async () => {
  content = 'third'
  await say('lock a.yaml')
  assert.match(await readFile(join(folder, 'a.yaml'), 'utf8'), `sha256: ${sha256Of('third')} }`)
})

auto('run and lock verify a digest of another algorithm', async () => {
  const md5 = createHash('md5').update('fourth').digest('hex')
  const text = await readFile(join(folder, 'a.yaml'), 'utf8')
  await writeFile(join(folder, 'md5.yaml'), text.replace(/sha256: \w+/, `sha256: auto:md5:${md5}`))
  for (const words of ['run md5.yaml --yes', 'lock md5.yaml'])
    assert.match((await say(words, 1)).err, `and not md5:${md5}`)
  content = 'fourth'
  await say('run md5.yaml --yes')
  assert.is(await pinned(), sha256Of('fourth'))
  await say('lock md5.yaml')
  assert.match(await readFile(join(folder, 'md5.yaml'), 'utf8'), `sha256: ${sha256Of('fourth')} }`)
})

auto.run()
