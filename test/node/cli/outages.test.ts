/** What the CLI, the doctor and the API say after the node of a database has died. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { diagnose } from '../../../node/features/doctor/diagnose.ts'
import { TestCluster } from '../api/cluster.ts'
import { type Running, startApi, webJob } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const outages = suite('outages')
let api: Running

const say = (words: string) => runStarling(words.split(' '), { env: { STARLING_API: api.url } })

outages.before(async () => {
  api = await startApi()
  const on = (value: string) => [{ attribute: 'node.name', operator: '=', value }]
  const volumes = [{ name: 'data', size: 512 }]
  api.cluster.submit(webJob({ id: 'shop/db', count: 1, volumes, constraints: on('n3') }))
  api.cluster.submit(webJob({ count: 1, constraints: on('n1') }))
  api.cluster.powerOff('n3')
  api.cluster.until(() => api.cluster.view().job('shop/db')!.waiting > 0, 'the database waits')
})
outages.after(() => api.close())

outages('status names the job first, and the status of the job has the remedy', async () => {
  assert.equal((await say('status')).out.split('\n').slice(0, 3), [
    'shop/db is down: 0 of 1 healthy, 1 waiting (the volume is on n3 (down))',
    '→ `starling status shop/db` shows why',
    'node n3 is down',
  ])
  assert.match((await say('status shop/db')).out, '→ start n3 again')
})

outages('status says that the node is missing, and that no further voter may fail', async () => {
  api.cluster.until(() => api.cluster.view().quorum().elected, 'the voters are elected')
  const { out } = await say('status')
  assert.match(out, /^→ n3 \(\w+\) is missing, .*`starling nodes forget NODE`$/m)
  assert.match(out, 'quorum: 2 of 3 voters are up, which tolerates 0 more failures\n')
})

outages('ps names it on standard error, and prints only its table', async () => {
  const { code, out, err } = await say('ps')
  assert.is(code, 0)
  assert.match(err, /^shop\/db is down/)
  assert.match(out, /^ALLOCATION .*\nweb\..*\n$/)
  assert.is((await say('ps web')).err, '')
  assert.is((await say('ps --json')).err, '')
})

outages('events selects the jobs of a folder', async () => {
  const { out } = await say('events --job shop/')
  assert.match(out, 'shop/db was submitted')
  assert.not.match(out, 'web was submitted')
  assert.is((await say('events --job sho/')).out, '')
})

outages('the doctor names it before other warnings', () => {
  const findings = diagnose({ nodes: [], isLocked: false, jobs: api.cluster.view().jobs() })
  assert.equal(
    findings.filter(({ severity }) => severity === 'warning').map(({ cause }) => cause),
    ['job-down', 'unlocked'],
  )
  assert.equal(
    findings.filter(({ cause }) => cause === 'job-down').map(({ say }) => say),
    ['The job shop/db is down: 0 of 1 healthy, 1 waiting.'],
  )
})

outages('the doctor names at most 32 jobs for a cause', () => {
  const down = api.cluster.view().job('shop/db')
  const jobs = Array.from({ length: 40 }, (_, i) => ({ ...down, id: `db${i}` }))
  const causes = diagnose({ nodes: [], isLocked: false, jobs }).map(({ cause }) => cause)
  assert.is(causes.filter((cause) => cause === 'job-down').length, 32)
  assert.ok(causes.includes('unlocked'))
})

outages('usage lists the dead node as missing', async () => {
  const missing = async (query: string) => (await api.ask('GET', `/v1/usage${query}`)).json.missing
  assert.equal(await missing(''), [{ node: 'n3', reason: 'the node is down' }])
  assert.equal(await missing('?job=web'), [])
})

outages('status names a failed batch job', async () => {
  const tasks = [{ name: 'main', process: { command: ['crash', '100', '7'] } }]
  api.cluster.submit({ id: 'import', type: 'batch', tasks, restart: { attempts: 0 } })
  api.cluster.until(() => api.cluster.view().job('import')!.state === 'failed', 'it has failed')
  assert.match((await say('status')).out, 'batch job import failed\n')
})

outages(
  'an old failure is no trouble once a later instance was healthy, even if that is lost',
  () => {
    const cluster = new TestCluster(['n1', 'n2', 'n3'])
    const constraints = [{ attribute: 'node.name', operator: '=', value: 'n3' }]
    const job = () => cluster.view().job('web')!
    cluster.agents.startRefusal = { code: 'start-failed', detail: 'no such program' }
    const spec = webJob({ count: 1, constraints, restart: { attempts: 0 } })
    cluster.request({ type: 'submit-job', spec, mode: 'create', ifMatch: null, copies: null })
    const hasFailed = () =>
      cluster
        .view()
        .allocations()
        .some(({ state }) => state === 'failed')
    cluster.until(hasFailed, 'an instance has failed')
    assert.match(job().trouble, 'no such program')
    cluster.agents.startRefusal = undefined
    cluster.until(() => job().proven === 1, 'the next one is healthy')
    cluster.powerOff('n3')
    assert.ok(hasFailed())
    assert.equal([job().trouble, job().troubled, job().waiting], [undefined, 0, 1])
  },
)

outages('stop reports the volumes that it keeps', async () => {
  assert.is((await say('stop shop/db web')).out, 'shop/db stopped; volumes kept\nweb stopped\n')
})

outages(
  'the CLI rewords a stop reason, and its JSON keeps the text that older clients read',
  async () => {
    for (const command of ['ps --all', 'events --job web']) {
      const { out } = await say(command)
      assert.match(out, 'the job was stopped', out)
      const json = (await say(`${command} --json`)).out
      assert.match(json, /"reason": ?"its job is gone"/, json)
    }
  },
)

outages.run()
