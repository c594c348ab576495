/**
 * The records that restrict connections: network policies, which select jobs of one folder by their labels, and
 * isolated folders. A restriction with an unknown field cannot be enforced, so these schemas keep none.
 */
import { described, type Infer, list, object, withDefault } from '../base/schema.ts'
import { folderPatternSchema, requirementsSchema, ruleFields } from './job/network.ts'

export const networkPolicySchema = object({
  match: described(
    'The policy applies to the jobs of its folder whose labels meet all of these conditions.',
    requirementsSchema,
  ),
  ...ruleFields,
})

export type NetworkPolicy = Infer<typeof networkPolicySchema>

/** A policy that a later release has written may mean anything, so it counts as one that closes its whole folder. */
export const unreadablePolicy: NetworkPolicy = { match: [], ingress: [], egress: [] }

export const isolationSchema = object({
  allow: described(
    'Other folders whose jobs may connect, each with its subfolders.',
    withDefault(list(folderPatternSchema, 63), []),
  ),
})

export type Isolation = Infer<typeof isolationSchema>

/** No folder can have this name. In the key of a policy it stands for the jobs that are in no folder. */
export const topFolder = 'default'
