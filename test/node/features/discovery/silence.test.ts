/** Agents that answer, and one whose machine says nothing, on the loopback. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { answers, SilenceWatch } from '../../../../node/features/discovery/silence.ts'

const silence = suite('silent machines')
const host = '127.0.0.1'
const boundMs = 10_000

/** Listens and stands still. When nobody has taken two connections, the kernel is silent to whoever comes next. */
const stuck = `const server = require('node:net').createServer()
server.listen({ port: 0, host: '${host}', backlog: 1 }, () => {
  process.stdout.write(String(server.address().port))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
})`

silence('only a machine of this site that can be dialled and says nothing is silent', async () => {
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
  const [silent, heard] = [Promise.withResolvers<string>(), Promise.withResolvers<string>()]
  const watch = new SilenceWatch({
    connected: async () => new Set(['abroad', 'relayed', 'open', 'stuck', 'unknown']),
    onSilent: silent.resolve,
    onHeard: heard.resolve,
  })
  const nodes = {
    open: { name: 'open', host, agent: open },
    stuck: { name: 'stuck', host, agent: { host, port } },
    // These are asked first, and would be reported first.
    abroad: { name: 'abroad', host, agent: { host, port }, site: 'shop' },
    relayed: { name: 'relayed', host, agent: { host, port }, isRelayed: true },
  }
  watch.update({ nodes })
  assert.is(await silent.promise, 'stuck')
  assert.equal(watch.mark(nodes), { ...nodes, stuck: { ...nodes.stuck, isSuspect: true } })
  // From now on the kernel refuses connections for it, which is an answer, too.
  child.kill('SIGKILL')
  assert.is(await heard.promise, 'stuck')
  assert.equal(watch.mark(nodes), nodes)
  for (const socket of waiting) socket.destroy()
  server.close()
})

silence.run()
