/** How programs on a node reach services. With `nftables` the kernel forwards what it can, and the proxy the rest. */
export type ServicePath = 'nftables' | 'proxy' | 'host-ports'
