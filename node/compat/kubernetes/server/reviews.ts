/** Answers `kubectl auth can-i` and `whoami` by the same rules by which requests are decided. */
import type { Grant } from '../../../../protocol/records/access-token.ts'
import type { Fields } from '../objects/object.ts'
import { groupsOf } from '../rbac/bindings.ts'
import { boundRules, isByRole, objectionTo, seesNamespace } from '../rbac/decide.ts'
import { type Rule, resourceOf, type Wish } from '../rbac/rules.ts'
import type { State } from '../store/state.ts'
import { userNameOf } from './authorize.ts'
import { wishesIn } from './escalation.ts'

/** Every token may read these, and no binding opens another path. */
const openUrls = [
  '/api',
  '/api/*',
  '/apis',
  '/apis/*',
  '/healthz',
  '/openapi/*',
  '/readyz',
  '/version',
]

export function accessReview(state: State, grant: Grant, spec: Fields): Fields {
  if (spec.resourceAttributes === undefined) {
    const { path = '', verb } = spec.nonResourceAttributes ?? {}
    const isOpen = openUrls.includes(path.replace(/^(\/\w+\/).+/, '$1*')) && verb === 'get'
    return { allowed: isOpen || isByRole(grant, { verb, group: '', plural: path, isGlobal: true }) }
  }
  const reason = objectionTo(state, grant, wishIn(state, spec.resourceAttributes))
  return reason === undefined ? { allowed: true } : { allowed: false, reason }
}

/** kubectl names its namespace also where it asks about a kind that is in none. */
function wishIn(
  state: State,
  { verb = '*', group = '', resource: plural = '*', ...rest }: Fields,
): Wish {
  const [name, subresource] = [rest.name || undefined, rest.subresource || undefined]
  const isGlobal =
    state.served.find((each) => each.plural === plural && each.group === group)?.isGlobal ??
    !rest.namespace
  const within = isGlobal ? undefined : rest.namespace || undefined
  const namespace = plural === 'namespaces' ? name : within
  return { verb, group, plural, subresource, isGlobal, namespace, name }
}

export function rulesReview(state: State, grant: Grant, { namespace }: Fields): Fields {
  const bound = seesNamespace(grant, namespace ?? '') ? boundRules(state, grant, namespace) : []
  return {
    resourceRules: [
      ...rulesOfRole(state, grant, namespace),
      ...bound.filter(({ resources }) => resources !== undefined),
    ],
    nonResourceRules: [{ verbs: ['get'], nonResourceURLs: openUrls }],
    incomplete: false,
  }
}

/** Says with rules what the role of the token allows, and what everybody may do. */
function rulesOfRole(state: State, grant: Grant, namespace: string): Rule[] {
  const isAllowed = (wish: Wish) =>
    wish.plural.startsWith('selfsubject') ||
    (isByRole(grant, wish) && objectionTo(state, grant, wish) === undefined)
  if (isAllowed({ verb: '*', group: '*', plural: '*', isGlobal: true }))
    return [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }]
  const all = [...wishesIn(state, namespace), ...state.served.filter(({ isGlobal }) => isGlobal)]
  const byResource = Map.groupBy(
    all.filter(isAllowed),
    (each) => `${each.group} ${resourceOf(each)}`,
  )
  return [...byResource.values()].map((wishes) => ({
    verbs: [...new Set(wishes.map(({ verb }) => verb))],
    ...{ apiGroups: [wishes[0]!.group], resources: [resourceOf(wishes[0]!)] },
  }))
}

export const roleKey = 'starling/role'
export const foldersKey = 'starling/folders'

export function selfReview(_: State, grant: Grant): Fields {
  return { userInfo: userInfoOf(grant) }
}

export function userInfoOf(grant: Grant): Fields {
  const extra = { [roleKey]: [grant.role], [foldersKey]: grant.folders ?? ['*'] }
  return { username: userNameOf(grant), groups: groupsOf(grant), extra }
}
