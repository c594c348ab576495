/** A process and a container count, and four receivers have to get each number. */
import assert from 'node:assert/strict'
import { until } from '../../cluster/cluster.ts'
import { submit } from '../../testbed/client/allocations.ts'
import type { JobShape } from '../../testbed/client/shapes.ts'
import { step } from '../compose/bed.ts'
import { attribute, type Bed, boundMs, figure, note, on, run, taskOf } from './bed.ts'
import { host } from './receivers.ts'

type Stream = 'stdout' | 'stderr'
type Read = (bed: Bed, job: string, stream: Stream) => Promise<string[]>

function fromSyslog(file: string): Read {
  return async ({ receivers }, job, stream) => {
    const head = `${job} ${stream === 'stdout' ? 'info' : 'err'} `
    return receivers
      .lines(file)
      .flatMap((line) => (line.startsWith(head) ? line.slice(head.length) : []))
  }
}

const readers: { readonly [receiver: string]: Read } = {
  'rsyslog by TCP': fromSyslog('tcp.log'),
  'rsyslog by TLS': fromSyslog('tls.log'),
  VictoriaLogs: async ({ machines, receivers }, job, stream) => {
    const query = `query={job="${job}",stream="${stream}"} | sort by (_time) | fields _msg`
    const curl = [
      'curl',
      '-s',
      '--noproxy',
      '*',
      '-o',
      `${receivers.directory}/found`,
      '--data-urlencode',
    ]
    const { code } = await machines.run([...curl, query, `http://${host}:9428/select/logsql/query`])
    return code === 0 ? receivers.lines('found').map((line) => JSON.parse(line)._msg) : []
  },
  'the collector': async ({ receivers }, job, stream) =>
    receivers
      .lines('logs.json')
      .flatMap((line) => JSON.parse(line).resourceLogs)
      .filter(({ resource }) => attribute(resource, 'service.name') === job)
      .flatMap(({ scopeLogs }) => scopeLogs[0].logRecords)
      .filter((record) => attribute(record, 'log.iostream') === stream)
      .map(({ body }) => body.stringValue),
}

const kinds = ['process', 'docker'] as const

/** Waits until each receiver has all numbers of both jobs. Returns how many have come twice, at most. */
async function expectNumbers(bed: Bed, name: string, last: number): Promise<number> {
  const wanted = Array.from({ length: last }, (_, i) => String(i + 1))
  let repeated = 0
  for (const [receiver, read] of Object.entries(readers))
    for (const job of kinds.map((kind) => `${name}/${kind}`)) {
      let lines: string[] = []
      const hasLast = async () => {
        lines = await read(bed, job, 'stdout')
        return lines.includes(String(last))
      }
      await until(hasLast, `${receiver} has the last line of ${job}`, boundMs, 1000)
      assert.deepEqual([...new Set(lines)], wanted, `${job} at ${receiver}`)
      repeated = Math.max(repeated, lines.length - last)
    }
  return repeated
}

async function count(bed: Bed, name: string, script: string): Promise<void> {
  for (const kind of kinds)
    await run(bed, {
      id: `${name}/${kind}`,
      tasks: [taskOf(kind, `${script}; exec sleep 3600`)],
      ...on('n2'),
    })
}

export async function tryLogs(bed: Bed): Promise<void> {
  await step(
    'each receiver gets each line once, in its order, with its job and its stream',
    async () => {
      await count(bed, 'plain', `echo 'grüße "€" 3 <9>' >&2; seq 1 1000`)
      assert.equal(await expectNumbers(bed, 'plain', 1000), 0)
      for (const read of Object.values(readers))
        for (const kind of kinds)
          assert.deepEqual(await read(bed, `plain/${kind}`, 'stderr'), ['grüße "€" 3 <9>'])
    },
  )
  await step('no line is lost when the agent is restarted, and then killed', () => restart(bed))
  await step('tasks end while all receivers are away, and their lines come afterwards', () =>
    outage(bed),
  )
  await step('the lines of many short tasks arrive, although their logs are soon removed', () =>
    short(bed),
  )
}

async function restart(bed: Bed): Promise<void> {
  const { cluster } = bed.machines
  const agent = cluster.agents[1]!
  await agent.kill()
  agent.start(['--on-stop', 'keep'])
  await cluster.whole()
  await count(bed, 'steady', 'for i in $(seq 1 300); do echo $i; sleep 0.1; done')
  for (const end of [() => agent.terminate(), () => agent.kill()]) {
    const hasSent = async () =>
      (await readers['rsyslog by TCP']!(bed, 'steady/docker', 'stdout')).length
    const before = await hasSent()
    await until(async () => (await hasSent()) > before + 20, 'lines flow', boundMs)
    await end()
    agent.start()
    await cluster.whole()
  }
  note(`at most ${await expectNumbers(bed, 'steady', 300)} of 300 lines came twice`)
  assert.equal(await expectNumbers(bed, 'plain', 1000), 0)
}

async function runBatch({ machines }: Bed, job: { id: string; [field: string]: unknown }) {
  const agent = machines.cluster.agents[0]!
  await submit(agent, { ...job, type: 'batch', ...on('n2') })
  const path = `/v1/jobs/${encodeURIComponent(job.id)}`
  await until(
    async () => (await agent.get<JobShape>(path)).state === 'complete',
    `${job.id} ends`,
    boundMs,
  )
}

async function outage(bed: Bed): Promise<void> {
  const lines = 50_000
  await bed.receivers.stop('rsyslog', 'victoria', 'collector')
  for (const kind of kinds)
    await runBatch(bed, { id: `flood/${kind}`, tasks: [taskOf(kind, `seq 1 ${lines}`)] })
  await until(
    async () => (await figure(bed, 'failures', 'logs/')) >= 12,
    'the agent has tried',
    boundMs,
    500,
  )
  const held = await figure(bed, 'waiting', 'logs/otlp')
  note(`the agent holds ${held} of ${2 * lines} lines for one receiver`)
  assert.ok(held < 12_000)
  bed.receivers.start('rsyslog', 'victoria', 'collector')
  assert.equal(await expectNumbers(bed, 'flood', lines), 0)
}

async function short(bed: Bed): Promise<void> {
  const tasks = [taskOf('process', 'printf $STARLING_SLOT')]
  await runBatch(bed, { id: 'short', count: 60, tasks })
  for (const [receiver, read] of Object.entries(readers)) {
    const hasAll = async () => new Set(await read(bed, 'short', 'stdout')).size === 60
    await until(hasAll, `${receiver} has all lines`, boundMs, 1000)
  }
}
