/** Whose signature makes the token of a service account. */
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AccountTokens } from '../../../../node/cluster/identity/account-token.ts'
import { createSeal } from '../../../../node/cluster/identity/identity.ts'

const tokens = suite('tokens of service accounts')

tokens(
  'a token counts only while its signer is trusted, and only as he has signed it',
  async () => {
    const trusted = new Set<string>()
    const node = async (claimed?: string) => {
      const key = await generateKeyPair('Ed25519')
      const self = peerIdFromPrivateKey(key).toString()
      const init = {
        self: claimed ?? self,
        seal: createSeal(self, key),
        isTrusted: (id: string) => trusted.has(id),
      }
      return { self, accounts: new AccountTokens(init) }
    }
    const [signer, checker] = [await node(), await node()]
    const claims = { namespace: 'shop', name: 'robot' }
    const token = signer.accounts.sign(claims)
    assert.is(checker.accounts.claimsIn(token), undefined)
    trusted.add(signer.self)
    assert.equal(checker.accounts.claimsIn(token), claims)
    const foreign = signer.accounts.sign({ ...claims, audiences: ['vault'] })
    assert.is(checker.accounts.claimsIn(foreign), undefined)
    assert.is(checker.accounts.claimsIn(token, ['vault']), undefined)
    assert.is(checker.accounts.claimsIn(foreign, ['other', 'vault'])?.name, 'robot')
    const payload = JSON.parse(Buffer.from(foreign.split('.')[1], 'base64url').toString())
    assert.is(payload.starling, undefined, 'earlier releases would accept it')
    const forged = (await node(signer.self)).accounts.sign(claims)
    for (const wrong of [
      forged,
      token.slice(0, token.lastIndexOf('.') + 1),
      token.replace('.', '.x'),
    ])
      assert.is(checker.accounts.claimsIn(wrong), undefined)
  },
)

tokens.run()
