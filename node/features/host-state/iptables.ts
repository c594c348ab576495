/** Keeps our rules in the filter table of iptables. That table belongs to others, so ours have a comment. */

import { readOrEmpty } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import type { Reconciler } from './item.ts'
import { changeRules, rulesIn } from './listed-rules.ts'

/** The rules accept forwarded packets. Their matches are written as `iptables -S` prints them. */
export interface IptablesItem {
  readonly kind: 'iptables'
  readonly comment: string
  /** These come before Docker's rules. */
  readonly first: readonly string[]
  readonly last: readonly string[]
  /** The same matches as `nft` lists them. */
  readonly native: { readonly first: readonly string[]; readonly last: readonly string[] }
}

const call = (words: string): Promise<string> => run(['iptables', '-w', '5', ...words.split(' ')])

export const iptables: Reconciler<IptablesItem> = {
  follows(topic, { first, last }) {
    if (topic !== 'poll') return topic === 'all' || topic === 'table ip filter'
    // The legacy tables send no events.
    const isLegacy = /^filter$/m.test(readOrEmpty('/proc/net/ip_tables_names'))
    return isLegacy && first.length + last.length > 0
  },

  async reconcile({ before, wanted, repaired }) {
    const hasChanged = (await keepRules(wanted)) ?? (await keepReloadedRules(before, wanted))
    if (hasChanged && before === wanted) repaired('forwarding rules in iptables')
  },
}

/** Resolves with whether rules were missing or wrong, or with undefined if iptables cannot read the table. */
async function keepRules(wanted: IptablesItem): Promise<boolean | undefined> {
  const listed = await call('-S').catch(() => undefined)
  if (listed === undefined) return undefined
  const lines = listed.replaceAll('"', '').split('\n')
  const ending = `-m comment --comment ${wanted.comment}`
  const held = lines.filter((line) => line.includes(` ${ending} `)).map((line) => line.slice(3))
  // After a reload of firewalld, Docker separates its networks before it jumps to DOCKER-USER.
  const isolation = lines.indexOf('-A FORWARD -j DOCKER-ISOLATION-STAGE-1')
  const isLate = (rule: string): boolean =>
    isolation >= 0 && rule.startsWith('FORWARD ') && lines.indexOf(`-A ${rule}`) > isolation
  const hasUserChain = lines.includes('-N DOCKER-USER') && !isLate('FORWARD -j DOCKER-USER')
  const chain = hasUserChain ? 'DOCKER-USER' : 'FORWARD'
  const rules = new Map<string, string>([
    ...wanted.first.map((match) => [`${chain} ${match} ${ending} -j ACCEPT`, '-I'] as const),
    ...wanted.last.map((match) => [`FORWARD ${match} ${ending} -j ACCEPT`, '-A'] as const),
  ])
  const misplaced = held.filter((rule) => rules.get(rule) === '-I' && isLate(rule))
  const commands = [
    ...misplaced.flatMap((rule) => [`-D ${rule}`, `-I ${rule}`]),
    ...[...rules].flatMap(([rule, flag]) => (held.includes(rule) ? [] : `${flag} ${rule}`)),
    ...held.flatMap((rule) => (rules.has(rule) ? [] : `-D ${rule}`)),
  ]
  for (const command of commands) await call(command)
  // Docker reorders its jumps for a moment whenever it creates a network, so a move is no repair.
  const matchesOf = (all: Iterable<string>): string =>
    [...new Set([...all].map((rule) => rule.slice(rule.indexOf(' '))))].sort().join()
  return matchesOf(held) !== matchesOf(rules.keys())
}

/**
 * A table that `nft` has saved and reloaded still drops packets, but iptables cannot read it. Our rules in it have lost
 * their comments and parts of their matches, so they are replaced.
 */
async function keepReloadedRules(
  before: IptablesItem | undefined,
  wanted: IptablesItem,
): Promise<boolean> {
  if (!(await call('--version').catch(() => '')).includes('nf_tables')) return false
  const [forward, user] = [
    await rulesIn('ip filter FORWARD'),
    await rulesIn('ip filter DOCKER-USER'),
  ]
  if (forward === undefined) return false
  const ending = `accept comment "${wanted.comment}"`
  const matchesOf = ({ native }: IptablesItem): string[] => [...native.first, ...native.last]
  const copies = [wanted, before ?? wanted].flatMap(matchesOf).map((match) => `${match} accept`)
  const rules = matchesOf(wanted).map((match) => `${match} ${ending}`)
  const held = [...forward, ...(user ?? [])].filter(
    ({ text }) => text.endsWith(ending) || copies.includes(text),
  )
  const hasRemoved = await changeRules(
    held.flatMap(({ text, removal }) => (rules.includes(text) ? [] : removal)),
  )
  // Our own rules must not be what keeps iptables from reading the table.
  if ((await keepRules(wanted)) !== undefined) return hasRemoved
  const missing = (command: string, matches: readonly string[]): string[] =>
    matches
      .map((match) => `${match} ${ending}`)
      .flatMap((rule) => (held.some(({ text }) => text === rule) ? [] : `${command} ${rule}`))
  const hasAdded = await changeRules([
    ...missing(`insert rule ip filter ${user ? 'DOCKER-USER' : 'FORWARD'}`, wanted.native.first),
    ...missing('add rule ip filter FORWARD', wanted.native.last),
  ])
  return hasRemoved || hasAdded
}
