/** Whom the bindings of Kubernetes take a person for who has logged in. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { grantFor, loginSchema } from '../../../../node/api/auth/login/rules.ts'

const identities = suite('the user and the groups of a login')

identities('they are those of the claims, without what could pass for somebody else', () => {
  const rules = [{ group: 'ops', role: 'submit' }]
  const settings = loginSchema.read({ issuer: 'https://a.example', clientId: 'a', rules }, '', [])
  const identityOf = (email: string, wanted?: 'read') => {
    const { user, groups } = grantFor(
      settings,
      { email, groups: ['ops', 'system:masters', 7] },
      wanted,
    )
    return [user, groups]
  }
  assert.equal(identityOf('alice@example.com'), ['alice@example.com', ['ops']])
  assert.equal(identityOf('system:serviceaccount:bank:robot'), [undefined, ['ops']])
  assert.equal(identityOf('älice@example.com'), [undefined, ['ops']])
  assert.equal(identityOf('alice@example.com', 'read'), [undefined, undefined])
})

identities.run()
