/** Answers `kubectl auth can-i` by the same rules by which requests are decided. */
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { currentResources } from '../kinds/resources.ts'
import type { Fields } from '../objects/object.ts'
import { objectionTo } from './authorize.ts'

const reads = ['get', 'list', 'watch']
const writes = ['create', 'update', 'patch', 'delete', 'deletecollection']

export function accessReview(grant: Grant, { resourceAttributes: asked }: Fields): Fields {
  if (asked === undefined) return { allowed: true }
  const plural = asked.resource ?? '*'
  const known = currentResources.find((each) => each.plural === plural)
  // Whoever asks about all kinds also asks about those that only admins may write.
  const isGlobal = known === undefined || known.isGlobal === true
  const reason = objectionTo(grant, {
    ...{ isWrite: !reads.includes(asked.verb), plural, isGlobal },
    namespace: (!isGlobal && asked.namespace) || undefined,
    ...{ name: asked.name || undefined, subresource: asked.subresource || undefined },
  })
  return reason === undefined ? { allowed: true } : { allowed: false, reason }
}

export function rulesReview(grant: Grant, { namespace }: Fields): Fields {
  const may = (verb: string, name: string): boolean => {
    const [resource, subresource] = name.split('/')
    return accessReview(grant, { resourceAttributes: { verb, resource, subresource, namespace } })
      .allowed
  }
  const all = may('create', '*')
    ? ['*']
    : [...currentResources.map(({ plural }) => plural), 'pods/log', 'pods/exec']
  const rules = all.map((name) => ({
    verbs: name === '*' ? ['*'] : [...reads, ...writes].filter((verb) => may(verb, name)),
    ...{ apiGroups: ['*'], resources: [name] },
  }))
  return {
    resourceRules: rules.filter(({ verbs }) => verbs.length > 0),
    nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['*'] }],
    incomplete: false,
  }
}
