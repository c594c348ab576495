/** What only a node of Nomad knows, such as `${NOMAD_PORT_http}`, as values and placeholders of Starling. */
import { withoutPlaceholders } from '../../../protocol/records/job/placeholder.ts'
import type { Field } from '../shared/field.ts'
import { type GroupPort, portCalled } from './ports.ts'

export interface TaskPlace {
  /** Undefined for a service of the group. */
  readonly task: Field | undefined
  readonly isContainer: boolean
  readonly ports: readonly GroupPort[]
  /** The values that the file already has, such as `NOMAD_JOB_NAME` and `NOMAD_META_team`. */
  readonly known: ReadonlyMap<string, string>
  /** The parameters that every run has, and those that it may have. */
  readonly parameters: {
    readonly required: readonly string[]
    readonly optional: readonly string[]
  }
  /** The folder of the job with a slash, or an empty text. */
  readonly folder: string
  /** The variables of `env`. They may have placeholders. */
  readonly env: ReadonlyMap<string, string>
  /** The names of those that only a template sets. */
  readonly fromTemplates: readonly string[]
  /** `filledIn` writes each of those names between two `lateMark`s. */
  readonly marksLate?: boolean
}

/** It is a noncharacter of Unicode, so no text has it. */
export const lateMark = '\uFDD0'

const placeholders = new Map([
  ['NOMAD_ALLOC_INDEX', 'slot'],
  ['NOMAD_ALLOC_ID', 'allocation'],
  ['NOMAD_SHORT_ALLOC_ID', 'instance'],
  ['node.unique.name', 'node'],
  ['attr.unique.hostname', 'node'],
  ['attr.unique.network.ip-address', 'host'],
])

const reference = /\$\{\s*([A-Za-z_][\w.-]*)\s*\}/g

export function isOfNomad(name: string): boolean {
  return /^(NOMAD_|node\.|attr\.|meta\.)/.test(name)
}

/** Returns undefined if Starling has nothing for the name. `field` gets the notes. */
export function runtimeValue(name: string, place: TaskPlace, field: Field): string | undefined {
  const [, parameter = ''] = /^NOMAD_META_(.+)$/.exec(name) ?? []
  const isParameter = (each: string): boolean =>
    each === parameter || each.toUpperCase() === parameter
  const required = place.parameters.required.find(isParameter)
  if (required !== undefined) return `{starling.parameter.${required}}`
  if (place.parameters.optional.some(isParameter))
    field.remark(`${name} does not get the value of a run. Make the parameter required.`, true)
  if (placeholders.has(name)) return `{starling.${placeholders.get(name)}}`
  return place.known.get(name) ?? portValue(name, place) ?? nodeValue(name, field)
}

function portValue(name: string, { ports, task }: TaskPlace): string | undefined {
  const [, kind, label = ''] = /^NOMAD_((?:HOST_|ALLOC_)?(?:PORT|IP|ADDR))_(.+)$/.exec(name) ?? []
  const port = kind === undefined ? undefined : portCalled(label, ports, task)
  if (port === undefined) return undefined
  const outside = `${port.host ?? `{starling.port.${port.name}}`}`
  const address = port.address ?? '{starling.host}'
  if (kind === 'HOST_PORT') return outside
  if (kind!.endsWith('PORT')) return `${port.inside ?? outside}`
  return kind!.endsWith('IP') ? address : `${address}:${outside}`
}

function nodeValue(name: string, field: Field): string | undefined {
  if (name === 'attr.kernel.name') return 'linux'
  if (name === 'attr.driver.docker.bridge_ip') {
    field.remark(`${name} becomes the address of the node.`)
    return '{starling.host}'
  }
  const [, label] =
    /^(?:meta|attr|node)\.(.+)$/.exec(name === 'NOMAD_DC' ? 'node.datacenter' : name) ?? []
  if (label === undefined) return undefined
  field.remark(`Nodes need the label ${label} for this: see \`starling label\`.`)
  return `{starling.label.${label}}`
}

/** Replaces each `${NAME}` as Nomad does. `use` may write something else for a value. */
export function filledIn(
  field: Field,
  place: TaskPlace,
  use: (value: string | undefined, name: string, at: number) => string | undefined = (it) => it,
): string {
  return withoutPlaceholders(field.text() ?? '').replace(reference, (all, name: string, at) => {
    const isLate = place.fromTemplates.includes(name)
    const value = isLate ? undefined : (place.env.get(name) ?? runtimeValue(name, place, field))
    const used = use(value, name, at)
    if (used === undefined && isLate && place.marksLate) return lateMark + name + lateMark
    if (used === undefined && isLate)
      field.remark(`${all} comes from a template, so only a script of \`sh -c\` can use it.`, true)
    else if (used === undefined && namesMissingPort(name, place))
      field.remark(`The group has no such port, so ${all} stays as it is written, as in Nomad.`)
    else if (used === undefined && isOfNomad(name))
      field.remark(`Starling has no equivalent of ${all}. Write its value.`, true)
    return used ?? all
  })
}

function namesMissingPort(name: string, { ports }: TaskPlace): boolean {
  const plain = (text: string): string => text.replace(/\W/g, '_')
  return (
    /^NOMAD_(HOST_|ALLOC_)?(PORT|IP|ADDR)_./.test(name) &&
    !ports.some(({ label }) => plain(name).endsWith(`_${plain(label)}`))
  )
}

export function hasPlaceholder(text: string): boolean {
  return /(?<!\\)\{starling\./.test(text)
}

/** For a field that is the same for all instances, such as an image. */
export function fixedText(field: Field, place: TaskPlace): string {
  return filledIn(field, place, (value, name) => {
    if (value === undefined || !hasPlaceholder(value)) return value
    field.remark(
      `\${${name}} differs between instances, and this field cannot. Write a value.`,
      true,
    )
    return `\${${name}}`
  })
}

/** Starling fills nothing into a script. So the script reads such values from its environment, which `env` gets. */
export function scriptOf(field: Field, place: TaskPlace, env: Map<string, string>): string {
  const script = withoutPlaceholders(field.text() ?? '')
  const quotes = [...script.matchAll(/\\.|"(?:\\.|[^"\\])*"?|'[^']*'?/gs)]
  const singles = quotes.filter(([text]) => text.startsWith("'"))
  return filledIn(field, place, (value, name, at) => {
    if (value === undefined && !place.fromTemplates.includes(name)) return undefined
    if (value !== undefined && !hasPlaceholder(value)) return value
    const variable = name.replace(/\W/g, '_')
    if (value !== undefined) env.set(variable, value)
    const isQuoted = singles.some(({ index, 0: text }) => index < at && at < index + text.length)
    return isQuoted ? `'"\${${variable}}"'` : `\${${variable}}`
  })
}
