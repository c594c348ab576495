import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program as starling } from '../../../scripts/cluster/checkout.ts'
import { skipIf } from '../../skip.ts'
import { TestCluster } from '../api/cluster.ts'
import { type Running, serve, startApi } from '../api/fixture.ts'
import { type Ended, runStarling } from './process.ts'

const program = suite('the command line')
let api: Running

program.before.each(async () => {
  api = await startApi()
})

program.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

function say(words: string, input = '', env: { [name: string]: string } = {}): Promise<Ended> {
  const around = { env: { STARLING_API: api.url, ...env } }
  return runStarling(words.split(' '), around, input)
}

program('where the agent is: options before and after the verb, the environment', async () => {
  const nowhere = { STARLING_API: 'http://127.0.0.1:1' }
  const { code, err } = await say('ps', '', nowhere)
  assert.is(code, 1)
  assert.is(err.trimEnd().split('\n').length, 1)
  assert.match(err, /no agent at http:\/\/127.0.0.1:1: connection refused.*starling agent.*--api/)
  const bare = api.url.replace('http://', '')
  assert.is((await say(`ps --api ${bare}`, '', nowhere)).code, 0)
  assert.is((await say(`--api ${bare} ps`, '', nowhere)).code, 0)
})

program('a token, where the agent asks for one', async () => {
  const closed = await serve(new TestCluster(['n1']), 'n1', {}, 'secret')
  const there = { STARLING_API: closed.url }
  const refused = await say('jobs', '', there)
  assert.is(refused.code, 1)
  assert.match(refused.err, /starling token/)
  const old = await say('jobs --token old', '', there)
  assert.match(old.err, /does not accept this token.*`starling token` prints the current one/)
  assert.is((await say('jobs --token secret', '', there)).code, 0)
  assert.is((await say('jobs', '', { ...there, STARLING_TOKEN: 'secret' })).code, 0)
  await closed.close()
})

program('a token with a line break is refused in one line', async () => {
  for (const token of ['secret\r', 'secret\nIt is not shown again.']) {
    const { code, err } = await say('jobs', '', { STARLING_TOKEN: token })
    assert.is(code, 2)
    assert.match(err, /^error: the token has a line break[^\n]*\n$/)
  }
})

program('a new context sends no access token to a remote agent without TLS', async () => {
  const token = `stl_${'0'.repeat(12)}_${'0'.repeat(48)}`
  const words = `context set prod --api ${api.url},agent.invalid:4600 --token ${token}`
  const { code, err } = await say(words)
  assert.is(code, 2)
  assert.match(err, /the token was not sent, because agent\.invalid:4600 .* --ca/)
})

program('commands that change contexts at the same time lose no change', async () => {
  const home = mkdtempSync(join(tmpdir(), 'starling-contexts-'))
  const directory = join(home, '.config/starling')
  const change = (name: string): Promise<Ended> => say(`context rm ${name}`, '', { HOME: home })
  try {
    mkdirSync(directory, { recursive: true })
    // A large file takes long to rewrite, so the commands overlap.
    const ca = 'x'.repeat(16_000)
    const contexts = Array.from({ length: 256 }, (_, i) => ({ name: `c${i}`, api: [api.url], ca }))
    writeFileSync(join(directory, 'contexts.json'), JSON.stringify({ contexts }))
    for (const { code, err } of await Promise.all(['c0', 'c1', 'c2', 'c3', 'c4'].map(change)))
      assert.is(code, 0, err)
    assert.is(JSON.parse((await say('context --json', '', { HOME: home })).out).length, 251)
    const lockOfKilledCommand = join(directory, 'contexts.json.lock')
    writeFileSync(lockOfKilledCommand, '')
    utimesSync(lockOfKilledCommand, 0, 0)
    assert.is((await change('c5')).code, 0)
    assert.equal(readdirSync(directory), ['contexts.json'])
  } finally {
    rmSync(home, { recursive: true })
  }
})

program('a wrong command line is 2, help is 0', async () => {
  const wrong = ['nonsense', 'scale web x', 'scale web', 'run', 'run --id x', 'ps --nope', 'logs']
  const ended = await Promise.all(wrong.map((words) => say(words)))
  for (const [i, { code, err }] of ended.entries()) {
    assert.is(code, 2, wrong[i])
    assert.match(err, /^error: /)
  }
  assert.match((await say('scale web 1.5')).err, /^error: count must be a whole number, not 1.5$/m)
  const address = await say('ps --api :::')
  assert.equal([address.code, address.err.includes('HOST:PORT is expected')], [2, true])
  assert.match((await say('--version')).out, /^[0-9]+\.[0-9]+\.[0-9]+$/m)
  assert.is((await say('--help')).code, 0)
  assert.match((await say('run --help')).out, /--wait/)
})

const onLinux = skipIf(process.platform !== 'linux' && '/dev/full needs Linux', program)

onLinux('output that cannot be written is an error of one line', () => {
  const script = '"$0" context ls >/dev/full'
  const env = { PATH: process.env.PATH }
  const { status, stderr } = spawnSync('sh', ['-c', script, starling], { env, encoding: 'utf8' })
  assert.is(status, 1)
  assert.match(stderr, /^error: cannot write the output: ENOSPC.*\n$/)
})

program.run()
