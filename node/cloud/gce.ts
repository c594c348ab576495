/**
 * Asks the metadata service of Google Compute Engine, and lists the project's instances with the service account of
 * this one. The variables that name other endpoints are those of Google's own tools.
 */
import type { Cloud } from './cloud.ts'
import { ask, askJson, type Service } from './request.ts'

const metadata: Service = {
  name: 'the metadata service of GCE',
  advice: 'see that this is an instance of Compute Engine, and that it has a service account',
  isMetadata: true,
}

const api: Service = {
  name: 'the API of Compute Engine',
  advice:
    "give the instance's service account compute.instances.list and the scope compute.readonly",
  isMetadata: false,
}

interface Instance {
  readonly tags?: { readonly items?: readonly string[] }
  readonly networkInterfaces?: readonly { readonly networkIP?: string }[]
}

interface Page {
  /** The instances are listed by zone. */
  readonly items?: { readonly [zone: string]: { readonly instances?: readonly Instance[] } }
  readonly nextPageToken?: string
}

export const gce: Cloud = {
  async describe() {
    // Zones and types are told as paths, such as `projects/7/zones/europe-west4-a`.
    const nameAt = async (path: string) => (await read(path)).split('/').at(-1)!
    const zone = await nameAt('instance/zone')
    const isSpot = (await read('instance/scheduling/preemptible')) === 'TRUE'
    const isEnding = async () => (await read('instance/preempted')) === 'TRUE'
    return {
      region: zone.replace(/-[^-]+$/, ''),
      zone,
      type: await nameAt('instance/machine-type'),
      ...(isSpot && { spot: { noticeMs: 30_000, isEnding } }),
    }
  },

  async *machinesWith(tag) {
    const given = process.env.CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE
    const base = (given ?? 'https://compute.googleapis.com/compute/v1').replace(/\/$/, '')
    const url = `${base}/projects/${await read('project/project-id')}/aggregated/instances`
    const { access_token } = JSON.parse(await read('instance/service-accounts/default/token'))
    const headers = { authorization: `Bearer ${access_token}` }
    const query = new URLSearchParams({
      ...{ filter: 'status = RUNNING', maxResults: '200', returnPartialSuccess: 'true' },
      fields: 'nextPageToken,items/*/instances(tags/items,networkInterfaces/networkIP)',
    })
    for (;;) {
      const { items = {}, nextPageToken } = await askJson<Page>(api, `${url}?${query}`, { headers })
      yield Object.values(items)
        .flatMap(({ instances = [] }) => instances)
        .filter(({ tags }) => tags?.items?.includes(tag))
        .flatMap(({ networkInterfaces }) => networkInterfaces?.[0]?.networkIP ?? [])
      if (nextPageToken === undefined) return
      query.set('pageToken', nextPageToken)
    }
  },
}

function read(path: string): Promise<string> {
  const host = process.env.GCE_METADATA_HOST ?? '169.254.169.254'
  const headers = { 'metadata-flavor': 'Google' }
  return ask(metadata, `http://${host}/computeMetadata/v1/${path}`, { headers })
}
