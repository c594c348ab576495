/** Gives the HTTP API access to the agent. */

import { keysOf } from '../../protocol/commands/rules.ts'
import type { DockerSpec } from '../../protocol/records/job/docker.ts'
import type { TaskAccess } from '../api/auth/task-access.ts'
import type { Backend } from '../api/backend.ts'
import type { Context } from '../api/feature.ts'
import { withImages } from '../api/image-digests.ts'
import { readTokenFor } from '../api/read-token.ts'
import { ownCommit } from '../base/commit.ts'
import { version } from '../base/version.ts'
import { apiToken } from '../cluster/identity/cluster-key.ts'
import { Interests } from '../cluster/interests.ts'
import { addressesOf } from '../features/ingress/settings.ts'
import { readLogins } from '../features/variables/bundles.ts'
import { checkRecovery } from '../features/volumes/recovery.ts'
import type { ImageAccess } from '../tasks/runtime/runtime.ts'
import type { UsageSampler } from '../tasks/usage/sampler.ts'
import type { Features } from './features.ts'
import type { Notifications } from './notifications.ts'
import type { Settings } from './settings.ts'

export interface BackendInit
  extends Pick<
      Context,
      'self' | 'driver' | 'network' | 'resolver' | 'runtimes' | 'secrets' | 'view'
    >,
    Required<Pick<Backend, 'ready' | 'conditions' | 'api' | 'peerPort'>> {
  readonly settings: Settings
  /** It is undefined if the API asks for no token. */
  readonly localToken: string | undefined
  readonly taskAccess: TaskAccess
  readonly usage: UsageSampler
  readonly notifications: Notifications
  /** The features are created after the backend, which they use. */
  features(): Features
}

export function createBackend(init: BackendInit): Backend {
  const { settings, localToken, driver, network, runtimes, secrets, usage, features } = init
  const backend: Backend = {
    self: init.self,
    version,
    commit: ownCommit(),
    get tokens() {
      if (localToken === undefined) return undefined
      return settings.clusterToken === 'off' ? [] : features().trust.trust.soundKeys().map(apiToken)
    },
    localToken,
    accounts: secrets.accounts,
    tokenGrace: init.taskAccess.grace,
    jobOfTask: (token) => init.taskAccess.jobOfTask(token),
    directory: settings.data,
    config: settings.protocol,
    sealer: secrets.sealer,
    view: init.view,
    interests: new Interests({ view: init.view, tell: (event) => driver.tell(event) }),
    async request(command, headers = {}) {
      // The same spec again restarts a job whose instances fail.
      const job = command.type === 'submit-job' && (command.spec as { id?: unknown } | null)?.id
      if (typeof job === 'string' && !backend.interests.knows({ job }))
        await backend.interests.load([{ job }])
      const reply = await features().exporters.trace(
        command,
        headers,
        () =>
          withImages(backend, command)?.then((whole) => driver.request(whole)) ??
          driver.request(command),
      )
      return reply.ok ? { ...reply, readToken: readTokenFor(backend, keysOf(command)) } : reply
    },
    digestOf: (docker) => runtimes.engine?.digestOf(accessTo(docker, init)),
    logs: (ref, options) => runtimes.logs(ref, options),
    converse: (ref, session) => runtimes.converse(ref, session),
    engine: runtimes.engine,
    copyFrom: (ref, from) => runtimes.copyFrom(ref, from),
    copyTo: (ref, to) => runtimes.copyTo(ref, to),
    stats: (ref) => runtimes.stats(ref),
    resize: runtimes.resize,
    samples: (ref, since) => usage.samples(ref, since),
    course: (since) => usage.course(since),
    peaks: (since) => usage.peaks(since),
    checkRecovery: (volume, signal) => checkRecovery(backend, volume, signal),
    openStream: (member, signal) => network.openStream(member, signal),
    resolver: init.resolver,
    subscribe: (listener) => init.notifications.subscribe(listener),
    metrics: () => features().metrics.registry.text(),
    ready: init.ready,
    conditions: init.conditions,
    api: init.api,
    ingress: addressesOf(settings.ingress),
    peerPort: init.peerPort,
    servicePath: () => {
      const { path: servicePath, lack } = features().discovery.names
      return { servicePath, ...(lack !== undefined && { servicePathReason: lack }) }
    },
  }
  return backend
}

function accessTo(docker: DockerSpec, { secrets, view }: BackendInit): ImageAccess {
  const logins = readLogins(docker, ({ name }) => view().secret(name) && secrets.valueOf(name))
  return { spec: { docker }, ...secrets.loginOf({ docker }), logins }
}
