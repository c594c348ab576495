import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AgentError } from '../../../../node/base/errors.ts'
import { apiToken, keyName, newClusterKey } from '../../../../node/cluster/identity/cluster-key.ts'
import { loadIdentity, publicKeyOf } from '../../../../node/cluster/identity/identity.ts'
import {
  type Keyring,
  newKeyring,
  readKeyring,
  writeKeyring,
} from '../../../../node/cluster/identity/keyring.ts'
import { openDataDirectory } from '../../../../node/data/data-directory.ts'

const identities = suite('identity')

async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'starling-identity-'))
  try {
    await run(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
  } catch (error) {
    if (error instanceof AgentError) return error.code
    throw error
  }
  return 'none'
}

const text = (value: string) => new TextEncoder().encode(value)

identities('a node is the same after a restart, and its key is its own', () =>
  inFolder(async (folder) => {
    const first = await loadIdentity(folder)
    const second = await loadIdentity(folder)
    assert.is(first.self, second.self)
    assert.is(first.self, peerIdFromPrivateKey(first.privateKey).toString())
    assert.is(statSync(join(folder, 'identity.key')).mode & 0o777, 0o600)
  }),
)

identities('a key that is none is not replaced', () =>
  inFolder(async (folder) => {
    writeFileSync(join(folder, 'identity.key'), 'nonsense')
    assert.is(await codeOf(loadIdentity(folder)), 'identity-invalid')
  }),
)

identities('a signature holds for its author and bytes alone', () =>
  inFolder(async (folder) => {
    const a = await loadIdentity(join(folder, 'a'))
    const b = await loadIdentity(join(folder, 'b'))
    const signature = a.seal.sign(text('hello'))
    assert.equal(a.seal.sign(text('hello')), signature)
    assert.ok(b.seal.verify(a.self, text('hello'), signature))
    assert.not(b.seal.verify(a.self, text('hallo'), signature))
    assert.not(b.seal.verify(b.self, text('hello'), signature))
    const bent = Uint8Array.from(signature, (byte, i) => (i === 5 ? byte ^ 1 : byte))
    assert.not(b.seal.verify(a.self, text('hello'), bent))
    assert.not(b.seal.verify(a.self, text('hello'), signature.slice(1)))
  }),
)

identities('what is no member has no key, and is not fatal', async () => {
  const rsa = await generateKeyPair('secp256k1')
  const ed25519 = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
  assert.ok(publicKeyOf(ed25519.toString()))
  // The same key in another spelling would be another member.
  const cid = ed25519.toCID().toString()
  const wrong = ['', 'x', '12D3KooW', cid, peerIdFromPrivateKey(rsa).toString(), '\u0000'.repeat(9)]
  for (const each of wrong) assert.is(publicKeyOf(each), undefined, each)
})

identities('name and token follow from the key, each in its own way', () => {
  const key = Uint8Array.from({ length: 32 }, (_, i) => i)
  assert.is(keyName(key), keyName(key.slice()))
  assert.is(keyName(key), 'b789835927a4')
  assert.match(apiToken(key), /^[A-Za-z0-9_-]{32}$/)
  assert.is.not(apiToken(key), apiToken(newClusterKey()))
})

identities('a data directory belongs to one cluster, also when its key is replaced', () =>
  inFolder(async (data) => {
    const file = join(data, 'given.key')
    const start = async (keyring: Keyring) => {
      await writeKeyring(file, keyring)
      const { journal } = await openDataDirectory({ data, key: file, join: ['127.0.0.1:1'] })
      await journal.close()
    }
    const own = newKeyring()
    await start(own)
    // This agent was off meanwhile, and has only ever seen the old key.
    await start({ ...own, keys: [newClusterKey()], former: own.keys })
    assert.is(await codeOf(start(newKeyring())), 'other-cluster')
    await start(own)
  }),
)

identities(
  'a rotated key in the data directory wins against an older file, and loses to a newer one',
  () =>
    inFolder(async (data) => {
      const file = join(data, 'given.key')
      const open = async (given: Keyring) => {
        await writeKeyring(file, given)
        const { journal, keyring } = await openDataDirectory({ data, key: file, join: [] })
        await journal.close()
        return keyring
      }
      const first = newKeyring()
      const [second, third] = [newClusterKey(), newClusterKey()]
      await (await open(first)).replace({ keys: [second], former: first.keys })
      assert.equal(await readKeyring(file), first, 'the given file is not ours')
      assert.equal((await open(first)).keys, [second])
      const newer = { ...first, keys: [third], former: [second, ...first.keys] } as const
      assert.equal((await open(newer)).keys, [third])
    }),
)

identities(
  'a cluster whose first agent makes the key is locked, and a revocation is remembered',
  () =>
    inFolder(async (data) => {
      const settings = { data, key: undefined, join: [] }
      await (await openDataDirectory(settings)).journal.close()
      const { journal, roster, identity } = await openDataDirectory(settings)
      await journal.close()
      assert.ok(roster.isLocked)
      roster.learn({ revoked: [{ member: identity.self, name: 'n1' }] })
      await roster.save()
      const reopened = await openDataDirectory(settings)
      await reopened.journal.close()
      assert.ok(reopened.roster.isRevoked(identity.self))
      writeFileSync(join(data, 'roster.json'), '{')
      assert.is(await codeOf(openDataDirectory(settings)), 'data-unusable')
    }),
)

identities('a node that has run before gets no new identity when its file is lost', () =>
  inFolder(async (data) => {
    const settings = { data, key: undefined, join: [] }
    const { journal } = await openDataDirectory(settings)
    await journal.write([{ key: 'a', value: 1 }])
    await journal.close()
    rmSync(join(data, 'identity.key'))
    assert.is(await codeOf(openDataDirectory(settings)), 'data-unusable')
  }),
)

identities.run()
