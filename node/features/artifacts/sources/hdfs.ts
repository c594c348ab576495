/**
 * Files in an HDFS of this cluster: `hdfs://NAME/PATH`. They are read by WebHDFS, from the name node to which the
 * service NAME leads now. The agent looks that up itself, because its machine need not know the names of services.
 */
import type { EndpointView } from '../../../../protocol/contract/service.ts'
import type { Location } from './download.ts'
import { ArtifactFailure } from './failure.ts'

type Endpoint = Pick<EndpointView, 'host' | 'port' | 'listen' | 'healthy'>

/** Resolves with undefined if there is no such service. */
export type FindService = (
  name: string,
) => Promise<{ readonly endpoints: readonly Endpoint[] } | undefined>

const webHdfsPort = 9870

export async function locateHdfs(source: string, findService?: FindService): Promise<Location> {
  const [, name = '', path = ''] = /^hdfs:\/\/([^/:]+)[^/]*(.*)/.exec(source) ?? []
  // As in DNS, `hdfs.shop` is the service `hdfs` in the folder `shop`.
  const service = name.split('.').reverse().join('/')
  const found = await findService?.(service)
  if (found === undefined)
    throw new ArtifactFailure(
      'artifact-unreachable',
      `there is no service ${service}: correct the source, or run \`starling install hdfs --as ${service}\``,
    )
  const active = found.endpoints.find(({ healthy, listen }) => healthy && listen === webHdfsPort)
  if (active === undefined)
    throw new ArtifactFailure(
      'artifact-unreachable',
      `${service} has no active name node: \`starling status ${service}\` says why`,
    )
  const host = active.host.includes(':') ? `[${active.host}]` : active.host
  const escaped = path.split('/').map(encodeURIComponent).join('/')
  const url = `http://${host}:${active.port}/webhdfs/v1${escaped}?op=OPEN`
  const advice =
    'name one file that everybody may read; the option mount of hdfs gives whole directories'
  return { url, isInCluster: true, advice }
}
