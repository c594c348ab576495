/** Describes network policies in a few words, for the CLI and the console. */
import type { Peer, PortRange, Requirement, Rule } from '../../protocol/records/job/network.ts'

export function describeMatch(requirements: readonly Requirement[]): string {
  return requirements.map(describeRequirement).join(', ')
}

function describeRequirement({ key, operator, values = [] }: Requirement): string {
  if (operator === 'exists') return key
  if (operator === 'absent') return `no ${key}`
  return `${key}${operator === 'in' ? '=' : '!='}${values.join('|')}`
}

/** Undefined rules restrict nothing. */
export function describeRules(rules: readonly Rule[] | undefined): string {
  if (rules === undefined) return 'not restricted'
  const described = rules.map(({ peers, ports }) => {
    const who = peers?.map(describePeer).join(' or ') ?? 'everybody'
    return ports === undefined ? who : `${who} on ${ports.map(describePorts).join(', ')}`
  })
  return described.join('; ') || 'nothing'
}

function describePeer({ cidr, except = [], labels = {}, match = [], ...folders }: Peer): string {
  if (cidr !== undefined) return except.length > 0 ? `${cidr} except ${except.join(', ')}` : cidr
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`)
  const conditions = [...pairs, ...match.map(describeRequirement)].join(', ')
  return `jobs${conditions && ` with ${conditions}`} in ${describeFolders(folders)}`
}

function describeFolders({ folder, folderMatch }: Peer): string {
  if (folder === undefined && folderMatch === undefined) return 'the folder'
  const where = folder === undefined || folder === '*' ? 'any folder' : `${folder}/`
  return folderMatch?.length ? `${where} with ${describeMatch(folderMatch)}` : where
}

function describePorts({ name, port, endPort, protocol = 'tcp' }: PortRange): string {
  const range = endPort === undefined ? port : `${port}-${endPort}`
  return `${name ?? range ?? 'all'}/${protocol}`
}
