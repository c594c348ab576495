/** The full names in DNS of what is in the cluster. docs/guides/service-discovery.md has examples. */
import { folderOf } from '../../../protocol/records/job/job-id.ts'

export const domain = 'starling'
const labelLengthMax = 63

/** `name` has the folder in it, as in `shop/db`. */
export function serviceName(name: string): string {
  return `${labelsOf(name)}.service.${domain}`
}

/** `0.kafka.job.starling` */
export function slotName(job: string, slot: string): string {
  return `${slot}.${labelsOf(job)}.job.${domain}`
}

/** `pg-0.db.shop.svc.cluster.local`. Programs that ask for the members of a service expect the form of Kubernetes. */
export function memberName(member: string, service: string): string {
  return `${member}.${labelsOf(service)}${service.includes('/') ? '' : '.default'}.svc.cluster.local`
}

export function nodeName(name: string): string {
  return `${toLabel(name)}.node.${domain}`
}

/** `cart.shop` for the job, or the service, `shop/cart`. */
export function labelsOf(id: string): string {
  const last = toLabel(id.slice(id.lastIndexOf('/') + 1))
  const folder = folderLabel(folderOf(id))
  return folder === '' ? last : `${last}.${folder}`
}

/** The inverse of `labelsOf`, unless the name had to be changed for DNS. */
export function serviceOfLabels(labels: string): string {
  const [last = '', folder] = labels.split('.')
  return folder === undefined ? last : `${folder.replaceAll('--', '/')}/${last}`
}

export function folderLabel(folder: string): string {
  return toLabel(folder.replaceAll('/', '--'))
}

/** Mesos-DNS calls the application `/shop/cart` of Marathon `cart-shop`. */
export function mesosLabel(id: string): string {
  return toLabel(id.split('/').reverse().join('-'))
}

/** Other signs are possible in the name of a node, and not in that of a host. */
export function toLabel(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '-')
    .slice(0, labelLengthMax)
}

/** The name of a node's mesh address. */
export function meshName(node: string): string {
  return `${toLabel(node)}.mesh.${domain}`
}
