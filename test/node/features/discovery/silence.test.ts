/** Agents that answer, and one whose machine says nothing, on the loopback. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { answers, SilenceWatch } from '../../../../node/features/discovery/silence.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'

const silence = suite('silent machines')
const host = '127.0.0.1'
const boundMs = 10_000

/** Listens and stands still. When nobody has taken two connections, the kernel is silent to whoever comes next. */
const stuck = `const server = require('node:net').createServer()
server.listen({ port: 0, host: '${host}', backlog: 1 }, () => {
  process.stdout.write(String(server.address().port))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
})`

silence(
  'connections end when the machine is silent, and not when only its agent is gone',
  async () => {
    const child = spawn(process.execPath, ['-e', stuck], { stdio: ['ignore', 'pipe', 'inherit'] })
    const port = Number((await once(child.stdout, 'data'))[0])
    const waiting = [connect(port, host), connect(port, host)]
    for (const socket of waiting) socket.on('error', () => undefined)
    await Promise.all(waiting.map((socket) => once(socket, 'connect')))
    const server = createServer((socket) => socket.destroy())
    await once(server.listen(0, host), 'listening')
    const open = { host, port: (server.address() as AddressInfo).port }
    assert.ok(await answers(open, boundMs))
    assert.ok(await answers({ host, port: 1 }, boundMs), 'nobody listens there')
    const dead = { host, port }
    const nodes = {
      // These are asked first, and would be reported first.
      abroad: { name: 'abroad', host, agent: dead, site: 'shop' },
      relayed: { name: 'relayed', host, agent: dead, isRelayed: true },
      open: { name: 'open', host, agent: open },
      frozen: { name: 'frozen', host, agent: dead },
      stuck: { name: 'stuck', host, agent: dead },
    }
    const down = {
      crashed: { name: 'crashed', host, agent: { host, port: 1 } },
      frozenLong: { name: 'frozenLong', host, agent: dead },
      diedLater: { name: 'diedLater', host, agent: dead },
    }
    const living = ['open', 'frozen', 'crashed', 'frozenLong']
    const instances = ['', ...Object.keys({ ...nodes, ...down })].map((node) => ({
      node,
      ...(living.includes(node) ? open : dead),
    }))
    const lost = new Set<string>()
    const watch = new SilenceWatch({
      connected: async () => instances.filter(({ node }) => !lost.has(node)),
      onLost(isLost) {
        for (const { node } of instances.filter(isLost)) lost.add(node)
      },
      onChanged: () => undefined,
    })
    watch.update({ nodes: { ...nodes, ...down } })
    watch.update({ nodes })
    await until(() => lost.has('diedLater'), 'a machine without an agent is missed', 3 * boundMs)
    assert.equal([...lost], ['stuck', 'diedLater'])
    assert.equal(watch.mark(nodes), { ...nodes, stuck: { ...nodes.stuck, isSuspect: true } })
    watch.update({ nodes: { ...nodes, crashed: { ...down.crashed, host: '127.0.0.2' } } })
    assert.ok(lost.has('crashed'), 'it has returned with another address')
    // From now on the kernel refuses connections for it, which is an answer, too.
    child.kill('SIGKILL')
    await until(() => !watch.mark(nodes).stuck.isSuspect, 'it is heard again', boundMs)
    instances.length = 0
    assert.equal(watch.mark(nodes), nodes)
    for (const socket of waiting) socket.destroy()
    server.close()
  },
)

silence(
  'connections to the API of an agent end when it is down, and those to its tasks stay',
  () => {
    const instances = ['frozen', 'healthy'].flatMap((node) =>
      [4600, 8080].map((port) => ({ node, host, port })),
    )
    const lost = []
    const watch = new SilenceWatch({
      connected: async () => [],
      onLost: (isLost) => lost.push(...instances.filter(isLost)),
      onChanged: () => undefined,
    })
    const [frozen, healthy] = ['frozen', 'healthy'].map((name) => ({ name, host, apiPort: 4600 }))
    watch.update({ nodes: { frozen, healthy } })
    watch.update({ nodes: { frozen: { ...frozen, isSuspect: true }, healthy } })
    assert.equal(lost, [])
    watch.update({ nodes: { healthy } })
    assert.equal(lost, [{ node: 'frozen', host, port: 4600 }])
  },
)

silence.run()
