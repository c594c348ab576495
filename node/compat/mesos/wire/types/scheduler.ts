/** The calls and events of `/api/v1/scheduler`. */

import type { FrameworkInfo, MasterInfo } from './parties.ts'
import type { Filters, Offer, OfferOperation, Request } from './resources.ts'
import type { OperationStatus, TaskStatus } from './statuses.ts'
import type { KillPolicy } from './tasks.ts'
import type { Base64, Id, Unread } from './values.ts'

export interface SchedulerCall {
  framework_id?: Id
  type?:
    | 'UNKNOWN'
    | 'SUBSCRIBE'
    | 'TEARDOWN'
    | 'ACCEPT'
    | 'DECLINE'
    | 'ACCEPT_INVERSE_OFFERS'
    | 'DECLINE_INVERSE_OFFERS'
    | 'REVIVE'
    | 'KILL'
    | 'SHUTDOWN'
    | 'ACKNOWLEDGE'
    | 'ACKNOWLEDGE_OPERATION_STATUS'
    | 'RECONCILE'
    | 'RECONCILE_OPERATIONS'
    | 'MESSAGE'
    | 'REQUEST'
    | 'SUPPRESS'
    | 'UPDATE_FRAMEWORK'
  subscribe?: {
    framework_info: FrameworkInfo
    suppressed_roles?: string[]
    offer_constraints?: {
      role_constraints?: {
        [name: string]: {
          groups?: {
            attribute_constraints?: {
              selector: {
                pseudoattribute_type?: 'UNKNOWN' | 'HOSTNAME' | 'REGION' | 'ZONE'
                attribute_name?: string
              }
              predicate: {
                exists?: Unread
                not_exists?: Unread
                text_equals?: { value: string }
                text_not_equals?: { value: string }
                text_matches?: { regex: string }
                text_not_matches?: { regex: string }
              }
            }[]
          }[]
        }
      }
    }
  }
  accept?: { offer_ids?: Id[]; operations?: OfferOperation[]; filters?: Filters }
  decline?: { offer_ids?: Id[]; filters?: Filters }
  accept_inverse_offers?: { inverse_offer_ids?: Id[]; filters?: Filters }
  decline_inverse_offers?: { inverse_offer_ids?: Id[]; filters?: Filters }
  revive?: { roles?: string[] }
  kill?: { task_id: Id; agent_id?: Id; kill_policy?: KillPolicy }
  shutdown?: { executor_id: Id; agent_id: Id }
  acknowledge?: { agent_id: Id; task_id: Id; uuid: Base64 }
  acknowledge_operation_status?: {
    agent_id?: Id
    resource_provider_id?: Id
    uuid: Base64
    operation_id: Id
  }
  reconcile?: { tasks?: { task_id: Id; agent_id?: Id }[] }
  reconcile_operations?: {
    operations?: { operation_id: Id; agent_id?: Id; resource_provider_id?: Id }[]
  }
  message?: { agent_id: Id; executor_id: Id; data: Base64 }
  request?: { requests?: Request[] }
  suppress?: { roles?: string[] }
  update_framework?: {
    framework_info: FrameworkInfo
    suppressed_roles?: string[]
    offer_constraints?: {
      role_constraints?: {
        [name: string]: {
          groups?: {
            attribute_constraints?: {
              selector: {
                pseudoattribute_type?: 'UNKNOWN' | 'HOSTNAME' | 'REGION' | 'ZONE'
                attribute_name?: string
              }
              predicate: {
                exists?: Unread
                not_exists?: Unread
                text_equals?: { value: string }
                text_not_equals?: { value: string }
                text_matches?: { regex: string }
                text_not_matches?: { regex: string }
              }
            }[]
          }[]
        }
      }
    }
  }
}

export interface SchedulerEvent {
  type?:
    | 'UNKNOWN'
    | 'SUBSCRIBED'
    | 'OFFERS'
    | 'INVERSE_OFFERS'
    | 'RESCIND'
    | 'RESCIND_INVERSE_OFFER'
    | 'UPDATE'
    | 'UPDATE_OPERATION_STATUS'
    | 'MESSAGE'
    | 'FAILURE'
    | 'ERROR'
    | 'HEARTBEAT'
  subscribed?: { framework_id: Id; heartbeat_interval_seconds?: number; master_info?: MasterInfo }
  offers?: { offers?: Offer[] }
  inverse_offers?: { inverse_offers?: Unread[] }
  rescind?: { offer_id: Id }
  rescind_inverse_offer?: { inverse_offer_id: Id }
  update?: { status: TaskStatus }
  update_operation_status?: { status: OperationStatus }
  message?: { agent_id: Id; executor_id: Id; data: Base64 }
  failure?: { agent_id?: Id; executor_id?: Id; status?: number }
  error?: { message: string }
}
