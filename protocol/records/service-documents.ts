/**
 * The two kinds of documents by which the core routes. With them a compatibility API defines a service that no job
 * offers, and puts single instances into a service or takes them out. Neither changes a job, so nothing restarts.
 *
 * They are documents and no records of their own, so that they are written in one batch with the objects that they come
 * from. Older agents replicate them and route by the jobs alone.
 */
import { limits } from '../base/limits.ts'
import {
  boolean,
  check,
  type Infer,
  integer,
  list,
  natural,
  object,
  optional,
  type Schema,
  text,
} from '../base/schema.ts'

const open = { keepUnknown: true }
const portNumber = integer(1, 65_535)
const id = text({ min: 1, max: limits.keyLength })
const dnsLabel = text({ min: 1, max: 63, pattern: /^[a-z0-9-]+$/, hint: 'must be a DNS label' })

export const servicePortsMax = 64
export const targetsMax = 1000
export const servicesPerInstanceMax = 64

/** `listen` is at the address of the service, and `port` is where the program listens. */
const portMapping = object(
  { listen: portNumber, port: portNumber, isUdp: optional(boolean()) },
  open,
)

export type PortMapping = Infer<typeof portMapping>

/** It has `job` and `allocation` if it is an instance, and `host` otherwise. */
const target = object(
  {
    job: optional(id),
    allocation: optional(id),
    host: optional(text({ max: 45 })),
    /** Its name below that of a headless service. */
    name: optional(dnsLabel),
    isReady: boolean(),
    ports: list(portMapping, servicePortsMax),
  },
  open,
)

export type ServiceTarget = Infer<typeof target>

const serviceDocument = object(
  {
    /** Of two names that ask for one address, the older one gets it. */
    born: natural,
    /** In the usual range. Left out if it is the hash of the name. */
    address: optional(
      text({
        max: 15,
        pattern: /^10\.(9[6-9]|10[0-3])(\.\d{1,3}){2}$/,
        hint: 'must be in 10.96/13',
      }),
    ),
    ports: list(
      object(
        { listen: portNumber, isUdp: optional(boolean()), nodePort: optional(portNumber) },
        open,
      ),
      servicePortsMax,
    ),
    isSticky: optional(boolean()),
    /** Its name resolves to the addresses of its instances and targets. */
    isHeadless: optional(boolean()),
    targets: list(target, targetsMax),
  },
  open,
)

export type ServiceDocument = Infer<typeof serviceDocument>

const instanceDocument = object(
  {
    job: id,
    /** The services that route to the instance, although its job does not say so. Each needs a document. */
    joins: list(
      object(
        {
          service: id,
          name: optional(dnsLabel),
          evenUnhealthy: optional(boolean()),
          ports: list(portMapping, servicePortsMax),
        },
        open,
      ),
      servicesPerInstanceMax,
    ),
    /** The services of its job that do not route to it. */
    leaves: list(id, servicesPerInstanceMax),
    /** A client has deleted it while its node was unreachable. It loses against its replacement. */
    isDeleted: optional(boolean()),
  },
  open,
)

export type InstanceDocument = Infer<typeof instanceDocument>

/** The full name of the service follows, such as `shop/db`. */
export const servicePrefix = 'service:'
/** The id of the allocation follows. */
export const instancePrefix = 'instance:'

export function readServiceDocument(json: string | undefined): ServiceDocument | undefined {
  return readJson(serviceDocument, json)
}

export function readInstanceDocument(json: string | undefined): InstanceDocument | undefined {
  return readJson(instanceDocument, json)
}

/** Returns what follows the prefix in the name of a document, or undefined if it has another one. */
export function subjectOf(document: string, prefix: string): string | undefined {
  return document.startsWith(prefix) ? document.slice(prefix.length) : undefined
}

/** Another member may have written anything. That counts as no document. */
function readJson<T>(schema: Schema<T>, json: string | undefined): T | undefined {
  if (json === undefined) return undefined
  try {
    const checked = check(schema, JSON.parse(json))
    return checked.ok ? checked.value : undefined
  } catch {
    return undefined
  }
}
