/** Logs in at the provider of OpenID Connect. The page goes there, and comes back with a code in its address. */
import { signal } from '@preact/signals'
import type { Departure } from '../../features/access/login.ts'
import type { NewToken } from '../../features/access/tokens.ts'
import { ask, setToken } from './client.ts'

const keptKey = 'starling-login'

/** Why the last login has failed. */
export const loginFailure = signal<string | undefined>(undefined)

export async function beginLogin(): Promise<void> {
  try {
    const body = { page: location.origin + location.pathname }
    const { url, ...checks } = await ask<Departure>('/v1/login/browser', { method: 'POST', body })
    sessionStorage.setItem(keptKey, JSON.stringify({ checks, hash: location.hash }))
    location.assign(url)
  } catch (error) {
    loginFailure.value = (error as Error).message
  }
}

/** Only a tab that has begun a login finishes one, so a link cannot log its reader in as somebody else. */
export function isBackFromLogin(): boolean {
  return (
    sessionStorage.getItem(keptKey) !== null && new URLSearchParams(location.search).has('state')
  )
}

export async function finishLogin(): Promise<void> {
  const { checks, hash } = JSON.parse(sessionStorage.getItem(keptKey)!)
  const body = { url: location.href, ...checks }
  sessionStorage.removeItem(keptKey)
  history.replaceState(null, '', location.pathname + hash)
  dispatchEvent(new HashChangeEvent('hashchange'))
  try {
    setToken((await ask<NewToken>('/v1/login/browser/token', { method: 'POST', body })).token)
  } catch (error) {
    loginFailure.value = (error as Error).message
  }
}
