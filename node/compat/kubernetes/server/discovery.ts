/**
 * Tells clients which groups, versions and kinds there are: in the plain form, and all at once in the aggregated one.
 */
import type { Resource } from '../kinds/resource.ts'
import { resources } from '../kinds/resources.ts'
import type { Fields } from '../objects/object.ts'
import { groupOf } from '../objects/refusals.ts'
import { extensions } from './extensions.ts'
import { subresourcesOf } from './subresources.ts'

interface Entry
  extends Pick<
    Resource,
    'apiVersion' | 'kind' | 'plural' | 'isGlobal' | 'isOutdated' | 'shortNames' | 'isInAll'
  > {
  readonly verbs: readonly string[]
  readonly below: readonly { name: string; apiVersion: string; kind: string; verbs: string[] }[]
}

const verbOfMethod: Fields = { GET: 'get', POST: 'create', PUT: 'update', PATCH: 'patch' }

function entryOf(resource: Resource): Entry {
  const { apiVersion, kind, write, remove } = resource
  const verbs = [
    'get',
    'list',
    'watch',
    ...(write ? ['create', 'patch', 'update'] : []),
    ...(remove ? ['delete', 'deletecollection'] : []),
  ]
  const below = subresourcesOf(resource).map(({ name, kind: own, handlers }) => ({
    ...{ name, apiVersion, kind, ...own },
    verbs: Object.keys(handlers).map((method) => verbOfMethod[method]),
  }))
  return { ...resource, verbs: verbs.sort(), below }
}

const entries = [
  ...resources.map(entryOf),
  ...extensions.map((each): Entry => ({ ...each, below: [] })),
]
const byVersion = Map.groupBy(entries, ({ apiVersion }) => apiVersion)
const byGroup = Map.groupBy(byVersion.keys(), groupOf)
const namedGroups = [...byGroup.keys()].filter(Boolean)
const currentGroups = namedGroups.filter((name) =>
  entries.some(({ apiVersion, isOutdated }) => groupOf(apiVersion) === name && !isOutdated),
)

function partsOf(apiVersion: string) {
  return { group: groupOf(apiVersion), version: apiVersion.slice(apiVersion.indexOf('/') + 1) }
}

function namesOf({ shortNames, isInAll }: Entry): Fields {
  return { ...(shortNames && { shortNames }), ...(isInAll && { categories: ['all'] }) }
}

/** `/api/v1`, or `/apis/apps/v1`. Undefined if there is no such version. */
export function resourceList(groupVersion: string): Fields | undefined {
  const listed = byVersion.get(groupVersion)?.flatMap((entry) => {
    const { plural, kind, verbs, below } = entry
    const namespaced = !entry.isGlobal
    const subresources = below.map((each) => ({
      ...{
        name: `${plural}/${each.name}`,
        singularName: '',
        namespaced,
        kind: each.kind,
        verbs: each.verbs,
      },
      ...(each.apiVersion !== groupVersion && partsOf(each.apiVersion)),
    }))
    return [
      {
        name: plural,
        singularName: kind.toLowerCase(),
        namespaced,
        kind,
        verbs,
        ...namesOf(entry),
      },
      ...subresources,
    ]
  })
  return listed && { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: listed }
}

function plainGroup(name: string): Fields {
  const versions = byGroup
    .get(name)!
    .map((groupVersion) => ({ groupVersion, version: partsOf(groupVersion).version }))
  return { name, versions, preferredVersion: versions[0] }
}

function aggregatedGroup(name: string): Fields {
  const versions = byGroup.get(name)!.map((apiVersion) => ({
    ...{ version: partsOf(apiVersion).version, freshness: 'Current' },
    resources: byVersion.get(apiVersion)!.map(aggregatedResource),
  }))
  return { metadata: { name }, versions }
}

function aggregatedResource(entry: Entry): Fields {
  const kindOf = ({ apiVersion, kind }: Pick<Entry, 'apiVersion' | 'kind'>) => ({
    ...partsOf(apiVersion),
    kind,
  })
  return {
    ...{
      resource: entry.plural,
      singularResource: entry.kind.toLowerCase(),
      responseKind: kindOf(entry),
    },
    ...{ scope: entry.isGlobal ? 'Cluster' : 'Namespaced', verbs: entry.verbs, ...namesOf(entry) },
    subresources: entry.below.map((each) => ({
      subresource: each.name,
      responseKind: kindOf(each),
      verbs: each.verbs,
    })),
  }
}

/** `/api`, `/apis`, or `/apis/apps`. Undefined for any other path. */
export function groupList(path: string, accept = ''): { type: string; body: Fields } | undefined {
  const type = 'application/json'
  const [, root, name] = /^\/(apis?)(?:\/([^/]+))?\/?$/.exec(path) ?? []
  if (name !== undefined)
    return root === 'apis' && byGroup.has(name)
      ? { type, body: { kind: 'APIGroup', apiVersion: 'v1', ...plainGroup(name) } }
      : undefined
  if (root === undefined) return undefined
  const [asked, version] =
    /application\/json;g=apidiscovery\.k8s\.io;v=(v2|v2beta1);as=APIGroupDiscoveryList/.exec(
      accept,
    ) ?? []
  if (asked !== undefined) {
    const items = (root === 'api' ? [''] : currentGroups).map(aggregatedGroup)
    return {
      type: asked,
      body: {
        kind: 'APIGroupDiscoveryList',
        apiVersion: `apidiscovery.k8s.io/${version}`,
        metadata: {},
        items,
      },
    }
  }
  if (root === 'api')
    return { type, body: { kind: 'APIVersions', versions: ['v1'], serverAddressByClientCIDRs: [] } }
  return {
    type,
    body: { kind: 'APIGroupList', apiVersion: 'v1', groups: namedGroups.map(plainGroup) },
  }
}
