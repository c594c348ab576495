/** What an allocation was given stays the same until it is removed, whatever agent runs and whatever key seals. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { GivenSettings } from '../../../../node/features/variables/given-settings.ts'
import { Secrets } from '../../../../node/tasks/secrets/secrets.ts'

const given = suite('given settings')
const [old, fresh] = [newKeyring().keys[0], newKeyring().keys[0]]

function secretsOf(key: Uint8Array, former: Uint8Array[]): Secrets {
  const keyring = { cluster: 'x', keys: [key], former } as const
  const view = () => {
    throw new Error('nobody asks for the present value')
  }
  return new Secrets({ keyring, view, request: view, warn: () => undefined })
}

given('stay for the next agent, under the key that is in use then', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'starling-given-'))
  try {
    const before = secretsOf(old, [])
    const first = {
      'var.limit': { value: '100' },
      'secret.shop/key': { sealed: before.sealer.seal('shop/key', 'one') },
    }
    const settings = new GivenSettings(folder, before)
    assert.equal(settings.of('a'), {})
    assert.equal(settings.of('a', first), first)
    assert.equal(settings.of('a', { 'var.limit': { value: '666' } }), first)

    const after = secretsOf(fresh, [old])
    const next = new GivenSettings(folder, after)
    const known = next.of('a', { 'var.limit': { value: '666' } })
    assert.equal(known['var.limit'], { value: '100' })
    assert.not.match(readFileSync(join(folder, 'settings', 'a.json'), 'utf8'), /one/)
    const sealed = known['secret.shop/key']
    assert.ok(sealed !== undefined && 'sealed' in sealed)
    assert.is(after.sealer.standingOf(sealed.sealed), 'current')
    assert.is(after.open('shop/key', sealed.sealed), 'one')

    await next.remove('a')
    assert.equal(readdirSync(join(folder, 'settings')), [])
    assert.equal(next.of('a'), {})
  } finally {
    rmSync(folder, { recursive: true })
  }
})

given.run()
