/**
 * Lets the machine forward the packets of instances. Docker and ufw make iptables drop forwarded packets, and a rule in
 * our own table cannot overrule that. So iptables gets exceptions, and our tables decide.
 */
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { run } from '../../base/run.ts'
import type { Names } from './names.ts'

const iptables = (...words: string[]): Promise<string> => run(['iptables', '-w', '5', ...words])

export async function enableForwarding(): Promise<void> {
  const file = '/proc/sys/net/ipv4/ip_forward'
  if ((await readFile(file, 'latin1')).trim() !== '1') await writeFile(file, '1')
}

/** Resolves with whether nftables can see the packets between two containers on one bridge. */
export async function canFilterBridges(): Promise<boolean> {
  const isLoaded = (): boolean => existsSync('/proc/sys/net/bridge/bridge-nf-call-iptables')
  if (!isLoaded()) await run(['modprobe', 'br_netfilter']).catch(() => undefined)
  return isLoaded()
}

/**
 * The flags of the bridge make nftables see its packets, whatever the sysctl `bridge-nf-call-iptables` is. With proxy
 * ARP its containers reach the processes that have an address in the same block.
 */
export async function prepareBridge(bridge: string, mustFilter: boolean): Promise<void> {
  const flags = ['nf_call_iptables', '1', 'nf_call_ip6tables', '1']
  await run(['ip', 'link', 'set', bridge, 'type', 'bridge', ...flags]).catch((error) => {
    if (mustFilter) throw error
  })
  await writeFile(`/proc/sys/net/ipv4/conf/${bridge}/proxy_arp`, '1')
  await writeFile(`/proc/sys/net/ipv4/neigh/${bridge}/proxy_delay`, '0')
}

/** Adds the exceptions for the mesh's range if they are missing. Without a range it removes them. */
export async function setExceptions(names: Names, cidr: string | undefined): Promise<void> {
  const listed = await iptables('-S').catch(() => undefined)
  if (listed === undefined) return
  const lines = listed.split('\n').map((line) => line.replaceAll('"', ''))
  const held = lines.filter((line) => line.includes(` --comment ${names.tag} `))
  const first = lines.includes('-N DOCKER-USER') ? 'DOCKER-USER' : 'FORWARD'
  const wanted = cidr === undefined ? [] : exceptionsFor(names, cidr, first)
  const listedAs = (rule: string): string => rule.replace(/^-I/, '-A')
  for (const rule of wanted) if (!held.includes(listedAs(rule))) await iptables(...rule.split(' '))
  for (const rule of held)
    if (!wanted.map(listedAs).includes(rule)) await iptables('-D', ...rule.split(' ').slice(1))
}

/** They are written as `iptables -S` prints them. The last two follow the rules that separate Docker's networks. */
function exceptionsFor({ links, tag }: Names, cidr: string, first: string): string[] {
  return [
    `-I ${first} -m conntrack --ctorigdst ${cidr}`,
    `-A FORWARD -i ${links}+`,
    `-A FORWARD -o ${links}+ -m conntrack --ctstate RELATED,ESTABLISHED,DNAT`,
  ].map((rule) => `${rule} -m comment --comment ${tag} -j ACCEPT`)
}
