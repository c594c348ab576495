/** The failure detector's knock says yes only while a process holds the member's port. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isRunning } from '../../../../node/cluster/network/liveness.ts'
import type { HostPort } from '../../../../node/cluster/network/wire/address.ts'
import { distinctAddresses } from '../../../../node/cluster/network/wire/distinct-addresses.ts'

const liveness = suite('network/liveness')
const own: HostPort = { host: '0.0.0.0', port: 4601 }
const at = (port: number): string[] => [`/ip4/127.0.0.1/tcp/${port}`]

const blocked = `require('node:net').createServer().listen(0, '127.0.0.1', function () {
  require('node:fs').writeSync(1, String(this.address().port))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)
  process.exit()
})`

async function withServer(
  onSocket: (socket: Socket) => void,
  use: (port: number) => Promise<void>,
): Promise<void> {
  const server = createServer((socket) => onSocket(socket.on('error', () => {}).resume()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  await use((server.address() as AddressInfo).port).finally(() => server.close())
}

liveness('a blocked process runs, and one that has ended does not', async () => {
  const child = spawn(process.execPath, ['-e', blocked], { stdio: ['ignore', 'pipe', 'inherit'] })
  const port = Number((await once(child.stdout, 'data'))[0])
  const exit = once(child, 'exit')
  const wasRunning = await isRunning(['nonsense', ...at(port)], own)
  child.kill('SIGKILL')
  await exit
  assert.ok(wasRunning)
  assert.not(await isRunning(at(port), own))
  assert.not(await isRunning([], own))
})

liveness('a proxy that closes or resets the connection is no answer', async () => {
  for (const close of ['end', 'resetAndDestroy'] as const)
    await withServer(
      (socket) => socket[close](),
      async (port) => assert.not(await isRunning(at(port), own), close),
    )
})

liveness('a process that sends something runs, unless it is this agent', async () => {
  await withServer(
    (socket) => socket.end('hello'),
    async (port) => {
      assert.ok(await isRunning(at(port), own))
      assert.not(await isRunning(at(port), { ...own, port }))
    },
  )
})

liveness('addresses of this machine count only if the member has no others', () => {
  const local = ['127.0.0.1', '10.0.0.1', '172.17.0.1']
  const tried = (hosts: string[], port: number, listening: HostPort = own): string[] =>
    distinctAddresses(
      hosts.map((host) => ({ host, port })),
      listening,
      local,
    ).map(({ host }) => host)
  assert.equal(tried(['10.0.0.2', '172.17.0.1'], 4601), ['10.0.0.2'])
  assert.equal(tried(['10.0.0.2', '172.17.0.1'], 4602), ['10.0.0.2'])
  assert.equal(tried(['10.0.0.1', '172.17.0.1'], 4602), ['10.0.0.1', '172.17.0.1'])
  assert.equal(tried(['10.0.0.1', '172.17.0.1'], 4601), [])
  assert.equal(tried(['10.0.0.1'], 4601, { host: '127.0.0.1', port: 4601 }), ['10.0.0.1'])
})

liveness.run()
