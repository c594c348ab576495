/** One order at an authority of ACME (RFC 8555), with a proof by HTTP. The processes of the ingress give that proof. */
import { setTimeout as pause } from 'node:timers/promises'
import {
  type AcmeAccount,
  type AcmeAuthorization,
  AcmeClient,
  CryptoKeyUtils,
} from '@fishballpkg/acme'
import { AcmeRefusal, unlessRefused } from './refusal.ts'

export interface AccountKey {
  /** In PEM. Undefined if the cluster has no account yet. */
  readonly key: string | undefined
  /** Resolves when every ingress knows the key of a new account. */
  keep(key: string): Promise<void>
}

const polling = { interval: 1000, timeout: 60_000 }
const noAccount = 'urn:ietf:params:acme:error:accountDoesNotExist'

/** The library loses the reason and the Retry-After of most refusals. All its signed requests pass `jwsFetch`. */
async function connect(authority: string): Promise<AcmeClient> {
  // It would also take an error for the directory.
  await (await unlessRefused(await fetch(authority))).body?.cancel()
  const client = await AcmeClient.init(authority)
  const send = client.jwsFetch.bind(client)
  client.jwsFetch = (...request) =>
    send(...request).then(unlessRefused, (error: unknown) => {
      throw error instanceof SyntaxError
        ? new Error('the ACME CA answers with an error page')
        : error
    })
  return client
}

/** Resolves with the chain and its key in PEM. Rejects with what the authority has said. */
export async function fetchCertificate(
  authority: string,
  host: string,
  accountKey: AccountKey,
): Promise<string> {
  const account = await logIn(await connect(authority), accountKey)
  const order = await account.createOrder({ domains: [host] })
  await prove(order.authorizations[0]!)
  await order.pollStatus({ pollUntil: 'ready', ...polling })
  const { privateKey } = await CryptoKeyUtils.exportKeyPairToPem(await order.finalize())
  await order.pollStatus({ pollUntil: 'valid', ...polling })
  return `${await order.getCertificate()}\n${privateKey}`
}

async function logIn(client: AcmeClient, { key, keep }: AccountKey): Promise<AcmeAccount> {
  try {
    if (key !== undefined)
      return await client.login({
        keyPair: await CryptoKeyUtils.importKeyPairFromPemPrivateKey(key),
      })
  } catch (error) {
    // The key may be that of an account at another authority.
    if (!(error instanceof AcmeRefusal) || error.type !== noAccount) throw error
  }
  const account = await client.createAccount({ emails: [] })
  await keep((await CryptoKeyUtils.exportKeyPairToPem(account.keyPair)).privateKey)
  return account
}

/** An authority remembers a proof for some weeks. */
async function prove(authorization: AcmeAuthorization): Promise<void> {
  if ((await authorization.fetch()).status === 'valid') return
  const challenge = authorization.findChallenge('http-01')
  if (challenge === undefined) throw new Error('the ACME CA offers no HTTP challenge')
  await challenge.submit()
  for (
    const until = performance.now() + polling.timeout;
    performance.now() < until;
    await pause(polling.interval)
  ) {
    const { status, challenges } = await authorization.fetch()
    if (status === 'valid') return
    const { error } = (challenges.find(({ type }) => type === 'http-01') ?? {}) as {
      error?: { detail?: string }
    }
    if (status !== 'pending')
      throw new Error(`${error?.detail ?? status}; port 80 of the host has to reach an ingress`)
  }
  throw new Error('the ACME CA has not checked the challenge')
}
