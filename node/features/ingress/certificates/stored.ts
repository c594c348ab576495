/** Reads the certificates of the ingress from secrets. */
import { createHash, createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { type Bundle, readBundle } from '../../../../protocol/records/bundle.ts'
import type { Backend } from '../../../api/backend.ts'
import type { Certificates } from '../proxy/front.ts'
import type { SecureHost } from '../table/table.ts'

export interface Certificate {
  /** The chain, and then the key. */
  readonly pem: string
  readonly leaf: X509Certificate
}

/** These names are in no folder, so only a token for the whole cluster may touch them. */
export const accountSecret = 'acme-account'
export const acmePrefix = 'acme.'

const pemBlock = /-----BEGIN ([A-Z ]+)-----[^-]+-----END \1-----/g

export class StoredCertificates {
  readonly #backend: Pick<Backend, 'view' | 'sealer'>
  /** By the text of the secret. To check one takes a millisecond or two. */
  #known = new Map<string, Certificate | string>()
  #used = new Map<string, Certificate | string>()
  /** It has the last good certificate by host and secret. That stays in use when the secret gets a broken value. */
  #served = new Map<string, string>()

  constructor(backend: Pick<Backend, 'view' | 'sealer'>) {
    this.#backend = backend
  }

  /** Returns all that the processes need for TLS. `fallback` is the secret for hosts that have no certificate. */
  read(
    hosts: readonly SecureHost[],
    fallback: string | undefined,
  ): { certificates: Certificates; thumbprint: string } {
    this.#known = this.#used
    this.#used = new Map()
    const all = [
      ...hosts,
      ...(fallback === undefined ? [] : [{ host: '*', secret: fallback, isAcme: false }]),
    ]
    const pems = all.flatMap((each): [string, string][] => {
      const found = this.of(each)
      const isBroken =
        typeof found === 'string' && each.secret && this.#backend.view().secret(each.secret)
      const pem =
        typeof found === 'object'
          ? found.pem
          : isBroken && this.#served.get(`${each.host} ${each.secret}`)
      return pem ? [[`${each.host} ${each.secret}`, pem]] : []
    })
    this.#served = new Map(pems)
    return {
      certificates: Object.fromEntries(pems.map(([key, pem]) => [key.split(' ')[0], pem])),
      thumbprint: thumbprintOf(this.valueOf(accountSecret)),
    }
  }

  /** Returns the first valid certificate of the host, or else what its first secret has. Undefined if it names none. */
  of(secure: SecureHost): Certificate | string | undefined {
    const { host, isAcme } = secure
    const all = [...secretsOf(secure), ...(isAcme ? [acmePrefix + host] : [])].map((name) =>
      this.in(name),
    )
    if (all.length < 2) return all[0]
    const now = this.#backend.view().time()
    const isValid = (each: Certificate | string): boolean =>
      typeof each === 'object' && each.leaf.validToDate.getTime() >= now && isFor(each, host)
    return all.find(isValid) ?? all[0]
  }

  in(name: string): Certificate | string {
    const bundle = readBundle(name, (each) => this.valueOf(each))
    if (bundle === 'not set' || bundle === 'incomplete')
      return `the secret ${name} is not set, or cannot be decrypted on this node`
    const text = bundle === 'no bundle' ? this.valueOf(name)! : pemIn(bundle)
    const found = this.#used.get(text) ?? this.#known.get(text) ?? parseCertificate(text)
    this.#used.set(text, found)
    return typeof found === 'string' ? `the secret ${name} ${found}` : found
  }

  valueOf(name: string): string | undefined {
    const secret = this.#backend.view().secret(name)
    return secret && this.#backend.sealer.open(name, secret.sealed)
  }
}

export function secretsOf({ secret, otherSecrets = [] }: SecureHost): string[] {
  return secret === undefined ? [] : [secret, ...otherSecrets]
}

export function isFor({ leaf }: Certificate, host: string): boolean {
  return host === '*' || leaf.checkHost(host.replace('*', 'any')) !== undefined
}

/** A value that is no text is an object with any fields, and to make a text of that can throw. */
function pemIn(bundle: Bundle): string {
  return [bundle['tls.crt'], bundle['tls.key']]
    .filter((each) => typeof each === 'string')
    .join('\n')
}

/** Returns the certificates and the key, or what is wrong with the text. */
export function blocksIn(text: string): { chain: string[]; key: string } | string {
  const blocks = [...text.matchAll(pemBlock)]
  const chain = blocks.filter(([, kind]) => kind === 'CERTIFICATE').map(([block]) => block)
  const key = blocks.find(([, kind]) => kind!.endsWith('PRIVATE KEY'))?.[0]
  if (chain.length === 0 || key === undefined)
    return 'must have a certificate and its key in PEM, without a password'
  if (key.includes('BEGIN ENCRYPTED')) return 'must have its key without a password'
  return { chain, key }
}

/** Returns the certificate, or what is wrong with the text. */
export function parseCertificate(text: string): Certificate | string {
  const blocks = blocksIn(text)
  if (typeof blocks === 'string') return blocks
  const { chain, key } = blocks
  try {
    const [parsed, secret] = [chain.map((each) => new X509Certificate(each)), createPrivateKey(key)]
    const at = parsed.findIndex((each) => each.checkPrivateKey(secret))
    if (at < 0) return 'must have the key of one of its certificates'
    const [leaf, pem] = [parsed[at]!, `${[chain[at], ...chain.toSpliced(at, 1), key].join('\n')}\n`]
    createSecureContext({ key: pem, cert: pem })
    return { pem, leaf }
  } catch (error) {
    return `has a certificate that cannot be used (${(error as Error).message})`
  }
}

/** The thumbprint of a key on an elliptic curve (RFC 7638), or an empty text if this is none. */
function thumbprintOf(pem: string | undefined): string {
  if (pem === undefined) return ''
  try {
    const { crv, kty, x, y } = createPublicKey(pem).export({ format: 'jwk' })
    return createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url')
  } catch {
    return ''
  }
}
