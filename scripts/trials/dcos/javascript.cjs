// The libraries `marathon-node` and `marathon-event-bus-client` from npm. Each step checks what it gets.
const assert = require('node:assert/strict')
const { once } = require('node:events')
const { setTimeout: sleep } = require('node:timers/promises')
const connect = require('marathon-node')
const EventBus = require('marathon-event-bus-client')

const { hostname, port } = new URL(process.env.API)
const succeeded = new Set()

function step(name, holds) {
  assert.ok(holds, name)
  console.info('ok', name)
}

async function deployed(id) {
  while (!succeeded.has(id)) await sleep(100)
  return true
}

async function main() {
  const handlers = { deployment_success: (_, { id }) => succeeded.add(id) }
  const eventTypes = Object.keys(handlers)
  const bus = new EventBus({ marathonHost: hostname, marathonPort: +port, eventTypes, handlers })
  const subscribed = once(bus, 'subscribed')
  bus.subscribe()
  await subscribed
  const client = connect(process.env.API)
  step('info.get', (await client.info.get()).name === 'marathon')
  const app = await client.apps.create({ id: '/js', cmd: 'sleep 3600', cpus: 0.05, mem: 32 })
  step('apps.create, and its event', await deployed(app.deployments[0].id))
  step(
    'apps.getList',
    (await client.apps.getList()).apps.some(({ id }) => id === '/js'),
  )
  step('app.getOne', (await client.app.getOne('/js')).app.tasksRunning === 1)
  step(
    'tasks.getList',
    (await client.tasks.getList()).tasks.some(({ appId }) => appId === '/js'),
  )
  step('deployments.getList', (await client.deployments.getList()).length === 0)
  step('app.destroy, and its event', await deployed((await client.app.destroy('/js')).deploymentId))
  process.exit()
}

main()
