/** Logs as operators read them: of whole jobs, from another node, while agents are killed and started again. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { submit } from '../../scripts/testbed/client/allocations.ts'
import { said } from '../../scripts/testbed/client/command-line.ts'
import { agree, untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const e2e = suite('e2e/logs')
let cluster: LocalCluster
const boundMs = 60_000
const agent = (i: number) => cluster.agents[i]!

e2e.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  await until(() => agree(cluster.agents), 'each knows what the other has', boundMs)
})

e2e.after(async () => {
  await cluster?.stop()
})

function task(script: string) {
  return { name: 'main', process: { command: ['sh', '-c', script] }, resources: { cpu: 10 } }
}

e2e('-f of a batch ends with the batch, and has all of it in order', async () => {
  const script = 'for i in 1 2 3; do echo out$i; echo err$i >&2; done; sleep 1; echo end'
  await submit(agent(0), { id: 'short', type: 'batch', count: 4, tasks: [task(script)] })
  await until(
    async () => (await agent(1).request('GET', '/v1/jobs/short')).ok,
    'n2 has the job',
    boundMs,
  )
  const lines = (await said(agent(1), 'logs short -f')).trimEnd().split('\n')
  for (const slot of [0, 1, 2, 3]) {
    const own = lines.filter((line) => line.startsWith(`${slot} `))
    const texts = own.map((line) => line.replace(/^.*\| /, '')).join(' ')
    assert.is(texts, 'out1 err1 out2 err2 out3 err3 end')
  }
  assert.is(lines.length, 4 * 7)
  await untilAgreed(cluster.agents)
  assert.is(await said(agent(2), 'logs short 3 --tail 2 --stderr'), 'err2\nerr3\n')
})

e2e('the lines of a folder begin with their jobs', async () => {
  for (const name of ['a', 'bb'])
    await submit(agent(0), { id: `stack/${name}`, type: 'batch', tasks: [task(`echo ${name}`)] })
  const lines = (await said(agent(0), 'logs stack/ -f')).trimEnd().split('\n')
  assert.match(lines.sort().join(), /^stack\/a {2}\| n\d\| a,stack\/bb \| n\d\| bb$/)
})

e2e(
  'a node whose agent is killed and comes back is read on, without gap or repetition',
  async () => {
    const script =
      'i=0; while [ $i -lt 300 ]; do i=$((i+1)); echo $i; echo $i >&2; sleep 0.02; done; sleep 1000'
    await submit(agent(0), { id: 'counted', type: 'system', tasks: [task(script)] })
    const path = '/v1/jobs/counted/logs?follow=true&format=json'
    const leave = new AbortController()
    const answer = await fetch(agent(0).api + path, { signal: leave.signal })
    const seen = new Map<string, string[]>()
    const seenOf = (node: string, stream = 'stdout') => seen.get(`${node} ${stream}`) ?? []
    const reading = (async () => {
      for await (const text of createInterface({
        input: Readable.fromWeb(answer.body! as never),
      })) {
        const { node, stream, text: line } = JSON.parse(text)
        seen.set(`${node} ${stream}`, [...seenOf(node, stream), line])
      }
    })().catch(() => undefined)
    await until(() => seenOf('n3').length > 30, 'some lines', boundMs)
    await agent(2).kill()
    agent(2).start()
    const isWhole = (node: string) =>
      ['stdout', 'stderr'].every((stream) => seenOf(node, stream).at(-1) === '300')
    await until(() => ['n1', 'n2', 'n3'].every(isWhole), 'all lines', boundMs)
    leave.abort()
    await reading
    const expected = Array.from({ length: 300 }, (_, i) => String(i + 1))
    for (const node of ['n1', 'n2', 'n3'])
      for (const stream of ['stdout', 'stderr'])
        assert.equal(seenOf(node, stream), expected, `${stream} of ${node}`)
  },
)

e2e.run()
