import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { requireAccess, requireHostPaths } from '../../../../node/runtime/docker/host-paths.ts'
import { taskSpec } from '../fixture.ts'

const hostPaths = suite('node/runtime/docker/host-paths')

const allows = (source: string, allowed?: readonly string[]) =>
  requireHostPaths([source], allowed).then(
    () => true,
    (error) => error.message,
  )

hostPaths('containers mount only what the operator has named', async () => {
  assert.is(await allows('/etc'), true)
  assert.is(await allows('/usr/lib', ['/usr', '/var']), true)
  assert.is(await allows('web-data', []), true, 'a volume of the engine')
  assert.match(
    await allows('/etc', ['/usr', '/var']),
    /only \/usr, \/var of the machine, and not \/etc/,
  )
  assert.match(await allows('/usrlocal', ['/usr']), /only \/usr /)
  assert.match(await allows('/etc', []), /no directories .*--host-paths/)
})

hostPaths('no link leads outside', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'starling-paths-'))
  await symlink('/etc', join(folder, 'link'))
  assert.match(await allows(join(folder, 'link'), [folder]), /may mount only/)
  assert.match(await allows(join(folder, 'link/to-be-made'), [folder]), /may mount only/)
  assert.match(await allows(`${folder}/../..`, [folder]), /may mount only/)
  await rm(folder, { recursive: true })
})

hostPaths('devices, capabilities and log drivers are no way around them', async () => {
  const device = (source: string) => ({ devices: [{ source }] })
  const adds = (...add: string[]) => ({ capabilities: { add } })
  const logs = (options: object) => ({ logs: { driver: 'syslog', options } })
  const rows: [object, string[] | undefined, RegExp][] = [
    [{ ...device('/dev/zero'), ...adds('ALL') }, undefined, /^allowed/],
    [device('/dev/zero'), ['/dev/zero'], /^allowed/],
    [device('/dev/zero'), ['/dev/null'], /may not use the device/],
    [device('/usr/made-by-mknod'), ['/usr'], /may not use the device/],
    [device('/usr'), ['/usr'], /may not use the device/],
    [device('/dev/nvidia1'), undefined, /GPU of another task/],
    [device('/dev/.'), undefined, /GPU of another task/],
    [adds('IPC_LOCK', 'NET_ADMIN'), [], /^allowed/],
    [adds('IPC_LOCK', 'DAC_READ_SEARCH'), [], /capability DAC_READ_SEARCH/],
    [adds('ALL'), [], /capability ALL/],
    [{ ...adds('NET_ADMIN'), network: 'host' }, [], /capability NET_ADMIN/],
    [logs({ 'syslog-address': 'udp://127.0.0.1:514' }), [], /^allowed/],
    [logs({ 'syslog-address': 'unix:///run/a.sock' }), ['/usr'], /not \/run\/a.sock/],
    [logs({ 'syslog-address': 'unix:///usr/%2e%2e/a' }), ['/usr'], /without %/],
    [logs({ 'syslog-tls-key': 'etc/key' }), ['/usr'], /not \/etc\/key/],
  ]
  for (const [wishes, allowed, expected] of rows) {
    const { docker } = taskSpec({ docker: { image: 'x', ...wishes } })
    assert.match(await requireAccess(docker!, allowed).then(() => 'allowed', String), expected)
  }
})

hostPaths.run()
