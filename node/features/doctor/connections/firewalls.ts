/** Finds the firewalls of this machine that can drop packets. The rules of Starling and of Docker do not count. */
import { readOrEmpty } from '../../../base/attempt.ts'
import { run } from '../../../base/run.ts'
import { type Firewall, firewallsMax } from '../rules/facts.ts'

const hooks = ['input', 'forward', 'output'] as const
const chainPattern = /^\tchain (\S+) \{(.*?)^\t\}/gms

interface Chain {
  drops: boolean
  readonly jumps: string[]
}

/** It is empty without root. */
export async function findFirewalls(): Promise<Firewall[]> {
  const print = (line: string): Promise<string> =>
    run(['timeout', '4', ...line.split(' ')]).catch(() => '')
  // To list the legacy tables would create them.
  const hasLegacy = /^filter$/m.test(readOrEmpty('/proc/net/ip_tables_names'))
  const [nft, ...saved] = await Promise.all([
    print('nft --terse list ruleset'),
    print('iptables-save'),
    hasLegacy ? print('iptables-legacy-save') : '',
  ])
  const unlisted = /^\*filter$/m.test(saved[0]) ? [] : inFilterTable(nft)
  return [...inIptables(saved.join('\n')), ...unlisted, ...inNftables(nft)].slice(0, firewallsMax)
}

/** Reads what `iptables-save` prints. */
export function inIptables(saved: string): Firewall[] {
  const chains = new Map<string, Chain>()
  const hasDocker = saved.includes(':DOCKER-USER ')
  for (const line of saved.split('\n')) {
    const [, name, target = ''] =
      /^:(\S+) (DROP)/.exec(line) ?? /^-A (\S+) (?:.* )?-[jg] (\S+)/.exec(line) ?? []
    if (name === undefined || /^DOCKER(?!-USER)/.test(name)) continue
    const chain = chains.get(name) ?? { drops: false, jumps: [] }
    chains.set(name, chain)
    if (!['DROP', 'REJECT'].includes(target)) chain.jumps.push(target)
    else if (!(hasDocker && line.startsWith(':FORWARD'))) chain.drops = true
  }
  // After `ufw disable` its chains stay, but they are empty.
  const kind = chains.has('ufw-before-input')
    ? 'ufw'
    : chains.has('INPUT_ZONES')
      ? 'firewalld'
      : 'iptables'
  const isOfUfw = (hook: string): boolean => kind === 'ufw' && saved.includes(`:${hook} DROP`)
  return hooks
    .filter((hook) => mayDrop(chains, hook.toUpperCase()) || isOfUfw(hook.toUpperCase()))
    .map((hook) => ({ kind, hook }))
}

/** Reads what `nft list ruleset` prints. */
export function inNftables(ruleset: string): Firewall[] {
  const tables = [...ruleset.matchAll(/^table ((?:ip|inet) \S+) \{(.*?)^\}/gms)]
  return tables.flatMap(([, table = '', body = '']) => {
    if (/ (starling|docker-bridges|netavark)/.test(table)) return []
    const texts = [...body.matchAll(chainPattern)]
    const chains = new Map(texts.map(([, name, rules]) => [name!, readChain(rules!)]))
    return texts.flatMap(([, chain = '', rules = '']): Firewall[] => {
      const hook = hooks.find((each) => rules.includes(` hook ${each} `))
      const isOfIptables =
        /^ip (filter|mangle|raw|nat)$/.test(table) && chain === hook?.toUpperCase()
      if (hook === undefined || isOfIptables || !mayDrop(chains, chain)) return []
      return [
        table.endsWith(' firewalld')
          ? { kind: 'firewalld', hook }
          : { kind: 'nftables', hook, table, chain },
      ]
    })
  })
}

/** Reads the table of iptables from a ruleset. iptables may be missing, and cannot list a table that nft has loaded. */
export function inFilterTable(ruleset: string): Firewall[] {
  const [, body = ''] = /^table ip filter \{(.*?)^\}/ms.exec(ruleset) ?? []
  const lines = [...body.matchAll(chainPattern)].flatMap(([, name, rules = '']) => {
    const { drops, jumps } = readChain(rules.replace('policy drop', ''))
    const policy = rules.includes('policy drop') ? 'DROP' : '-'
    const targets = drops ? [...jumps, 'DROP'] : jumps
    return [`:${name} ${policy}`, ...targets.map((target) => `-A ${name} -j ${target}`)]
  })
  return inIptables(lines.join('\n')).map(({ kind, hook }) =>
    kind === 'iptables'
      ? { kind: 'nftables', hook, table: 'ip filter', chain: hook.toUpperCase() }
      : { kind, hook },
  )
}

function readChain(rules: string): Chain {
  const jumps = [...rules.matchAll(/\b(?:jump|goto) ([^\s,]+)/g)].map(([, name]) => name!)
  return { drops: /\s(drop|reject)\b/.test(rules), jumps }
}

function mayDrop(chains: ReadonlyMap<string, Chain>, first: string): boolean {
  const reached = new Set([first])
  for (const name of reached) for (const next of chains.get(name)?.jumps ?? []) reached.add(next)
  return [...reached].some((name) => chains.get(name)?.drops)
}
