/**
 * Asks the metadata service of DigitalOcean, and lists droplets. A droplet has no credentials of its own, so the list
 * takes a token from the environment. The metadata service does not tell the size, and there are no zones and no spot
 * machines.
 */
import { JoinFailure } from '../network/join/problem.ts'
import type { Cloud } from './cloud.ts'
import { ask, askJson, type Service } from './request.ts'

const metadata: Service = {
  name: 'the metadata service of DigitalOcean',
  advice: 'see that this machine is a droplet',
  isMetadata: true,
}

const api: Service = {
  name: 'the API of DigitalOcean',
  advice: 'give the agent a token with the scope droplet:read in DIGITALOCEAN_TOKEN',
  isMetadata: false,
}

interface Page {
  readonly droplets: readonly {
    readonly status: string
    readonly networks: { readonly v4?: readonly { type: string; ip_address: string }[] }
  }[]
  readonly links?: { readonly pages?: { readonly next?: string } }
}

export const digitalOcean: Cloud = {
  async describe() {
    const base = process.env.DIGITALOCEAN_METADATA_URL ?? 'http://169.254.169.254'
    return { region: await ask(metadata, `${base}/metadata/v1/region`) }
  },

  async *machinesWith(tag) {
    const { DIGITALOCEAN_TOKEN: token, DIGITALOCEAN_API_URL: given } = process.env
    if (!token) throw new JoinFailure('there is no token for the API of DigitalOcean', api.advice)
    const base = (given ?? 'https://api.digitalocean.com').replace(/\/$/, '')
    const url = `${base}/v2/droplets?tag_name=${encodeURIComponent(tag)}&per_page=200`
    const headers = { authorization: `Bearer ${token}` }
    for (let page = 1; ; page++) {
      const { droplets, links } = await askJson<Page>(api, `${url}&page=${page}`, { headers })
      yield droplets
        .filter(({ status }) => status === 'active')
        .flatMap(({ networks }) => networks.v4?.find(({ type }) => type === 'private') ?? [])
        .map((network) => network.ip_address)
      if (links?.pages?.next === undefined) return
    }
  },
}
