/** Creates the agent's HTTP server, with its certificates and the routes of all features. */
import { resolve } from 'node:path'
import { hostsOf, noteLocalAccess } from '../api/auth/local-token.ts'
import { credentialsOf } from '../api/cluster/access.ts'
import type { Context } from '../api/feature.ts'
import { type Api, createApi } from '../api/server.ts'
import { keyName } from '../cluster/identity/cluster-key.ts'
import { GivenCertificate } from '../http/given-certificate.ts'
import type { FeatureSet } from './feature-set.ts'
import type { Features } from './features.ts'
import type { Settings } from './settings.ts'

/** Requests wait until `begun` resolves. */
export function createAgentApi(
  context: Context,
  settings: Settings,
  { access, history, kubernetes, metrics }: Features,
  { routes, plugins }: FeatureSet,
  begun: Promise<void>,
): Api {
  const { backend, machine, logger, onError } = context
  const { keyring } = context.directory
  const keepOld = (err: unknown): void =>
    logger.warn({ err }, 'the earlier certificate stays in use')
  let clusterName = keyName(keyring.keys[0])
  keyring.follow(() => {
    clusterName = keyName(keyring.keys[0])
  })
  return createApi(backend, {
    routes,
    plugins,
    begun,
    controllers: context.controllers,
    history,
    clusterName: () => clusterName,
    onError,
    onAnswered: (request) => metrics.registry.requests.count(request),
    audit: access.audit,
    admitJob: kubernetes.admitJob,
    mayReadMetrics: kubernetes.mayReadMetrics,
    tls: settings.tls,
    certificate: settings.certificate && new GivenCertificate(settings.certificate, keepOld),
    credentials: () => credentialsOf(backend, keyring, machine),
    credentialsVersion: () =>
      [
        ...keyring.keys.map(keyName),
        ...machine.all,
        backend.view().nodeBody(context.self)?.serviceCidr,
      ].join(),
    onListening(url) {
      keyring.follow(() => storeLocalToken(context, url))
      storeLocalToken(context, url)
    },
  })
}

/** A failure is only logged, because an agent has to start on a full disk. */
function storeLocalToken({ backend, directory, dataDir, logger }: Context, url: string): void {
  const { localToken: token } = backend
  const keyFile = resolve(directory.keyring.file)
  try {
    const access = token === undefined ? undefined : { token, hosts: hostsOf(url), keyFile }
    noteLocalAccess(dataDir, access)
  } catch (error) {
    logger.warn({ err: error }, 'commands on this machine need the token from `starling token`')
  }
}
