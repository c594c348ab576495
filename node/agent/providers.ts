/** What the agent needs from exactly one feature. `features.ts` says which one provides it. */
import type { Effect } from '../../protocol/contract/effect.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import type { AgentError } from '../base/errors.ts'
import type { NetworkHandlers } from '../cluster/network/network.ts'

export interface Providers {
  sendVolumes(effect: Extract<Effect, { type: 'send-volumes' }>): Promise<void>
  removeVolume(id: string): Promise<void>
  /** How much of their reserved space the volumes of this node have filled, in MiB. */
  filledByVolumes(): number
  fetchFiles(effect: Extract<Effect, { type: 'fetch-files' }>): Promise<void>
  readonly answerNewcomer: NonNullable<NetworkHandlers['onNewcomer']>
  /** Whether this machine serves virtual IPs, and that of the API. */
  readonly virtualIps: { readonly isServing: boolean; readonly apiAddress: string | undefined }
  describeNode(): {
    readonly services: Pick<NodeBody, 'serviceCidr' | 'serviceCidrSource'>
    readonly mesh: NodeBody['mesh']
    readonly installation: NodeBody['installation']
  }
  /** Returns the error with which the agent of a revoked node ends. */
  revocation(): AgentError | undefined
}
