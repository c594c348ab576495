/**
 * The proxy of services connects to this machine's loopback from this address of its own. So the API can tell what the
 * proxy passes on, which may come from anywhere, from what programs of this machine ask.
 */
export const proxySource = '127.96.0.1'

export function isProxied(remoteAddress: string | undefined): boolean {
  return remoteAddress === proxySource || remoteAddress === `::ffff:${proxySource}`
}

/** An agent that passes a request on to another one names itself in this header. */
export const forwardedHeader = 'x-starling-forwarded-by'

/**
 * The group of the service proxy and the ingress under an agent of root. Network policies trust its connections. No
 * distribution gives the number out.
 */
export const proxyGroup = 65_529
