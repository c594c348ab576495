/** TCP checks of a container whose engine has a slow proxy. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import * as assert from 'uvu/assert'
import { CheckMonitor } from '../../../../../node/tasks/runtime/health.ts'
import { startEngine } from '../../../../../scripts/testbed/docker-engine.ts'
import { until } from '../fixture.ts'
import { agentOn, containerStart, test, testDocker } from './containers.ts'

const port = 20_080

testDocker('a TCP check does not take a slow proxy for the server', async () => {
  // The engine's own proxy is in another network. This one closes late, like one that gets no CPU.
  let [isServed, closed] = [false, 0]
  const proxy = createServer((socket) => {
    socket.on('error', () => undefined).on('close', () => closed++)
    if (!isServed) setTimeout(() => socket.end(), 400)
  })
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  const isolated = startEngine({ isolated: true })
  const { runtime } = agentOn(isolated, 'checked-node')
  const changes = []
  const monitor = new CheckMonitor({
    exec: runtime.exec.bind(runtime),
    engine: runtime.engine,
    environment: async () => ({}),
    onChange: ({ passing }) => changes.push(passing),
  })
  try {
    const start = containerStart({
      allocation: 'a',
      args: ['httpd', '-f', '-p', '127.0.0.1:80', '-h', '/www'],
      task: {
        ports: [{ name: 'http', container: 80 }],
        checks: [{ type: 'tcp', port: 'http', interval: '200ms', timeout: '1h' }],
      },
      ports: { http: port },
    })
    await runtime.start(start)
    monitor.watch('a', start.spec, start.ports)
    await until(() => closed >= 2, 'two checks')
    assert.not.ok(changes.includes(true))
    await runtime.remove('a')
    const docker = { ...start.spec.docker, args: ['httpd', '-f', '-p', '80', '-h', '/www'] }
    await runtime.start({ ...start, spec: { ...start.spec, docker } })
    await until(async () => !(await runtime.engine.lacksListener(start, port)), 'a listener')
    isServed = true
    changes.length = 0
    monitor.watch('a', start.spec, start.ports)
    await until(() => changes.includes(true), 'the check passes')
    await runtime.remove('a')
  } finally {
    monitor.close()
    proxy.close()
    await runtime.close()
    isolated.down()
  }
})

test.run()
