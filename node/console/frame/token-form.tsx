/** Asks for the token, where the API wants one. It is kept for this tab, and never put into the address or a cookie. */

import { useEffect, useState } from 'preact/hooks'
import type { LoginOffer } from '../../features/access/login.ts'
import { ask, isTokenExposed, setToken, token } from '../data/client.ts'
import { cluster, jobs, nodes } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { beginLogin, loginFailure } from '../data/login.ts'
import { Alert, Button } from '../parts/controls.tsx'
import { Opening } from '../parts/section.tsx'

const loginOffer = live(() => ask<LoginOffer>('/v1/login'), { everyMs: 60_000 })

function secureAddress(): string {
  return `https://${location.hostname}:${location.port || 80}${location.pathname}${location.hash}`
}

function useLoginOffer(): LoginOffer | undefined {
  const offer = useLive(loginOffer)
  useEffect(() => {
    if (offer?.needsTls && !isSecureContext) location.replace(secureAddress())
  }, [offer])
  return offer
}

export function TokenForm() {
  const [text, setText] = useState('')
  const offer = useLoginOffer()
  // Over plain HTTP there is no form until the agent has said that it accepts tokens there.
  if (!isSecureContext && (offer === undefined || offer.needsTls))
    return <Opening title="Log in" more={<a href={secureAddress()}>Continue with HTTPS</a>} />
  const submit = (event: Event) => {
    event.preventDefault()
    setToken(text.trim())
    for (const each of [cluster, nodes, jobs]) each.refresh()
  }
  return (
    <div class="token">
      <Opening
        title="Log in"
        more="An admin, or root on a node, can create a token. It is kept until you close this tab."
      >
        {token() === undefined ? 'Enter an access token.' : 'The token is invalid or expired.'}
      </Opening>
      <PlainWarning />
      {offer?.issuer && <Login issuer={offer.issuer} />}
      <form onSubmit={submit}>
        <input
          type="password"
          aria-label="Token"
          autocomplete="off"
          required
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <button type="submit" class="btn main">
          Continue
        </button>
      </form>
      <pre class="cmd">sudo starling token --role operate</pre>
    </div>
  )
}

/** A browser takes `HOST:4600` for plain HTTP, and the same port speaks TLS. */
function PlainWarning() {
  if (isSecureContext) return null
  return (
    <Alert>
      {isTokenExposed.value
        ? 'The token was sent unencrypted and was rejected. Revoke it, and '
        : 'This connection is not encrypted. To protect your token, '}
      <a href={secureAddress()}>use HTTPS</a>.
    </Alert>
  )
}

/** It is shown only if the agent has a provider of OpenID Connect. */
function Login({ issuer }: { issuer: string }) {
  return (
    <>
      <Button class="btn main" onClick={beginLogin}>
        Log in with {new URL(issuer).host}
      </Button>
      <Alert>{loginFailure.value}</Alert>
    </>
  )
}
