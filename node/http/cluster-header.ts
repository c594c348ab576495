/** The response header with the name of the cluster key. Clients see by it that their cache is of another cluster. */
export const clusterHeader = 'starling-cluster'
