/** TLS and plain HTTP on one port, with certificates that follow from the cluster's key. */
import { once } from 'node:events'
import { createServer, get as getPlain } from 'node:http'
import { get } from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { acceptTls } from '../../../node/http/tls.ts'
import { authorityCertificate, serverCredentials } from '../../../node/identity/authority.ts'
import { newClusterKey } from '../../../node/identity/cluster-key.ts'
import type { Keyring } from '../../../node/identity/keyring.ts'

const tls = suite('TLS of the API')

async function withServer(keys: Keyring['keys'], use: (port: number) => Promise<void>) {
  const server = createServer((_, response) => response.end('ok'))
  const hosts = ['api.starling', 'fd00::1:2', '127.0.0.1']
  const endSilent = acceptTls(server, async () => serverCredentials(keys, hosts), {
    firstByteMs: 600_000,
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

/** Resolves with the answer, or the code of the failure. Without a key it asks in plain HTTP. */
function ask(port: number, key?: Uint8Array, servername = ''): Promise<string> {
  const options = { host: '127.0.0.1', port, agent: false }
  const request = key
    ? get({ ...options, servername, ca: authorityCertificate(key) })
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

tls.run()
