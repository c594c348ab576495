/** Asks for the token, where the API wants one. It is kept for this tab, and never put into the address or a cookie. */
import { useEffect, useState } from 'preact/hooks'
import type { LoginOffer } from '../../features/access/login.ts'
import { ask, isTokenExposed, setToken, token } from '../data/client.ts'
import { cluster, jobs, nodes } from '../data/cluster.ts'
import { beginLogin, loginFailure } from '../data/login.ts'
import { Alert, Button } from '../parts/controls.tsx'
import { Opening } from '../parts/section.tsx'

export function TokenForm() {
  const [text, setText] = useState('')
  const submit = (event: Event) => {
    event.preventDefault()
    setToken(text.trim())
    for (const each of [cluster, nodes, jobs]) each.refresh()
  }
  return (
    <div class="token">
      <Opening more="An admin can make one for you, or root on a node. This tab keeps it until you close it.">
        {token() === undefined
          ? 'This agent asks for a token.'
          : 'This agent does not accept that token.'}
      </Opening>
      <PlainWarning />
      <Login />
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
        ? 'That token was refused, because everybody on the network could read it. Have it revoked, and use '
        : 'Everybody on the network can read a token that you enter here. Use '}
      <a href={location.href.replace('http:', 'https:')}>this page with TLS</a>.
    </Alert>
  )
}

/** It is shown only if the agent has a provider of OpenID Connect. */
function Login() {
  const [issuer, setIssuer] = useState<string | null>(null)
  useEffect(() => {
    ask<LoginOffer>('/v1/login').then(
      (offer) => setIssuer(offer.issuer),
      () => setIssuer(null),
    )
  }, [])
  if (issuer === null) return null
  return (
    <>
      <Button class="btn main" onClick={beginLogin}>
        Log in at {new URL(issuer).host}
      </Button>
      <Alert>{loginFailure.value}</Alert>
    </>
  )
}
