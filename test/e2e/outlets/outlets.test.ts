/** What leaves two real agents, and what reaches in: webhooks, logs, traces and `starling forward`. */
import { type ChildProcess, spawn } from 'node:child_process'
import { createHmac, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { starling } from '../../../scripts/testbed/client/command-line.ts'
import { agree, isRunning, runningOf, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { Receiver } from './receiver.ts'

const e2e = suite('e2e/outlets')
const receiver = new Receiver()
const key = randomBytes(32)
const boundMs = 90_000
/** Each look at the metrics costs an agent some work. */
const metricsEveryMs = 1000
let cluster: LocalCluster
let forwarder: ChildProcess | undefined
const agent = (i: number) => cluster.agents[i]!

/** It answers when its client has said all, with its instance and then the same bytes. */
const echo = `require('net').createServer({ allowHalfOpen: true }, (socket) => {
  socket.on('error', () => {}).write(process.env.STARLING_INSTANCE)
  const parts = socket.iterator({ destroyOnReturn: false })
  require('stream/consumers').buffer(parts).then((all) => socket.end(all), () => {})
}).listen(process.env.PORT_ECHO)`

e2e.before(async () => {
  const { http, tcp } = await receiver.listen()
  const secrets = [`whsec_${key.toString('base64')}`]
  const outlets = {
    webhooks: [
      { name: 'all', url: `${http}/all`, secrets },
      { name: 'shop', url: `${http}/shop`, secrets, folders: ['shop'], types: ['job-changed'] },
    ],
    logs: [
      { name: 'loki', type: 'loki', url: `${http}/loki` },
      { name: 'syslog', type: 'syslog', url: tcp, folders: ['shop'] },
    ],
    traces: { url: `${http}/traces`, headers: { authorization: 'Bearer a' } },
  }
  cluster = new LocalCluster({ agents: 2 })
  const file = join(cluster.directory, 'outlets.yaml')
  writeFileSync(file, JSON.stringify(outlets))
  for (let i = 0; i < 2; i++) await cluster.add(['--outlets', file])
  await cluster.whole()
  await until(() => agree(cluster.agents), 'each knows what the other has', boundMs)
})

e2e.after(async () => {
  forwarder?.kill()
  await cluster?.stop()
  receiver.close()
})

function eventsAt(path: string) {
  return receiver.taken(path).map(({ headers, body }) => {
    const { type, seenBy, data } = JSON.parse(String(body))
    return { id: String(headers['webhook-id']), type, seenBy, ...data }
  })
}

const hasEvent = (fields: object) => () =>
  eventsAt('/all').some((event) =>
    Object.entries(fields).every(([name, value]) => event[name] === value),
  )

async function isSettled(): Promise<boolean> {
  const texts = cluster.running.map(async (each) => (await each.request('GET', '/metrics')).text())
  const isIdle = (text: string) => text.includes('starling_outlet_waiting{outlet="webhooks/all"} 0')
  return (await Promise.all(texts)).every(isIdle)
}

function linesOf(allocation: string): string[] {
  return receiver
    .taken('/loki')
    .flatMap(({ body }) => JSON.parse(String(body)).streams)
    .filter(({ stream }) => stream.allocation === allocation && stream.stream === 'stdout')
    .flatMap(({ values }) => values.map(([, text]: string[]) => text))
}

const on = (node: string) => ({
  constraints: [{ attribute: 'node.name', operator: '=', value: node }],
})

e2e('each event arrives once, is signed, and only at the webhooks that want it', async () => {
  await submit(agent(0), sleeper('shop/idle', 2))
  await submit(agent(1), sleeper('bank/idle', 0))
  await until(() => isRunning(agent(1), 'shop/idle', 2), 'it runs', boundMs)
  await until(hasEvent({ job: 'shop/idle', state: 'running' }), 'that is told', boundMs)
  await until(isSettled, 'no agent holds an event', boundMs, metricsEveryMs)
  // Two stewards in a row may each say that a slot waits.
  const told = eventsAt('/all')
    .filter(({ type }) => type !== 'slot-waiting')
    .map(({ id, seenBy, ...event }) => JSON.stringify(event))
  assert.equal(told, [...new Set(told)])
  for (const node of ['n1', 'n2']) assert.ok(hasEvent({ type: 'member-changed', node })())
  assert.equal(
    eventsAt('/shop').map(({ job, change }) => [job, change]),
    [['shop/idle', 'submitted']],
  )
  for (const { headers, body } of receiver.taken('/all')) {
    const signed = `${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`
    assert.is(
      headers['webhook-signature'],
      `v1,${createHmac('sha256', key).update(signed).digest('base64')}`,
    )
  }
})

e2e(
  'an event that is refused is tried again, holds up no other, and follows no redirect',
  async () => {
    receiver.statusFor = (path, body) => (path === '/all' && body.includes('poison') ? 307 : 204)
    await submit(agent(0), sleeper('poison', 0))
    await submit(agent(0), sleeper('later', 0))
    await until(hasEvent({ job: 'later' }), 'the later one arrives', boundMs)
    receiver.statusFor = () => 204
    await until(hasEvent({ job: 'poison' }), 'the first one arrives', boundMs)
    const attempts = receiver.requests.filter(
      ({ path, body }) => path === '/all' && body.includes('poison'),
    )
    assert.ok(attempts.length > 1)
    assert.is(new Set(attempts.map(({ headers }) => headers['webhook-id'])).size, 1)
    assert.not.ok(receiver.requests.some(({ path }) => path === '/elsewhere'))
  },
)

e2e('a submit goes on with the trace of its client, unless that is not sampled', async () => {
  const [sampled, other] = [randomBytes(16), randomBytes(16)]
  const post = (id: string, trace: Buffer, flags: string) => {
    const traceparent = `00-${trace.toString('hex')}-00f067aa0ba902b7-${flags}`
    const headers = { 'content-type': 'application/json', traceparent }
    return fetch(`${agent(0).api}/v1/jobs`, {
      method: 'POST',
      headers,
      body: JSON.stringify(sleeper(id, 1)),
    })
  }
  await post('unsampled', other, '00')
  await post('traced', sampled, '01')
  const sent = () => Buffer.concat(receiver.taken('/traces').map(({ body }) => body))
  const root = Buffer.from('00f067aa0ba902b7', 'hex')
  await until(() => sent().includes(root), 'the span below that of the client ends', boundMs)
  const spans = sent().toString('hex').split(sampled.toString('hex')).length - 1
  assert.ok(spans >= 5 && spans % 3 === 2, `${spans} spans are not two and three for each instance`)
  assert.not.ok(sent().includes(other) || sent().includes('unsampled'))
  assert.is(receiver.taken('/traces')[0]!.headers.authorization, 'Bearer a')
})

e2e(
  'lines wait for a receiver that is away, and go on where they were after a restart',
  async () => {
    const go = join(cluster.directory, 'go')
    const script = `seq 1 3; echo oops >&2; until [ -e ${go} ]; do sleep 0.2; done; seq 4 6; exec sleep 3600`
    const tasks = [{ name: 'main', process: { command: ['sh', '-c', script] }, stopGrace: '1s' }]
    receiver.statusFor = (path) => (path === '/loki' ? 503 : 204)
    await submit(agent(0), { id: 'shop/count', tasks, ...on('n2') })
    await until(
      () => receiver.requests.some(({ status }) => status === 503),
      'a first attempt',
      boundMs,
    )
    receiver.statusFor = () => 204
    const hasSent = async () => {
      const text = await (await agent(1).request('GET', '/metrics')).text()
      return ['loki', 'syslog'].every((name) =>
        text.includes(`sent_total{outlet="logs/${name}"} 4`),
      )
    }
    await until(hasSent, 'the first lines arrive', boundMs, metricsEveryMs)
    const { id } = (await runningOf(agent(1), 'shop/count'))[0]!
    await agent(1).kill()
    writeFileSync(go, '')
    agent(1).start()
    await until(() => linesOf(id).includes('6'), 'the last line arrives', boundMs)
    assert.equal(linesOf(id), ['1', '2', '3', '4', '5', '6'])
    const [, length, message] = /([0-9]{2,3}) (<11>1 \S+ n2 shop\/count \S+ main - oops)/.exec(
      receiver.syslog,
    )!
    assert.ok(length!.endsWith(String(message!.length)))
    await cluster.whole()
  },
)

e2e('forward carries both ways through another agent, and follows the instance', async () => {
  const process = { command: [globalThis.process.execPath, '-e', echo] }
  const tasks = [{ name: 'main', process, ports: [{ name: 'echo' }], stopGrace: '1s' }]
  const services = [{ name: 'mirror', port: 'echo' }]
  await submit(agent(0), { id: 'echo', tasks, services, ...on('n2') })
  await until(() => isRunning(agent(0), 'echo', 1), 'it runs', boundMs)
  assert.match((await starling(agent(0), 'forward echo 0:http')).err, 'a TCP port of echo: echo')
  forwarder = spawn(program, ['forward', '--api', agent(0).api, 'mirror', 'echo'])
  const port = Number(/:([0-9]+) /.exec(String(await once(forwarder.stdout!, 'data')))![1])
  const bytes = randomBytes(1_500_000)
  const instanceThatAnswers = async () => {
    const answer = await buffer(
      connect({ port, host: '127.0.0.1', allowHalfOpen: true }).end(bytes),
    )
    assert.ok(answer.subarray(8).equals(bytes))
    return String(answer.subarray(0, 8))
  }
  const { id } = (await runningOf(agent(0), 'echo'))[0]!
  assert.is(await instanceThatAnswers(), id.slice(-8))
  await agent(0).request('POST', `/v1/allocations/${id}/stop`)
  const isGone = async () => (await runningOf(agent(0), 'echo')).every((each) => each.id !== id)
  await until(isGone, 'the instance stops', boundMs)
  assert.is.not(await instanceThatAnswers(), id.slice(-8))
  const isAudited = async () =>
    (await (await agent(0).request('GET', '/v1/audit')).text()).includes(`${id}/forward?port=echo`)
  await until(isAudited, 'the audit log has it', boundMs, 500)
})

e2e('what a dead agent could not send is sent by the other, and so is its death', async () => {
  receiver.statusFor = (path) => (path === '/all' ? 503 : 204)
  await submit(agent(1), sleeper('orphan', 0))
  await agent(1).killMachine()
  receiver.statusFor = () => 204
  await until(hasEvent({ job: 'orphan', node: 'n2', seenBy: 'n1' }), 'the event arrives', boundMs)
  await until(hasEvent({ node: 'n2', state: 'down' }), 'the death is told', boundMs)
})

e2e.run()
