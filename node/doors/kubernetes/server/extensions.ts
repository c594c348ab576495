/** What is served beside the objects: questions that are answered and not stored. Discovery lists this table. */

import type { Fields } from '../objects/object.ts'
import { checkFields } from '../schema/check.ts'
import { type Asked, bodyOf } from './call.ts'
import { metrics } from './metrics.ts'

export interface Extension {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  readonly isGlobal?: boolean
  readonly verbs: readonly string[]
  /** By HTTP method. Each returns the body of the answer. */
  readonly handlers: { readonly [method: string]: (asked: Asked) => unknown }
}

/** Whoever gets as far as asking may do everything, because the API knows only one kind of token for people. */
function review(apiVersion: string, kind: string, status: Fields): Extension {
  const POST = (asked: Asked) => {
    const { object } = checkFields({ apiVersion, kind }, bodyOf(asked), 'Ignore')
    asked.reply.code(201)
    return { ...object, apiVersion, kind, status }
  }
  return {
    apiVersion,
    kind,
    plural: `${kind.toLowerCase()}s`,
    isGlobal: true,
    verbs: ['create'],
    handlers: { POST },
  }
}

const all = ['*']

export const extensions: readonly Extension[] = [
  ...metrics,
  review('authorization.k8s.io/v1', 'SelfSubjectAccessReview', { allowed: true }),
  review('authorization.k8s.io/v1', 'SelfSubjectRulesReview', {
    resourceRules: [{ verbs: all, apiGroups: all, resources: all }],
    nonResourceRules: [{ verbs: all, nonResourceURLs: all }],
    incomplete: false,
  }),
  review('authentication.k8s.io/v1', 'SelfSubjectReview', {
    userInfo: { username: 'starling', groups: ['system:authenticated'] },
  }),
]
