/**
 * Asks the metadata service of DigitalOcean, and lists droplets. A droplet has no credentials of its own, so the list
 * takes a token from the environment. The metadata service does not tell the size, and there are no zones and no spot
 * machines.
 */
import { having, many, maybe, unlimitedText } from '../../base/json/shapes.ts'
import { JoinFailure } from '../../cluster/network/join/problem.ts'
import type { Cloud } from './cloud.ts'
import { ask, readAnswer, type Service } from './request.ts'

const metadata: Service = {
  name: 'the DigitalOcean metadata service',
  advice: 'check that this machine is a droplet',
  isMetadata: true,
}

const api: Service = {
  name: 'the DigitalOcean API',
  advice: 'give the agent a token with the scope droplet:read in DIGITALOCEAN_TOKEN',
  isMetadata: false,
}

const networkSchema = having({ type: unlimitedText, ip_address: unlimitedText })
const dropletSchema = having({
  status: unlimitedText,
  networks: maybe(having({ v4: maybe(many(networkSchema)) })),
})
const pageSchema = having({
  droplets: many(dropletSchema),
  links: maybe(having({ pages: maybe(having({ next: maybe(unlimitedText) })) })),
})

export const digitalOcean: Cloud = {
  async describe() {
    const base = process.env.DIGITALOCEAN_METADATA_URL ?? 'http://169.254.169.254'
    return { region: await ask(metadata, `${base}/metadata/v1/region`) }
  },

  async *machinesWith(tag) {
    const { DIGITALOCEAN_TOKEN: token, DIGITALOCEAN_API_URL: given } = process.env
    if (!token) throw new JoinFailure('there is no token for the DigitalOcean API', api.advice)
    const base = (given ?? 'https://api.digitalocean.com').replace(/\/$/, '')
    const url = `${base}/v2/droplets?tag_name=${encodeURIComponent(tag)}&per_page=200`
    const headers = { authorization: `Bearer ${token}` }
    for (let page = 1; ; page++) {
      const { addresses, next } = readDroplets(await ask(api, `${url}&page=${page}`, { headers }))
      yield addresses
      if (next === undefined) return
    }
  },
}

export function readDroplets(body: string) {
  const { droplets, links } = readAnswer(api, body, pageSchema)
  const addresses = droplets
    .filter(({ status }) => status === 'active')
    .flatMap(({ networks }) => networks?.v4?.find(({ type }) => type === 'private') ?? [])
    .map((network) => network.ip_address)
  return { addresses, next: links?.pages?.next }
}
