/** Connections on the loopback, as clients make them that have read the address of an instance from the API. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { callersIn, untilUncalled } from '../../../../node/tasks/runtime/callers.ts'
import { whyNoNamespace } from '../../../../scripts/testbed/shell-scripts.ts'
import { needsLinux, skipIf } from '../../../skip.ts'

const calling = suite('callers')

calling('listeners and other ports are not callers', () => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when
   0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000
   1: 0100007F:1F90 0100007F:C001 01 00000000:00000000 00:00000000 00000000
   2: 0200420A:1F90 0100420A:C002 01 00000000:00000000 00:00000000 00000000
   3: 0200420A:1F91 0100420A:C003 01 00000000:00000000 00:00000000 00000000
   0: 0000000000000000FFFF00000100007F:1F90 0000000000000000FFFF00000100007F:C004 06 00000000:00000000
   1: 0000000000000000FFFF00000200420A:1F90 0000000000000000FFFF00000100420A:C005 06 00000000:00000000`
  const callers = [
    '0100007F:C001',
    '0100420A:C002',
    '0000000000000000FFFF00000100007F:C004',
    '0000000000000000FFFF00000100420A:C005',
  ]
  assert.equal(
    [...callersIn(table, [0x1f90]).keys()],
    callers.map((each) => `8080 ${each}`),
  )
})

skipIf(needsLinux, calling)('a task is called as long as new connections come', async () => {
  const server = createServer((client) => client.on('error', () => undefined).resume())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const clients: Socket[] = []
  const call = async () => {
    const client = connect({ port, host: '127.0.0.1' })
    clients.push(client)
    await once(client, 'connect')
  }
  await call()
  const states: string[] = []
  const over = untilUncalled({ ports: [port], containers: [] }, 500).then(() =>
    states.push('uncalled'),
  )
  // The first look takes half a second.
  for (let i = 0; i < 8; i++) {
    await call()
    await pause(100)
  }
  states.push('the last call')
  await over
  assert.equal(states, ['the last call', 'uncalled'])
  for (const client of clients) client.destroy()
  server.close()
})

/** In a network of its own: a client that connects ten times, and tells of the first and the last time. */
const container = `const { connect, createServer } = require('node:net')
let left = 10
const call = () => {
  connect({ port: 80, host: '127.0.0.1', localAddress: '127.0.0.2' })
  if (left === 10 || left === 1) process.stdout.write(left + ' left')
  if (--left > 0) setTimeout(call, 100)
}
createServer(() => undefined).listen(80, call)`

skipIf(whyNoNamespace(), calling)(
  'so is a container, at whatever port it listens inside',
  async () => {
    const script = 'ip link set lo up && exec "$0" -e "$1"'
    const command = ['--net', 'sh', '-c', script, process.execPath, container]
    const task = spawn('unshare', command, { stdio: ['ignore', 'pipe', 'ignore'] })
    const ended = once(task, 'close')
    const begins = once(task.stdout, 'data').then(() => true)
    assert.ok(await Promise.race([begins, ended.then(() => false)]), 'the container begins')
    const states: string[] = []
    task.stdout.on('data', (said) => states.push(String(said)))
    await untilUncalled({ ports: [1], containers: [task.pid!] }, 500)
    assert.equal(states, ['1 left'])
    task.kill()
    await ended
  },
)

calling.run()
