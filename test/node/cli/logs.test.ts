/** `starling logs`: of an allocation, of a job on several nodes, and as lines come. */
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { TaskRef } from '../../../node/tasks/runtime/runtime.ts'
import { nameOf, startMs } from '../api/cluster.ts'
import { type Running, serve, startApi, until, webJob } from '../api/fixture.ts'
import { type Ended, runStarling, startStarling } from './process.ts'

const logs = suite('logs on the command line')
let api: Running
let others: Running[]

logs.before.each(async () => {
  api = await startApi()
  others = [await serve(api.cluster, 'n2'), await serve(api.cluster, 'n3')]
  await api.ask('POST', '/v1/jobs', webJob())
  // The first line is written at 2023-11-14T22:13:40Z.
  api.cluster.agents.advance(startMs + 20_000 - api.cluster.agents.now)
})

logs.after.each(async () => {
  await Promise.all([api, ...others].map((each) => each.close()))
  assert.equal(api.failures, [])
})

function run(words: readonly string[]): Promise<Ended> {
  return runStarling(words, { env: { STARLING_API: api.url, TZ: 'UTC' } })
}

function say(words: string): Promise<Ended> {
  return run(words.split(' '))
}

/** Also finds the task of an instance that has ended. */
function taskOf(slot: number): TaskRef {
  return {
    allocation: api.cluster.view().allocations({ job: 'web' })[slot]!.body.id,
    task: 'server',
  }
}

function write(slot: number, line: string): void {
  api.cluster.output.write(taskOf(slot), line)
}

logs('of an allocation, of a slot, and of a job in the order of time', async () => {
  for (const line of ['a', 'b']) for (const slot of [2, 0, 1]) write(slot, `${line}${slot}`)
  assert.equal(await say(`logs ${taskOf(0).allocation}`), { code: 0, out: 'a0\nb0\n', err: '' })
  assert.is((await say('logs web 1')).out, 'a1\nb1\n')
  const all = '2| a2\n0| a0\n1| a1\n2| b2\n0| b0\n1| b1\n'
  assert.equal(await say('logs web'), { code: 0, out: all, err: '' })
  assert.is((await say('logs web --tail 1')).out, '2| b2\n0| b0\n1| b1\n')
  assert.is((await say('logs web 2 -t --tail 1')).out, '2023-11-14T22:13:40.003Z b2\n')
  const [line] = (await say('logs web 2 --json')).out.split('\n')
  assert.equal(JSON.parse(line!), {
    at: 1_700_000_020_000,
    allocation: taskOf(2).allocation,
    slot: 2,
    node: 'n3',
    task: 'server',
    stream: 'stdout',
    position: '1700000020000',
    text: 'a2',
  })
  assert.is((await say('logs web --since 2023-11-14T22:13:40.005')).out, '1| b1\n')
  assert.is((await say('logs web -n 1 --since 10000d')).out, '2| b2\n0| b0\n1| b1\n')
  for (const second of ['2023-11-14 22:13:40', '20231114T221340Z', '2023-11-14 23:13:40+01:00'])
    assert.is((await run(['logs', 'web', '--since', second])).out, all, second)
  assert.is((await run(['logs', 'web', '--since', '2023-11-14 22:13:41'])).out, '')
  const wrong = await say('logs web --since yesterday')
  assert.is(wrong.code, 2)
  assert.match(wrong.err, /must be a time such as/)
})

logs('what ended or was deleted still has its lines, and what is missing is told', async () => {
  write(0, 'line 0')
  write(1, 'line 1')
  const some = await say('logs web')
  assert.equal([some.code, some.out], [1, '0| line 0\n1| line 1\n'])
  assert.match(some.err, /instance 2 on n3: .*nothing is kept/)
  write(2, 'line 2')
  await api.ask('DELETE', '/v1/jobs/web')
  assert.is((await say('logs web')).out, '0| line 0\n1| line 1\n2| line 2\n')
  assert.match((await say('logs nothing')).err, /no job nothing/)
  assert.match((await say('logs web 7')).err, /no instance with index 7 of web has run yet/)
})

logs('-f: what is missing of an instance that is over does not come later', async () => {
  for (const slot of [0, 1]) write(slot, 'line')
  await api.ask('DELETE', '/v1/jobs/web')
  const { out } = await say('logs web -f')
  assert.match(out, /^2 n3\| \[not all logs could be read: nothing is kept of web.2/m)
})

logs('-f: of all instances, also of those that start later', async () => {
  const following = startStarling(['logs', 'web', '-f', '--tail', '0'], {
    env: { STARLING_API: api.url },
  })
  let seen = ''
  following.stdout!.on('data', (chunk) => {
    seen += chunk
  })
  await until(() => api.cluster.output.followers(taskOf(1)) > 0, 'it follows')
  write(1, 'later')
  await until(() => seen === '1 n2| later\n', 'the line came')
  await api.ask('POST', '/v1/jobs/web/scale', { count: 4 })
  write(3, 'new')
  const node = nameOf(api.cluster.running('web')[3]!.member)
  await until(() => seen === `1 n2| later\n3 ${node}| new\n`, 'the new instance was found')
  following.kill()
  await until(() => api.cluster.output.followers(taskOf(1)) === 0, 'the agents noticed')
})

logs('-f goes on where it was when the agent has been away', async () => {
  write(0, 'one')
  const following = startStarling(['logs', 'web', '0', '-f'], { env: { STARLING_API: api.url } })
  let seen = ''
  following.stdout!.on('data', (chunk) => {
    seen += chunk
  })
  await until(() => seen === 'n1| one\n', 'the first line')
  const port = Number(new URL(api.url).port)
  await api.api.close()
  write(0, 'two')
  api = await serve(api.cluster, 'n1', {}, undefined, port)
  await until(() => seen === 'n1| one\nn1| two\n', 'the line that it has missed, and no other')
  following.kill()
})

logs('a pipe that closes is no failure', async () => {
  const line = 'x'.repeat(1000)
  for (let i = 0; i < 500; i++) write(0, line)
  const child = startStarling(['logs', taskOf(0).allocation], { env: { STARLING_API: api.url } })
  child.stdout!.once('data', () => child.stdout!.destroy())
  const [code, err] = await Promise.all([
    new Promise((resolve) => child.once('exit', resolve)),
    text(child.stderr!),
  ])
  assert.equal([code, err], [0, ''])
})

logs.run()
