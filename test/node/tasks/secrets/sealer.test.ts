import { createHmac } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { derive, keyName, newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import { Sealer } from '../../../../node/tasks/secrets/sealer.ts'

const sealing = suite('sealer')

const [oldKey, newKey] = [newClusterKey(), newClusterKey()]
const sealer = (...keys: readonly [Uint8Array, ...Uint8Array[]]) => new Sealer({ keys, former: [] })
const old = sealer(oldKey)

sealing('what one member seals every other opens, under the same name only', () => {
  for (const value of ['', 'hunter2', 'ä€😀\n', 'x'.repeat(16_384)]) {
    const sealed = old.seal('shop/db', value)
    assert.is(sealer(oldKey).open('shop/db', sealed), value)
    assert.is(old.open('shop/cache', sealed), undefined, 'moved to another name')
    assert.is.not(old.seal('shop/db', value).text, sealed.text, 'never the same twice')
  }
})

sealing('a MAC is HMAC-SHA256 with the derived key, whatever was computed before', () => {
  const key = derive(oldKey, 'starling/1/mac', 32)
  for (const text of ['', 'ä€😀', 'x'.repeat(5000), ''])
    assert.is(old.macOf(text, old.key), createHmac('sha256', key).update(text).digest('base64url'))
  assert.is(old.macOf('text', keyName(newKey)), undefined)
})

sealing('a changed, cut or foreign value does not open', () => {
  const sealed = old.seal('db', 'hunter2')
  const bytes = Buffer.from(sealed.text, 'base64url')
  for (let i = 0; i < bytes.length; i++) {
    const bent = Uint8Array.from(bytes, (byte, at) => (at === i ? byte ^ 1 : byte))
    const text = Buffer.from(bent).toString('base64url')
    assert.is(old.open('db', { ...sealed, text }), undefined, `byte ${i}`)
    const cut = Buffer.from(bytes.subarray(0, i)).toString('base64url')
    assert.is(old.open('db', { ...sealed, text: cut }), undefined, `${i} bytes`)
  }
  assert.is(sealer(newKey).open('db', { ...sealed, key: keyName(newKey) }), undefined)
})

sealing('the first key seals, and all of them open', () => {
  const sealed = [sealer(oldKey, newKey), sealer(newKey, oldKey)].map((each) =>
    each.seal('db', 'x'),
  )
  assert.equal(
    sealed.map(({ key }) => key),
    [oldKey, newKey].map(keyName),
  )
  for (const each of [sealer(oldKey, newKey), sealer(newKey, oldKey)])
    assert.equal(
      sealed.map((one) => each.open('db', one)),
      ['x', 'x'],
    )
  assert.is(sealer(newKey).open('db', sealed[0]!), undefined, 'the old key is gone')
})

sealing.run()
