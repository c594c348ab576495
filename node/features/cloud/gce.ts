/**
 * Asks the metadata service of Google Compute Engine, and lists the project's instances with the service account of
 * this one. The variables that name other endpoints are those of Google's own tools.
 */
import { having, many, mapOf, maybe, unlimitedText } from '../../base/json/shapes.ts'
import type { Cloud } from './cloud.ts'
import { ask, readAnswer, type Service } from './request.ts'

const metadata: Service = {
  name: 'the GCE metadata service',
  advice: 'check that this is a Compute Engine instance, and that it has a service account',
  isMetadata: true,
}

const api: Service = {
  name: 'the Compute Engine API',
  advice:
    "give the instance's service account compute.instances.list and the scope compute.readonly",
  isMetadata: false,
}

const tokenSchema = having({ access_token: unlimitedText })
const instanceSchema = having({
  tags: maybe(having({ items: maybe(many(unlimitedText)) })),
  networkInterfaces: maybe(many(having({ networkIP: maybe(unlimitedText) }))),
})
const pageSchema = having({
  /** The instances are listed by zone. */
  items: maybe(mapOf(having({ instances: maybe(many(instanceSchema)) }))),
  nextPageToken: maybe(unlimitedText),
})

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
    const token = await read('instance/service-accounts/default/token')
    const { access_token } = readAnswer(metadata, token, tokenSchema)
    const headers = { authorization: `Bearer ${access_token}` }
    const query = new URLSearchParams({
      ...{ filter: 'status = RUNNING', maxResults: '200', returnPartialSuccess: 'true' },
      fields: 'nextPageToken,items/*/instances(tags/items,networkInterfaces/networkIP)',
    })
    for (;;) {
      const { addresses, next } = readZones(await ask(api, `${url}?${query}`, { headers }), tag)
      yield addresses
      if (next === undefined) return
      query.set('pageToken', next)
    }
  },
}

export function readZones(body: string, tag: string) {
  const { items = {}, nextPageToken } = readAnswer(api, body, pageSchema)
  const addresses = Object.values(items)
    .flatMap(({ instances = [] }) => instances)
    .filter(({ tags }) => tags?.items?.includes(tag))
    .flatMap(({ networkInterfaces }) => networkInterfaces?.[0]?.networkIP ?? [])
  return { addresses, next: nextPageToken }
}

function read(path: string): Promise<string> {
  const host = process.env.GCE_METADATA_HOST ?? '169.254.169.254'
  const headers = { 'metadata-flavor': 'Google' }
  return ask(metadata, `http://${host}/computeMetadata/v1/${path}`, { headers })
}
