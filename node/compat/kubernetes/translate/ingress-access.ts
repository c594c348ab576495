/** The annotations of ingress-nginx that restrict access. */
import { jobIdOf } from './names.ts'

export interface AnnotatedAccess {
  /** The `access` of a route. It is not checked yet. */
  readonly access: object | undefined
  /** The annotations that it enforces. Any other restriction has to be refused. */
  readonly used: readonly string[]
}

const prefix = 'nginx.ingress.kubernetes.io/'

export function readAccess(
  annotations: { readonly [key: string]: string },
  namespace: string,
): AnnotatedAccess {
  const used: string[] = []
  const given = (name: string): string | undefined => annotations[prefix + name]
  const take = (name: string): string | undefined => {
    if (given(name) !== undefined) used.push(prefix + name)
    return given(name)
  }
  const itemsOf = (list: string | undefined): string[] | undefined =>
    list?.split(',').flatMap((item) => item.trim() || [])
  const ranges = itemsOf(take('allowlist-source-range') ?? take('whitelist-source-range'))
  // The solver of cert-manager writes this list, which restricts nothing.
  const allow = ranges?.includes('0.0.0.0/0') && ranges.includes('::/0') ? undefined : ranges
  const [name, owner = namespace] = given('auth-secret')?.split('/').reverse() ?? []
  const isFile = (given('auth-secret-type') ?? 'auth-file') === 'auth-file'
  const isBasic = given('auth-type') === 'basic' && name && owner === namespace && isFile
  if (isBasic) for (const each of ['auth-type', 'auth-secret', 'auth-secret-type']) take(each)
  const url = take('auth-url')
  const access = {
    allow,
    ...(isBasic && {
      basicAuth: { secret: jobIdOf('Secret', namespace, name), realm: take('auth-realm') },
    }),
    ...(url !== undefined && {
      forwardAuth: {
        url,
        responseHeaders: itemsOf(take('auth-response-headers')),
        signIn: take('auth-signin'),
      },
    }),
  }
  const isRestricted = Object.values(access).some((each) => each !== undefined)
  return { access: isRestricted ? access : undefined, used }
}
