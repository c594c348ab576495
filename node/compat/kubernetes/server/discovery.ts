/**
 * Tells clients which groups, versions and kinds there are: in the plain form, and all at once in the aggregated one.
 */
import { catalogOf } from '../custom/catalog.ts'
import type { Resource } from '../kinds/resource.ts'
import { compareVersions } from '../objects/groups.ts'
import type { Fields } from '../objects/object.ts'
import { groupOf, partsOf } from '../objects/refusals.ts'
import type { State } from '../store/state.ts'
import { type Extension, extensions } from './extensions.ts'
import { builtInResources } from './kinds.ts'
import { subresourcesOf, verbOfMethod } from './subresources.ts'

/** The entries of an APIResourceList by `apiVersion`. They are undefined for an extension API that does not answer. */
export type Listings = ReadonlyMap<string, readonly Fields[] | undefined>

function entryOf(of: Extension & Partial<Resource>): Fields {
  const { plural, kind, singular = kind.toLowerCase(), verbs, shortNames } = of
  const categories = of.isInAll ? ['all'] : of.categories
  return {
    name: plural,
    singularName: singular,
    namespaced: !of.isGlobal,
    kind,
    verbs,
    ...(shortNames && { shortNames }),
    ...(categories && { categories }),
  }
}

function entriesOf(resource: Resource): Fields[] {
  const { apiVersion, plural, kind, write, remove } = resource
  const verbs = [
    'get',
    'list',
    'watch',
    ...(write ? ['create', 'patch', 'update'] : []),
    ...(remove ? ['delete', 'deletecollection'] : []),
  ]
  const below = subresourcesOf(resource).map(({ name, kind: own, handlers }) => ({
    name: `${plural}/${name}`,
    singularName: '',
    namespaced: !resource.isGlobal,
    kind: own?.kind ?? kind,
    verbs: Object.keys(handlers).map((method) => verbOfMethod[method]),
    ...(own && own.apiVersion !== apiVersion && partsOf(own.apiVersion)),
  }))
  return [entryOf({ ...resource, verbs: verbs.sort(), handlers: {} }), ...below]
}

const builtIn = new Map<string, Fields[]>()
for (const each of [...builtInResources, ...extensions]) {
  const entries = 'handlers' in each ? [entryOf(each)] : entriesOf(each)
  builtIn.set(each.apiVersion, [...(builtIn.get(each.apiVersion) ?? []), ...entries])
}

const outdated = builtInResources.filter((each) => each.isOutdated).map((each) => each.apiVersion)

function customEntries(state: State, apiVersion: string): Fields[] | undefined {
  const versions = catalogOf(state).served.get(apiVersion)
  return versions && [...versions.values()].flatMap(({ resource }) => entriesOf(resource))
}

/** `/api/v1`, or `/apis/apps/v1`. Undefined if there is no such version. */
export function resourceList(state: State, groupVersion: string): Fields | undefined {
  const resources = builtIn.get(groupVersion) ?? customEntries(state, groupVersion)
  return resources && { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources }
}

/** Returns the versions of each group, the preferred one first. Built-in groups come first, so that their names win. */
function versionsByGroup(state: State, proxied: readonly string[]): Map<string, string[]> {
  const added = [...new Set([...catalogOf(state).served.keys(), ...proxied])].sort((a, b) => {
    const [left, right] = [partsOf(a), partsOf(b)]
    if (left.group !== right.group) return left.group < right.group ? -1 : 1
    return compareVersions(left.version, right.version)
  })
  return Map.groupBy([...builtIn.keys(), ...added], groupOf)
}

function plainGroup(name: string, all: readonly string[]): Fields {
  const versions = all.map((groupVersion) => ({
    groupVersion,
    version: partsOf(groupVersion).version,
  }))
  return { name, versions, preferredVersion: versions[0] }
}

/** `/api`, `/apis`, or `/apis/apps`. Undefined for any other path. `proxied` are the versions of APIServices. */
export function groupList(
  state: State,
  path: string,
  proxied: readonly string[],
): Fields | undefined {
  const [, root, name] = /^\/(apis?)(?:\/([^/]+))?\/?$/.exec(path) ?? []
  if (root === 'api' && name === undefined)
    return { kind: 'APIVersions', versions: ['v1'], serverAddressByClientCIDRs: [] }
  if (root !== 'apis') return undefined
  const groups = versionsByGroup(state, proxied)
  if (name !== undefined)
    return groups.has(name)
      ? { kind: 'APIGroup', apiVersion: 'v1', ...plainGroup(name, groups.get(name)!) }
      : undefined
  const named = [...groups].filter(([group]) => group !== '')
  return {
    kind: 'APIGroupList',
    apiVersion: 'v1',
    groups: named.map((each) => plainGroup(...each)),
  }
}

/** Returns the media type of the aggregated form, if the client asks for that. */
export function aggregatedType(accept = ''): string | undefined {
  return /application\/json;g=apidiscovery\.k8s\.io;v=(?:v2|v2beta1);as=APIGroupDiscoveryList/.exec(
    accept,
  )?.[0]
}

/** `remote` is undefined for `/api`, which has only the core group. */
export function aggregatedList(state: State, type: string, remote: Listings | undefined): Fields {
  const versionOf = (apiVersion: string): Fields => {
    const entries = remote?.has(apiVersion)
      ? remote.get(apiVersion)
      : resourceList(state, apiVersion)!.resources
    return {
      version: partsOf(apiVersion).version,
      freshness: entries === undefined ? 'Stale' : 'Current',
      resources: aggregatedResources(apiVersion, entries ?? []),
    }
  }
  const items = [...versionsByGroup(state, [...(remote?.keys() ?? [])])]
    .filter(
      ([name, [first]]) => (name === '') === (remote === undefined) && !outdated.includes(first!),
    )
    .map(([name, versions]) => ({ metadata: { name }, versions: versions.map(versionOf) }))
  const apiVersion = `apidiscovery.k8s.io/${type.includes('v2beta1') ? 'v2beta1' : 'v2'}`
  return { kind: 'APIGroupDiscoveryList', apiVersion, metadata: {}, items }
}

/** An extension API may list a subresource without its resource, as `pods/requests` of custom metrics. */
function aggregatedResources(apiVersion: string, entries: readonly Fields[]): Fields[] {
  const kindOf = ({ group, version, kind }: Fields): Fields => ({
    ...(version ? { group: group ?? '', version } : partsOf(apiVersion)),
    kind,
  })
  return [...Map.groupBy(entries, ({ name }) => name.split('/')[0])].map(([resource, all]) => {
    const own = all.find(({ name }) => name === resource)
    const { singularName = '', verbs = [], shortNames, categories } = own ?? {}
    return {
      resource,
      singularResource: singularName,
      responseKind: own ? kindOf(own) : { group: '', version: '', kind: '' },
      scope: all[0]!.namespaced ? 'Namespaced' : 'Cluster',
      verbs,
      ...(shortNames && { shortNames }),
      ...(categories && { categories }),
      subresources: all
        .filter((each) => each !== own)
        .map((each) => ({
          subresource: each.name.slice(resource.length + 1),
          responseKind: kindOf(each),
          verbs: each.verbs,
        })),
    }
  })
}
