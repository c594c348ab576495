/** TLS and plain HTTP on one port, with certificates that follow from the cluster's key. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, get as getPlain } from 'node:http'
import { get } from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  authorityCertificate,
  serverCredentials,
} from '../../../node/cluster/identity/authority.ts'
import { newClusterKey } from '../../../node/cluster/identity/cluster-key.ts'
import type { Keyring } from '../../../node/cluster/identity/keyring.ts'
import { type CertificateFiles, GivenCertificate } from '../../../node/http/given-certificate.ts'
import { acceptTls } from '../../../node/http/tls.ts'
import { skipIf } from '../../skip.ts'

const tls = suite('TLS of the API')

async function withServer(
  keys: Keyring['keys'],
  use: (port: number) => Promise<void>,
  given?: GivenCertificate,
) {
  const server = createServer((_, response) => response.end('ok'))
  const hosts = ['api.starling', 'fd00::1:2', '127.0.0.1']
  const endSilent = acceptTls(server, async () => serverCredentials(keys, hosts), {
    firstByteMs: 600_000,
    given,
    onError: (error) => assert.unreachable(String(error)),
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    await use((server.address() as AddressInfo).port)
  } finally {
    endSilent()
    await new Promise((resolve) => server.close(resolve))
  }
}

/** Resolves with the answer, or the code of the failure. A text is a certificate. Without either it is plain HTTP. */
function ask(port: number, key?: Uint8Array | string, servername = ''): Promise<string> {
  const options = { host: '127.0.0.1', port, agent: false }
  const request = key
    ? get({ ...options, servername, ca: typeof key === 'string' ? key : authorityCertificate(key) })
    : getPlain(options)
  return once(request, 'response').then(
    ([response]) => text(response),
    ({ code }) => code,
  )
}

const [first, second, third, foreign] = Array.from({ length: 4 }, newClusterKey)

tls('every agent makes the same authority', () => {
  assert.is(authorityCertificate(first!), authorityCertificate(Uint8Array.from(first!)))
})

tls('one port answers both, by name and by address, and a silent client holds nothing up', () =>
  withServer([first!], async (port) => {
    const silent = connect(port, '127.0.0.1').on('error', () => undefined)
    await once(silent, 'connect')
    assert.is(await ask(port), 'ok')
    assert.is(await ask(port, first), 'ok')
    assert.is(await ask(port, first, 'api.starling'), 'ok')
    assert.is(await ask(port, first, 'example.com'), 'ERR_TLS_CERT_ALTNAME_INVALID')
  }),
)

tls('while keys are replaced, the authority of each accepted key vouches, and no other', () =>
  withServer([first!, second!, third!], async (port) => {
    for (const key of [first, second, third]) assert.is(await ask(port, key), 'ok')
    assert.is(await ask(port, foreign), 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY')
  }),
)

/** Most authorities certify RSA keys, and ours are of another type. */
function certifyWithOpenssl({ cert, key }: CertificateFiles, names: string): string {
  const made = spawnSync('openssl', [
    ...['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=given'],
    ...['-addext', `subjectAltName=${names}`, '-out', cert, '-keyout', key],
  ])
  assert.is(made.status, 0, String(made.stderr))
  return readFileSync(cert, 'utf8')
}

const hasOpenssl = spawnSync('openssl', ['version']).status === 0
const withOpenssl = skipIf(!hasOpenssl && 'there is no openssl', tls)

withOpenssl(
  'a given certificate is shown for its names, and is renewed without a restart',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'starling-tls-'))
    const files = { cert: join(directory, 'cert.pem'), key: join(directory, 'key.pem') }
    const errors: unknown[] = []
    const open = () => new GivenCertificate(files, (error) => errors.push(error))
    const renew = async (port: number, old: string) => {
      assert.is(await ask(port, old, 'example.com'), 'ok')
      assert.is(await ask(port, first, 'api.starling'), 'ok')
      assert.is(await ask(port, first), 'ok')
      const renewed = certifyWithOpenssl(files, 'DNS:example.com,IP:127.0.0.1')
      assert.is(await ask(port, renewed), 'ok')
      assert.is(await ask(port, first, 'api.starling'), 'ok')
      rmSync(files.key)
      assert.is(await ask(port, renewed, 'example.com'), 'ok')
      assert.is(errors.length, 1)
    }
    try {
      assert.throws(open, /must be a certificate and its key/)
      const old = certifyWithOpenssl(files, 'DNS:example.com')
      await withServer([first!], (port) => renew(port, old), open())
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
)

tls.run()
