/** Shows how the nodes reach each other, for `starling nodes`, `starling mesh paths`, the doctor and the console. */
import type { Context, Feature } from '../../api/feature.ts'
import { askedMax, type NetworkMap, networkMapSchema, pathsSchema } from '../../api/network-map.ts'
import { flag, texts } from '../../http/parameter.ts'
import { route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import { gatherMap, ownPathsRoute } from './gather.ts'
import { ownPaths, type PathSources } from './own-paths.ts'

export interface PathsFeature extends Feature {
  gather(probe: boolean, signal: AbortSignal): Promise<NetworkMap>
}

const probe = flag('Test the paths now. That takes some seconds if one is broken.')

export function pathsFeature(
  { backend, view, network }: Pick<Context, 'backend' | 'view'> & Pick<PathSources, 'network'>,
  tunnelPaths: PathSources['tunnelPaths'],
): PathsFeature {
  const sources = { view, network, tunnelPaths }
  const gather: PathsFeature['gather'] = (isProbed, signal) =>
    gatherMap(backend, sources, isProbed, signal)
  return {
    gather,
    routes: [
      route({
        method: 'GET',
        path: '/v1/network',
        need: { role: 'read', subject: 'cluster' },
        summary: `List the sites and relays of the nodes, and the paths between up to ${askedMax} of them`,
        query: { probe },
        answers: { 200: { shape: { name: 'NetworkMap', schema: networkMapSchema } } },
        handle: ({ query, reply }) => gather(query.probe === true, signalOf(reply)),
      }),
      route({
        method: 'GET',
        path: ownPathsRoute,
        need: { role: 'read', subject: 'cluster' },
        summary: 'List the paths from this node to the others',
        query: { probe, to: texts('Only those to the node with this id. It may be repeated.') },
        answers: { 200: { shape: { name: 'NodePaths', schema: pathsSchema } } },
        handle: async ({ query }) => ({
          items: await ownPaths(sources, { to: query.to, probe: query.probe === true }),
        }),
      }),
    ],
  }
}
