/** Finds nodes on which services have other addresses than here. What runs there tells others the wrong ones. */
import { type AddressRange, usualRange } from '../../../protocol/discovery/address-range.ts'
import type { NameTable } from './table.ts'

const namedMax = 3

/** Returns what is wrong, for a person. Nothing if all nodes that are there have the same range. */
export function otherRanges(nodes: NameTable['nodes'], { cidr }: AddressRange): readonly string[] {
  const others = Object.values(nodes).flatMap(({ name, serviceCidr = usualRange.cidr }) =>
    serviceCidr === cidr ? [] : [`${name} (${serviceCidr})`],
  )
  if (others.length === 0) return []
  const more = others.length > namedMax ? [`${others.length - namedMax} more`] : []
  const named = [...others.slice(0, namedMax), ...more].join(', ')
  const remedy = 'start all agents with the same `--service-cidr`'
  return [`services have other addresses on ${named} than here (${cidr}); ${remedy}`]
}
