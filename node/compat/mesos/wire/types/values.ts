/** The small messages that all others are made of. */

/** Frameworks, offers, agents, tasks, executors and operations all have ids of this form. */
export interface Id {
  value: string
}

export type Base64 = string

/** A message whose fields Starling does not look at. */
export type Unread = { [field: string]: unknown }

export interface Uuid {
  value: Base64
}

export interface Scalar {
  value: number
}

export interface Ranges {
  range?: { begin: number; end: number }[]
}

export interface Labels {
  labels?: Label[]
}

export interface Label {
  key: string
  value?: string
}

export interface Parameter {
  key: string
  value: string
}

export interface Parameters {
  parameter?: Parameter[]
}

export interface DurationInfo {
  nanoseconds: number
}

export interface TimeInfo {
  nanoseconds: number
}

export interface Address {
  hostname?: string
  ip?: string
  port: number
}

export interface Url {
  scheme: string
  address: Address
  path?: string
  query?: Parameter[]
  fragment?: string
}

export interface Attribute {
  name: string
  type: 'SCALAR' | 'RANGES' | 'SET' | 'TEXT'
  scalar?: Scalar
  ranges?: Ranges
  set?: { item?: string[] }
  text?: { value: string }
}

export interface DomainInfo {
  fault_domain?: { region: { name: string }; zone: { name: string } }
}

export interface Secret {
  type?: 'UNKNOWN' | 'REFERENCE' | 'VALUE'
  reference?: { name: string; key?: string }
  value?: { data: Base64 }
}

export interface Credential {
  principal: string
  secret?: string
}

export interface Image {
  type: 'APPC' | 'DOCKER'
  appc?: { name: string; id?: string; labels?: Labels }
  docker?: { name: string; credential?: Credential; config?: Secret }
  cached?: boolean
}
