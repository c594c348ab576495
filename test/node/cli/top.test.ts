/** What is used now, on the command line. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Use } from '../../../node/api/usage.ts'
import { loadOf } from '../../../node/cli/top/load.ts'
import { showLoad } from '../../../node/cli/top/show.ts'
import { program } from '../../../scripts/cluster/checkout.ts'
import { type Running, startApi, webJob } from '../api/fixture.ts'
import { type Ended, runStarling } from './process.ts'

const top = suite('top')

function use(allocation: string, cpu: number, memory: number): Use {
  const job = allocation.split('.')[0]!
  const asked = { cpu: 100, memory: 64 }
  return {
    allocation,
    job,
    slot: 0,
    node: 'n1',
    nodeId: 'x',
    cpu,
    memory,
    asked,
    memoryLimit: job === 'db' ? 0 : 256,
  }
}

top('the greatest use comes first', () => {
  const items = [use('web.0.a', 20, 10), use('web.1.b', 240, 32), use('db.0.c', 100, 2048)]
  const shown = showLoad(loadOf([], { items, missing: [{ node: 'n9', reason: 'it is down' }] }))
  assert.is(
    shown,
    `JOB  INSTANCES  CPU/RESERVED  MEMORY/RESERVED  MEMORY-LIMIT
web  2          0.26/0.2      42Mi/128Mi       512Mi
db   1          0.1/0.1       2.0Gi/64Mi       none

ALLOCATION  NODE  CPU/RESERVED  MEMORY/RESERVED  MEMORY-LIMIT
web.1.b     n1    0.24/0.1      32Mi/64Mi        256Mi
db.0.c      n1    0.1/0.1       2.0Gi/64Mi       none
web.0.a     n1    0.02/0.1      10Mi/64Mi        256Mi

n9: it is down
`,
  )
})

top('it fits on the terminal, and says how much it leaves out', () => {
  const items = Array.from({ length: 50 }, (_, i) => use(`job${i}.0.a`, i, 1))
  const shown = showLoad(loadOf([], { items, missing: [] }), 24)
  assert.ok(shown.split('\n').length <= 24, shown)
  assert.match(shown, /job49 .*\n(.*\n)+… 42 more\n/)
})

let api: Running

top.before.each(async () => {
  api = await startApi(['n1'])
})

top.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

function say(words: string): Promise<Ended> {
  return runStarling(words.split(' '), { env: { STARLING_API: api.url } })
}

top('prints once into a pipe: everything, a job, or a folder', async () => {
  assert.match(
    (await say('top')).out,
    /^NODE +CPU\S+ +MEMORY.*\nn1 .* -\n\nno running instances\n$/,
  )
  await api.ask('POST', '/v1/jobs', webJob({ id: 'shop/web', count: 1 }))
  assert.match((await say('top')).out, /^NODE .*\nn1 .*\n\nJOB .*\nshop\/web +1 +0.01\//)
  for (const words of ['top shop/web --once', 'top shop/'])
    assert.match((await say(words)).out, /^JOB .*\nshop\/web .*\n\nALLOCATION/)
  const { jobs, allocations } = JSON.parse((await say('top --json')).out)
  assert.equal([jobs[0].job, jobs[0].cpu, allocations.length], ['shop/web', 12.5, 1])
  const wrong = await say('top nope')
  assert.is(wrong.code, 1)
  assert.match(wrong.err, /no job nope/)
})

top('shows the limit beside the reservation', async () => {
  const task = { name: 'main', process: { command: ['a'] }, limits: { memory: 256 } }
  await api.ask('POST', '/v1/jobs', { id: 'web', tasks: [{ ...task, resources: { memory: 64 } }] })
  const { out } = await say('top web')
  assert.match(out, /^web .*\/64Mi +256Mi$/m, out)
})

top('on a terminal it ends with q', async () => {
  const env = { ...process.env, STARLING_API: api.url }
  const child = spawn('script', ['-qefc', `${program} top`, '/dev/null'], { env })
  for await (const bytes of child.stdout)
    if (`${bytes}`.includes('no running instances')) child.stdin.write('q')
  assert.is(child.exitCode ?? (await once(child, 'exit'))[0], 0)
})

top.run()
