/** A certificate that the operator has given for the API. Its files are read again when they have been renewed. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import type { SecureContext } from 'node:tls'
import { attempt } from '../base/attempt.ts'
import { AgentError } from '../base/errors.ts'

export interface CertificateFiles {
  /** The certificate and then its chain, in PEM. */
  readonly cert: string
  readonly key: string
}

interface Loaded {
  readonly context: SecureContext
  readonly certificate: X509Certificate
}

export class GivenCertificate {
  readonly #files: CertificateFiles
  readonly #onError: (error: unknown) => void
  #loaded: Loaded
  #version: string

  /** Throws an AgentError if the files cannot be used. `onError` is told if renewed ones cannot. */
  constructor(files: CertificateFiles, onError: (error: unknown) => void) {
    this.#files = files
    this.#onError = onError
    this.#version = this.#versionNow()
    this.#loaded = loadCertificate(files)
  }

  /** Returns undefined if the certificate is not for this name. */
  contextFor(name: string): SecureContext | undefined {
    const { certificate, context } = this.#current()
    return certificate.checkHost(name) === undefined ? undefined : context
  }

  /** A client that has asked for an IP address names no server. */
  contextAt(address: string): SecureContext | undefined {
    const { certificate, context } = this.#current()
    const plain = address.replace(/^::ffff:|%.*/g, '')
    return plain === '' || certificate.checkIP(plain) === undefined ? undefined : context
  }

  /** The two files are not renewed in one moment, so the earlier pair serves until they fit again. */
  #current(): Loaded {
    const version = this.#versionNow()
    if (version === this.#version) return this.#loaded
    this.#version = version
    try {
      this.#loaded = loadCertificate(this.#files)
    } catch (error) {
      this.#onError(error)
    }
    return this.#loaded
  }

  #versionNow(): string {
    return (
      attempt(() =>
        String([this.#files.cert, this.#files.key].map((file) => statSync(file).ctimeMs)),
      ) ?? 'unreadable'
    )
  }
}

/** Throws an AgentError if the files cannot be used. */
export function loadCertificate(files: CertificateFiles): Loaded {
  const { createSecureContext } = process.getBuiltinModule('node:tls')
  try {
    const [cert, key] = [readFileSync(files.cert), readFileSync(files.key)]
    const certificate = new X509Certificate(cert)
    // OpenSSL compares the two only if they are of one type.
    if (!certificate.checkPrivateKey(createPrivateKey(key)))
      throw new Error('the key belongs to another certificate')
    return { context: createSecureContext({ cert, key }), certificate }
  } catch (error) {
    const detail =
      `--tls-cert ${files.cert} and --tls-key ${files.key} must be a certificate and its key, in PEM: ` +
      (error as Error).message
    throw new AgentError('setting-invalid', detail, error)
  }
}
