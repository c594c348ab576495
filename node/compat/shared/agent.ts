/** What a compatibility API needs from the agent that serves it. */

import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { Caller } from '../../api/auth/caller.ts'
import type { Backend } from '../../api/backend.ts'
import type { Context } from '../../api/feature.ts'
import { authorityCertificate } from '../../cluster/identity/authority.ts'
import type { ArtifactsFeature } from '../../features/artifacts/feature.ts'
import type { DeletionGate } from '../../features/deletions/gate.ts'

export interface Agent {
  readonly backend: Backend
  readonly controllers: Context['controllers']
  readonly gate: DeletionGate
  /** The name of the cluster. */
  readonly cluster: string
  /** Returns the certificate that clients trust for TLS. */
  authority(): string
  /** Rejects unless Kubernetes lets the caller have the service accounts and the ports that the job names. */
  admitJob(caller: Caller, job: JobSpec): Promise<void>
  /** Gives a small file to the cluster, so that no node has to ask its source. */
  keepFile(sha256: string, bytes: Buffer): Promise<void>
  onError(error: unknown, request: string): void
}

export function agentOf(
  { backend, controllers, directory: { keyring }, onError }: Context,
  { artifacts }: ArtifactsFeature,
  gate: DeletionGate,
  admitJob: Agent['admitJob'],
): Agent {
  return {
    backend,
    controllers,
    gate,
    cluster: keyring.cluster,
    authority: () => authorityCertificate(keyring.keys[0]),
    admitJob,
    keepFile: (sha256, bytes) => artifacts.artifacts.put(sha256, bytes),
    onError,
  }
}
