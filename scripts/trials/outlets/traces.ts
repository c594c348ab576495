/** The collector has to understand the traces of submits that succeed and of those that fail. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { step } from '../compose/bed.ts'
import { attribute, type Bed, boundMs, note, taskOf } from './bed.ts'

const parent = '00f067aa0ba902b7'

/** Submits the job with the command line, and resolves with the spans of its trace when that has ended. */
async function traceOf({ machines, receivers }: Bed, job: object) {
  const id = randomBytes(16).toString('hex')
  machines.write({ 'traced.json': JSON.stringify(job) })
  const env = { TRACEPARENT: `00-${id}-${parent}-01`, TRACESTATE: 'ci=7' }
  await machines.run([program, 'run', '--yes', 'traced.json'], { on: 2, env })
  const spans = () =>
    receivers
      .lines('traces.json')
      .flatMap((line) => JSON.parse(line).resourceSpans[0].scopeSpans[0].spans)
      .filter(({ traceId }) => traceId === id)
  const root = () => spans().find(({ parentSpanId }) => parentSpanId === parent)
  await until(() => root() !== undefined, 'the trace ends', boundMs)
  const named = (name: string) => spans().filter((span) => span.name === name)
  return { root: root(), spans: spans(), named, outcome: attribute(root(), 'starling.outcome') }
}

function lengthMs(span: { startTimeUnixNano: string; endTimeUnixNano: string }): number {
  return Number(BigInt(span.endTimeUnixNano) - BigInt(span.startTimeUnixNano)) / 1e6
}

export async function tryTraces(bed: Bed): Promise<void> {
  const main = taskOf('docker', 'exec sleep 3600')
  await step(
    'a submit is a trace below that of the pipeline, until each instance runs',
    async () => {
      const init = { ...taskOf('process', 'sleep 2'), name: 'migrate', role: 'init' }
      const { root, spans, named, outcome } = await traceOf(bed, {
        id: 'traced',
        count: 3,
        tasks: [init, main],
      })
      assert.deepEqual(
        [outcome, root.name, root.traceState, spans.length],
        ['running', 'submit', 'ci=7', 11],
      )
      for (const span of spans.filter(({ spanId }) => spanId !== root.spanId)) {
        const above = spans.find(({ spanId }) => spanId === span.parentSpanId)
        assert.ok(BigInt(span.startTimeUnixNano) >= BigInt(above.startTimeUnixNano))
        assert.ok(BigInt(span.endTimeUnixNano) <= BigInt(above.endTimeUnixNano))
      }
      assert.ok(named('start').every((span) => lengthMs(span) >= 2000))
      note(
        ['submit', 'store', 'place', 'start']
          .map((name) => `${name} ${named(name).map(lengthMs)} ms`)
          .join('; '),
      )
    },
  )
  await step('a roll-out, a system job and a short batch are followed to their end', async () => {
    const update = { minHealthyTime: '1s' }
    const cases = [
      [{ id: 'traced', count: 3, tasks: [main], update }, 3],
      [{ id: 'everywhere', type: 'system', tasks: [main] }, 3],
      [{ id: 'once', type: 'batch', count: 2, tasks: [taskOf('process', 'true')] }, 2],
    ] as const
    for (const [job, instances] of cases) {
      const { outcome, named } = await traceOf(bed, job)
      assert.deepEqual([job.id, outcome, named('instance').length], [job.id, 'running', instances])
    }
  })
  await step('the trace of a job that cannot start says why', async () => {
    const tasks = [{ name: 'main', process: { command: ['no-such-program'] } }]
    const { root, outcome, named } = await traceOf(bed, {
      id: 'broken',
      tasks,
      restart: { attempts: 0 },
    })
    assert.deepEqual([outcome, root.status.code], ['failed', 2])
    assert.match(named('start')[0].status.message, /no-such-program/)
  })
}
