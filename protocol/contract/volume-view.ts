/** A volume as people see it. */

import type { AllocationId, JobId, MemberId, Millis } from '../base/id.ts'
import type { Followed } from '../records/volume.ts'

export interface VolumeView {
  id: string
  job: JobId
  slot: number
  /** Any slot of the job may use it that runs on the node. `slot` has used it last. */
  isOfNode: boolean
  /** Several instances may use it at once, and `allocation` is one of them. */
  isShared?: boolean
  /** Its job needs its data until a handoff has removed the instance. */
  awaitsHandoff?: boolean
  /** Its data is older than the cluster knows. Its instance waits until a user decides how to continue. */
  isRolledBack?: boolean
  name: string
  /** MiB. */
  size: number
  /** How much is in it, in MiB, as last measured. It may be more than its size. */
  used: number
  /** The member whose node has it. */
  member: MemberId
  isNodeHere: boolean
  /**
   * `moving`: it is being copied to the node of `movesTo`. `left-behind`: the slot has another one now, or is being
   * recovered from a copy. `deleted`: its node is gone and still has it.
   */
  state: 'in-use' | 'free' | 'moving' | 'left-behind' | 'deleted'
  movesTo: MemberId | null
  /** When the newest copy on other nodes was begun. */
  copiedAt: Millis | null
  /** The one that the slot had before, whose node was lost. Null if it has lost none. */
  follows: Omit<Followed, 'generation'> | null
  /** Why it could not be copied when that was last tried. */
  copyFailure: string | null
  /** The SHA-256 of the archives that make up the newest copy. */
  archives: readonly string[]
  /** Why it could not be moved when that was last tried. Null while somebody waits for another try. */
  moveFailure: string | null
  /** The stable ports of its slot, by name. */
  ports: { readonly [name: string]: number }
  /** The allocation that uses it. */
  allocation: AllocationId | null
}

/** A restore that has not finished. */
export interface RestoreView {
  job: JobId
  /** Unknown while the volumes are being staged. */
  backup: string | null
  /** During `staging` the job still runs. `incomplete` means that a staged volume is missing. */
  step: 'staging' | 'stopping' | 'swapping' | 'incomplete' | 'cancelling'
  /** The nodes that the step waits for. */
  members: MemberId[]
}
