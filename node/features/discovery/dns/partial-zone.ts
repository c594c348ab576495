/** DNS on a node that has not caught up. It asks the agent for services, and never says that one does not exist. */
import { domain, serviceOfLabels } from '../../../tasks/services/full-names.ts'
import type { NameTable } from '../table.ts'
import { mesosDomain, publicDomains, virtualDomain, withoutKubernetes } from './answers.ts'
import { labelsIn, type Query, rcodes } from './query.ts'
import { type Asked, isTruncated, writeReply } from './reply.ts'

const clusterDomains = [domain, mesosDomain, virtualDomain, 'svc', 'svc.cluster.local']
/** A and SRV. An empty answer of another type is right for every service. */
const endpointTypes = [1, 33]

/** Returns the service that the name may stand for, if there is one. `folder` is that of the resolver. */
export function servicesMeant({ name }: Pick<Query, 'name'>, folder: string): string[] {
  const all = labelsIn(name)
  const labels = ['_tcp', '_udp'].includes(all[1] ?? '') ? all.slice(2) : all
  const last = labels.at(-1)
  if (last === undefined || !labels.every((label) => /^[\w-]+$/.test(label))) return []
  if (last === domain) return labels.at(-2) === 'service' ? serviceAt(labels.slice(0, -2)) : []
  if (labels.length === 1) return [`${folder && `${folder}/`}${last.replaceAll('_', '-')}`]
  if (publicDomains.includes(last)) return []
  const short = withoutKubernetes(labels)
  return serviceAt(short.at(-1) === 'default' ? short.slice(0, -1) : short)
}

function serviceAt(labels: readonly string[]): string[] {
  return labels.length === 1 || labels.length === 2 ? [serviceOfLabels(labels.join('.'))] : []
}

/** Returns the names of the services that have an instance. */
export function servedIn({ services }: NameTable): Set<string> {
  const served = services.filter(({ ports, udpPorts = {} }) =>
    [...Object.values(ports), ...Object.values(udpPorts)].some((each) => each.length > 0),
  )
  return new Set(served.map(({ name }) => name))
}

/** Clients cache a denial, and retry after SERVFAIL. */
export function withoutDenial(reply: Buffer, asked: Asked, mayBeService: boolean): Buffer {
  const name = labelsIn(asked.query.name).join('.')
  if (!mayBeService && !clusterDomains.some((each) => name.endsWith(`.${each}`))) return reply
  const isEmpty =
    reply.readUInt16BE(6) === 0 && !isTruncated(reply) && endpointTypes.includes(asked.query.type)
  const isDenial = isEmpty || (reply[3]! & 15) === rcodes.noSuchName
  return isDenial ? writeReply(asked, [], rcodes.failed) : reply
}
