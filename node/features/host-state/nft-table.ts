/** A table of nftables as data, and the commands that turn one such table into another in one transaction. */

export interface NftSet {
  readonly kind: 'set' | 'map'
  readonly type: string
  /** By key: the value in a map, or an empty text in a set. */
  readonly elements: ReadonlyMap<string, string>
}

export interface NftChain {
  /** Such as `filter hook input priority 0`. Left out for a chain that other rules jump to. */
  readonly hook?: string
  readonly rules: readonly string[]
}

export interface NftTable {
  /** Declarations that never change, such as dynamic sets. Each begins with its kind. */
  readonly fixed?: readonly string[]
  readonly sets: ReadonlyMap<string, NftSet>
  readonly chains: ReadonlyMap<string, NftChain>
}

const emptyTable: NftTable = { sets: new Map(), chains: new Map() }

export function setOf(type: string, elements: readonly string[]): NftSet {
  return { kind: 'set', type, elements: new Map(elements.map((each) => [each, ''])) }
}

/** A table has these /24 blocks as its set `blocks`. */
export function blockSet(blocks: readonly string[]): NftSet {
  return setOf(
    'ipv4_addr',
    blocks.map((block) => block.split('/')[0]!),
  )
}

export function inBlocks(side: 'saddr' | 'daddr'): string {
  return `ip ${side} & 255.255.255.0 @blocks`
}

/** The first line makes this work whether the table exists or not. */
export function removalOf(table: string): string {
  return `add table ${table}\ndelete table ${table}\n`
}

/** Without `before` the table is replaced. Returns an empty text if nothing has changed. */
export function commandsFor(table: string, before: NftTable | undefined, after: NftTable): string {
  const { sets, chains } = before ?? emptyTable
  const lines =
    before === undefined ? [`${removalOf(table)}table ${table} {`, ...(after.fixed ?? []), '}'] : []
  for (const [set, { kind, type }] of after.sets)
    if (!sets.has(set)) lines.push(`add ${kind} ${table} ${set} { type ${type}; }`)
  for (const [chain, { hook }] of after.chains)
    if (!chains.has(chain))
      lines.push(`add chain ${table} ${chain}${hook ? ` { type ${hook}; policy accept; }` : ''}`)
  for (const [chain, { rules }] of after.chains) {
    const had = chains.get(chain)?.rules
    if (had?.length === rules.length && had.every((rule, i) => rule === rules[i])) continue
    if (had !== undefined) lines.push(`flush chain ${table} ${chain}`)
    for (const rule of rules) lines.push(`add rule ${table} ${chain} ${rule}`)
  }
  for (const [set, { elements }] of after.sets)
    lines.push(...elementChanges(`${table} ${set}`, sets.get(set)?.elements, elements))
  // Chains and sets can be deleted only when no rule refers to them.
  const gone = [...chains.keys()].filter((chain) => !after.chains.has(chain))
  for (const chain of gone) lines.push(`flush chain ${table} ${chain}`)
  for (const chain of gone) lines.push(`delete chain ${table} ${chain}`)
  for (const [set, { kind }] of sets)
    if (!after.sets.has(set)) lines.push(`delete ${kind} ${table} ${set}`)
  return lines.map((line) => `${line}\n`).join('')
}

function elementChanges(
  set: string,
  before: NftSet['elements'] = new Map(),
  after: NftSet['elements'],
): string[] {
  const removed = [...before].filter(([key, value]) => after.get(key) !== value).map(([key]) => key)
  const added = [...after]
    .filter(([key, value]) => before.get(key) !== value)
    .map(([key, value]) => (value === '' ? key : `${key} : ${value}`))
  return [
    ...(removed.length > 0 ? [`delete element ${set} { ${removed.join(', ')} }`] : []),
    ...(added.length > 0 ? [`add element ${set} { ${added.join(', ')} }`] : []),
  ]
}
