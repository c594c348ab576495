/** What is served beside the objects: questions that are answered and not stored. Discovery lists this table. */

import { type Caller, callerOf } from '../../../api/auth/caller.ts'
import type { Resource } from '../kinds/resource.ts'
import type { Fields } from '../objects/object.ts'
import { checkFields } from '../schema/check.ts'
import type { State } from '../store/state.ts'
import { type Asked, bodyOf } from './call.ts'
import { localReview, subjectReview, tokenReview } from './delegated-reviews.ts'
import { metrics } from './metrics.ts'
import { accessReview, rulesReview, selfReview } from './reviews.ts'

export interface Extension
  extends Pick<Resource, 'apiVersion' | 'kind' | 'plural' | 'isGlobal' | 'shortNames'> {
  readonly verbs: readonly string[]
  /** The key is the HTTP method. Each handler returns the body of the answer. */
  readonly handlers: { readonly [method: string]: (asked: Asked) => unknown }
}

function review(
  apiVersion: string,
  kind: string,
  statusOf: (state: State, caller: Caller, spec: Fields, asked: Asked) => Fields,
): Extension {
  const POST = (asked: Asked) => {
    const { object } = checkFields({ apiVersion, kind }, bodyOf(asked), 'Ignore')
    asked.reply.code(201)
    return {
      ...object,
      apiVersion,
      kind,
      status: statusOf(
        asked.store.state(),
        callerOf(asked.request),
        (object as Fields).spec ?? {},
        asked,
      ),
    }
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

export const extensions: readonly Extension[] = [
  ...metrics,
  review('authorization.k8s.io/v1', 'SelfSubjectAccessReview', accessReview),
  review('authorization.k8s.io/v1', 'SelfSubjectRulesReview', rulesReview),
  review('authentication.k8s.io/v1', 'SelfSubjectReview', selfReview),
  review('authentication.k8s.io/v1', 'TokenReview', tokenReview),
  review('authorization.k8s.io/v1', 'SubjectAccessReview', subjectReview),
  {
    ...review('authorization.k8s.io/v1', 'LocalSubjectAccessReview', localReview),
    isGlobal: false,
  },
]
