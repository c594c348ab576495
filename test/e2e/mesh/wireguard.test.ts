/** A real WireGuard interface, and a copy of its node in another network namespace of the same machine. */
import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { run } from '../../../node/base/run.ts'
import { WireGuard } from '../../../node/features/mesh/tunnel/wireguard.ts'
import { whyNoMeshBed } from '../../../scripts/testbed/mesh/mesh-bed.ts'
import { enterSealedNetwork } from '../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../skip.ts'

enterSealedNetwork()
const test = skipIf(whyNoMeshBed(), suite('e2e/mesh/wireguard'))
const module = import.meta.resolve('../../../node/features/mesh/tunnel/wireguard.ts')

test('a copy does not change the port of the original', async () => {
  const name = `starling-${randomBytes(3).toString('hex')}`
  const setup = { privateKey: (await run(['wg', 'genkey'])).trim(), mtu: 1400 }
  // With wireguard-go, each try races with the exit of the copy's own program.
  const copy = `
    const { WireGuard } = await import('${module}')
    const device = new WireGuard('${name}', ${JSON.stringify({ ...setup, port: 4611 })})
    for (let i = 0; i < 50; i++) await device.open().catch(() => undefined)`
  await new WireGuard(name, { ...setup, port: 4601 }).open()
  try {
    await run(['unshare', '--net', process.execPath, '--no-warnings', '-e', copy])
    assert.is(await run(['wg', 'show', name, 'listen-port']), '4601\n')
  } finally {
    await run(['ip', 'link', 'delete', name])
  }
})

test.run()
