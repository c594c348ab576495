/**
 * One local server that stands in for the metadata services and the APIs of three clouds. Like them it
 * refuses requests without their tokens and headers, and it lists one machine on each page.
 */
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'

/** A number is the status of a refusal. */
type Answer = string | number

export class FakeClouds {
  /** The addresses of the machines that have the tag. */
  tagged = ['10.0.0.1', '10.0.0.2']
  isSpot = false
  isEnding = false
  /** The APIs refuse, as if the machine had no right to list others. */
  isForbidden = false
  readonly #server = createServer(({ method, url, headers }, response) => {
    const answer = this.#answer(method!, new URL(url!, 'http://cloud'), headers)
    if (typeof answer === 'number') response.writeHead(answer).end()
    else response.end(answer)
  })

  /** Resolves with the variables that lead an agent here. */
  async start(): Promise<{ [name: string]: string }> {
    await once(this.#server.listen(0, '127.0.0.1').unref(), 'listening')
    const host = `127.0.0.1:${(this.#server.address() as AddressInfo).port}`
    const url = `http://${host}`
    return {
      ...{ AWS_EC2_METADATA_SERVICE_ENDPOINT: url, AWS_ENDPOINT_URL_EC2: url },
      ...{ GCE_METADATA_HOST: host, CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE: `${url}/compute/v1/` },
      ...{ DIGITALOCEAN_METADATA_URL: url, DIGITALOCEAN_API_URL: url, DIGITALOCEAN_TOKEN: 'do' },
      no_proxy: '127.0.0.1',
    }
  }

  #answer(method: string, { pathname, searchParams }: URL, headers: IncomingHttpHeaders): Answer {
    if (pathname === '/latest/api/token')
      return method === 'PUT' && headers['x-aws-ec2-metadata-token-ttl-seconds'] ? 'session' : 400
    if (pathname.startsWith('/latest/') && headers['x-aws-ec2-metadata-token'] !== 'session')
      return 401
    if (pathname.startsWith('/computeMetadata/') && headers['metadata-flavor'] !== 'Google')
      return 403
    if (pathname === '/') return this.#ec2(searchParams, headers)
    if (pathname === '/compute/v1/projects/shop/aggregated/instances')
      return this.#compute(searchParams, headers)
    if (pathname === '/v2/droplets') return this.#droplets(searchParams, headers)
    return this.#metadata()[pathname] ?? 404
  }

  #metadata(): { [path: string]: Answer } {
    const [aws, gce] = ['/latest/meta-data', '/computeMetadata/v1']
    const keys = { AccessKeyId: 'AKID', SecretAccessKey: 'secret', Token: 'role' }
    return {
      [`${aws}/placement/region`]: 'eu-west-1',
      [`${aws}/placement/availability-zone`]: 'eu-west-1b',
      [`${aws}/instance-type`]: 'm7g.large',
      [`${aws}/instance-life-cycle`]: this.isSpot ? 'spot' : 'on-demand',
      [`${aws}/spot/instance-action`]: this.isEnding ? '{"action":"stop"}' : 404,
      [`${aws}/iam/security-credentials/`]: 'agent',
      [`${aws}/iam/security-credentials/agent`]: JSON.stringify(keys),
      [`${gce}/project/project-id`]: 'shop',
      [`${gce}/instance/zone`]: 'projects/7/zones/europe-west4-a',
      [`${gce}/instance/machine-type`]: 'projects/7/machineTypes/e2-medium',
      [`${gce}/instance/scheduling/preemptible`]: this.isSpot ? 'TRUE' : 'FALSE',
      [`${gce}/instance/preempted`]: this.isEnding ? 'TRUE' : 'FALSE',
      [`${gce}/instance/service-accounts/default/token`]: '{"access_token":"gce"}',
      '/metadata/v1/region': 'ams3',
    }
  }

  #page(isTag: boolean, at: number) {
    const all = isTag ? this.tagged : []
    return { addresses: all.slice(at, at + 1), next: at + 1 < all.length ? `${at + 1}` : undefined }
  }

  #ec2(query: URLSearchParams, headers: IncomingHttpHeaders): Answer {
    const scope = /^AWS4-HMAC-SHA256 Credential=AKID\/\d{8}\/eu-west-1\/ec2\/aws4_request, /
    const isSigned =
      scope.test(headers.authorization!) && headers['x-amz-security-token'] === 'role'
    if (!isSigned || this.isForbidden) return 403
    const tag = `${query.get('Filter.1.Name')}=${query.get('Filter.1.Value.1')}`
    const { addresses, next } = this.#page(tag === 'tag:role=agent', Number(query.get('NextToken')))
    const second = '<item><privateIpAddress>10.9.9.9</privateIpAddress></item>'
    const reservations = addresses.map(
      (address) =>
        `<item><instancesSet><item><networkInterfaceSet>${second}</networkInterfaceSet>` +
        `<privateIpAddress>${address}</privateIpAddress></item></instancesSet></item>`,
    )
    return `<?xml version="1.0" encoding="UTF-8"?>
      <DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">
        <reservationSet>${reservations}</reservationSet>${next ? `<nextToken>${next}</nextToken>` : ''}
      </DescribeInstancesResponse>`
  }

  #compute(query: URLSearchParams, { authorization }: IncomingHttpHeaders): Answer {
    if (authorization !== 'Bearer gce' || this.isForbidden) return 403
    const { addresses, next } = this.#page(true, Number(query.get('pageToken')))
    const instances = [
      ...addresses.map((networkIP) => ({
        tags: { items: ['agent'] },
        networkInterfaces: [{ networkIP }],
      })),
      { tags: {}, networkInterfaces: [{ networkIP: '10.9.9.9' }] },
    ]
    return JSON.stringify({
      items: { 'zones/a': { instances }, 'zones/b': {} },
      nextPageToken: next,
    })
  }

  #droplets(query: URLSearchParams, { authorization }: IncomingHttpHeaders): Answer {
    if (authorization !== 'Bearer do' || this.isForbidden) return 403
    const isTag = query.get('tag_name') === 'agent'
    const { addresses, next } = this.#page(isTag, Number(query.get('page')) - 1)
    const droplet = (status: string, ip_address: string) => {
      const v4 = [
        { type: 'public', ip_address: '192.0.2.1' },
        { type: 'private', ip_address },
      ]
      return { status, networks: { v4 } }
    }
    const droplets = [
      ...addresses.map((each) => droplet('active', each)),
      droplet('off', '10.9.9.9'),
    ]
    return JSON.stringify({ droplets, links: { pages: { next } } })
  }
}
