/** What the rules of a role allow. The source is `pkg/apis/rbac/v1/evaluation_helpers.go` of Kubernetes. */

export interface Rule {
  readonly verbs?: readonly string[]
  readonly apiGroups?: readonly string[]
  readonly resources?: readonly string[]
  readonly resourceNames?: readonly string[]
  readonly nonResourceURLs?: readonly string[]
}

/** What somebody wants to do, as in a SelfSubjectAccessReview. */
export interface Wish {
  readonly verb: string
  readonly group: string
  readonly plural: string
  readonly subresource?: string | undefined
  /** Whether the kind is in no namespace. */
  readonly isGlobal: boolean
  /** It is undefined for the whole cluster. A Namespace is in itself. */
  readonly namespace?: string | undefined
  readonly name?: string | undefined
}

export const rbacGroup = 'rbac.authorization.k8s.io'
export const readVerbs = ['get', 'list', 'watch']
export const writeVerbs = ['create', 'update', 'patch', 'delete', 'deletecollection']

export function resourceOf({ plural, subresource }: Pick<Wish, 'plural' | 'subresource'>): string {
  return subresource === undefined ? plural : `${plural}/${subresource}`
}

export function allows(rule: Rule, wish: Wish): boolean {
  const { resourceNames = [] } = rule
  const isNamed = resourceNames.length === 0 || resourceNames.includes(wish.name!)
  return isNamed && allowsSome(rule, wish)
}

/** Whether the rule allows the wish for some names at least. */
export function allowsSome({ verbs, apiGroups, resources = [] }: Rule, wish: Wish): boolean {
  const isBelowAny = wish.subresource !== undefined && resources.includes(`*/${wish.subresource}`)
  return (
    has(verbs, wish.verb) &&
    has(apiGroups, wish.group) &&
    (has(resources, resourceOf(wish)) || isBelowAny)
  )
}

/** A URL of the rule that ends with `*` stands for all that begin with it. */
export function allowsUrl(
  { verbs, nonResourceURLs = [] }: Rule,
  verb: string,
  path: string,
): boolean {
  const covers = (url: string) =>
    url === path || (url.endsWith('*') && path.startsWith(url.slice(0, -1)))
  return has(verbs, verb) && nonResourceURLs.some(covers)
}

export function has(all: readonly string[] = [], one: string): boolean {
  return all.includes('*') || all.includes(one)
}

/** These are the words of Kubernetes, which scripts look for. */
export function wishText(wish: Wish): string {
  const { verb, group, namespace } = wish
  const scope = namespace === undefined ? 'at the cluster scope' : `in the namespace "${namespace}"`
  return `${verb} resource "${resourceOf(wish)}" in API group "${group}" ${scope}`
}
