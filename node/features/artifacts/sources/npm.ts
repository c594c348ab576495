/** Packages of npm registries. The registry of a scope and its token come from the `.npmrc` of this machine. */
import { join } from 'node:path'
import type { Location } from './download.ts'
import { asDirectory, fillVariables, readSettings, valueIn } from './settings-files.ts'
import type { Machine } from './sources.ts'

const publicRegistry = 'https://registry.npmjs.org/'

/** NAME@VERSION, where the name may have a scope. */
export function locateNpm(coordinates: string, { env, home }: Machine): Location {
  const at = coordinates.lastIndexOf('@')
  const [name, version] = [coordinates.slice(0, at), coordinates.slice(at + 1)]
  const [, scope, plain = name] = /^(@[^/]+)\/(.*)$/.exec(name) ?? []
  const user = env.NPM_CONFIG_USERCONFIG ?? env.npm_config_userconfig ?? join(home, '.npmrc')
  const texts = readSettings(user, '/etc/npmrc').map((text) => fillVariables(text, env))
  const find = (key: string) =>
    texts
      .map((text) => valueIn(text, key))
      .find(Boolean)
      ?.replace(/^(["'])(.*)\1$/, '$2')
  const general = env.NPM_CONFIG_REGISTRY ?? env.npm_config_registry ?? find('registry')
  const registry = asDirectory((scope && find(`${scope}:registry`)) ?? general ?? publicRegistry)
  const url = `${registry}${name}/-/${plain}-${version}.tgz`
  const authorization = authorizationFor(url, find)
  return { url, ...(authorization && { headers: { authorization } }) }
}

/** As in npm, the login with the longest matching path wins. A login that names no server is never sent. */
function authorizationFor(
  url: string,
  find: (key: string) => string | undefined,
): string | undefined {
  const { host = '', pathname = '' } = URL.parse(url) ?? {}
  for (const parts = `${host}${pathname}`.split('/'); parts.length > 0; parts.pop()) {
    const prefix = `//${parts.join('/')}`
    const [token, basic, user, password] = ['_authToken', '_auth', 'username', '_password'].map(
      (key) => find(`${prefix}/:${key}`) ?? find(`${prefix}:${key}`),
    )
    if (token) return `Bearer ${token}`
    if (basic) return `Basic ${basic}`
    if (user && password)
      return `Basic ${Buffer.from(`${user}:${Buffer.from(password, 'base64')}`).toString('base64')}`
  }
  return undefined
}
