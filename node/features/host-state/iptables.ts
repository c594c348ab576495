/** Keeps our rules in the filter table of iptables. That table belongs to others, so ours have a comment. */
import { readOrEmpty } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import type { Reconciler } from './item.ts'

/** The rules accept forwarded packets. Their matches are written as `iptables -S` prints them. */
export interface IptablesItem {
  readonly kind: 'iptables'
  readonly comment: string
  /** These come before Docker's rules. */
  readonly first: readonly string[]
  readonly last: readonly string[]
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
    // A machine without a working iptables needs no exceptions in it.
    const listed = await call('-S').catch(() => undefined)
    if (listed === undefined) return
    const lines = listed.replaceAll('"', '').split('\n')
    const ending = `-m comment --comment ${wanted.comment}`
    const held = lines.filter((line) => line.includes(` ${ending} `)).map((line) => line.slice(3))
    const chain = lines.includes('-N DOCKER-USER') ? 'DOCKER-USER' : 'FORWARD'
    const rules = new Map<string, string>([
      ...wanted.first.map((match) => [`${chain} ${match} ${ending} -j ACCEPT`, '-I'] as const),
      ...wanted.last.map((match) => [`FORWARD ${match} ${ending} -j ACCEPT`, '-A'] as const),
    ])
    const commands = [
      ...[...rules].flatMap(([rule, flag]) => (held.includes(rule) ? [] : `${flag} ${rule}`)),
      ...held.flatMap((rule) => (rules.has(rule) ? [] : `-D ${rule}`)),
    ]
    for (const command of commands) await call(command)
    if (commands.length > 0 && before === wanted) repaired('forwarding rules in iptables')
  },
}
