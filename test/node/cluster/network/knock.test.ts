/** The kernel answers for a process whose event loop does not. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isListening } from '../../../../node/cluster/network/knock.ts'

const knocking = suite('network/knock')

const blocked = `require('node:net').createServer().listen(0, '127.0.0.1', function () {
  require('node:fs').writeSync(1, String(this.address().port))
  for (;;);
})`

knocking('a blocked process is there, one that has ended is not', async () => {
  const child = spawn(process.execPath, ['-e', blocked], { stdio: ['ignore', 'pipe', 'inherit'] })
  const [port] = await once(child.stdout, 'data')
  const addresses = ['nonsense', '/ip4/127.0.0.1/udp/1', `/ip4/127.0.0.1/tcp/${port}`]
  assert.ok(await isListening(addresses, 5000))
  const exit = once(child, 'exit')
  child.kill('SIGKILL')
  await exit
  assert.not(await isListening(addresses, 5000))
  assert.not(await isListening([], 5000))
})

knocking.run()
