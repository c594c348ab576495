/**
 * An executor of Mesos. The name of a task says what becomes of it: `finish`, `stay` until it is killed, or `crash`
 * with the executor. A message comes back in capitals.
 */
import { randomBytes } from 'node:crypto'
import { request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

const { env } = process
const ids = {
  framework_id: { value: env.MESOS_FRAMEWORK_ID },
  executor_id: { value: env.MESOS_EXECUTOR_ID },
}
const token = env.SENDS_TOKEN && {
  authorization: `Bearer ${env.MESOS_EXECUTOR_AUTHENTICATION_TOKEN}`,
}
const [tasks, updates] = [new Map(), new Map()]

function call(type, fields) {
  const options = { method: 'POST', headers: { 'content-type': 'application/json', ...token } }
  return new Promise((resolve, reject) =>
    request(`http://${env.MESOS_AGENT_ENDPOINT}/api/v1/executor`, options, resolve)
      .on('error', reject)
      .end(JSON.stringify({ type, ...ids, [type.toLowerCase()]: fields })),
  )
}

async function update(task_id, state, data) {
  const uuid = randomBytes(16).toString('base64')
  updates.set(uuid, { status: { task_id, state, uuid, data, source: 'SOURCE_EXECUTOR' } })
  ;(await call('UPDATE', updates.get(uuid))).resume()
}

async function say(text) {
  ;(await call('MESSAGE', { data: btoa(text) })).resume()
}

async function run(task) {
  tasks.set(task.task_id.value, task)
  await update(task.task_id, 'TASK_RUNNING', btoa(`${process.pid} ${atob(task.data ?? '')}`))
  if (task.name === 'finish') await update(task.task_id, 'TASK_FINISHED')
  if (task.name === 'crash') process.exit(7)
}

async function handle({ type, launch, launch_group, kill, acknowledged, message }) {
  for (const task of launch ? [launch.task] : (launch_group?.task_group.tasks ?? []))
    await run(task)
  if (kill) await update(kill.task_id, 'TASK_KILLED')
  if (acknowledged && updates.delete(acknowledged.uuid)) tasks.delete(acknowledged.task_id.value)
  if (message) await say(atob(message.data).toUpperCase())
  if (type === 'SHUTDOWN') process.exit(0)
}

async function subscribe() {
  const stream = await call('SUBSCRIBE', {
    unacknowledged_tasks: [...tasks.values()],
    unacknowledged_updates: [...updates.values()],
  })
  let rest = ''
  for await (const chunk of stream) {
    rest += chunk
    for (let head = /^\d+\n/.exec(rest); head; head = /^\d+\n/.exec(rest)) {
      const end = head[0].length + Number(head[0])
      if (rest.length < end) break
      const event = JSON.parse(rest.slice(head[0].length, end))
      rest = rest.slice(end)
      await handle(event)
    }
  }
}

for (; ; await sleep(200)) await subscribe().catch(() => {})
