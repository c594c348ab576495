/**
 * Lets the programs of a group listen on the address of their slot. Others reach that address through the proxy of
 * their node and a published port, so their packets come for the container's own address. Those for which no program
 * listens there are led on to the address of the slot.
 */
import type { ContainerInspectInfo } from 'dockerode'
import { processOf, runInNetwork } from './first-process.ts'

/**
 * `holder` runs, and has the network. Never rejects: without root, `nft` or an engine on this machine the address still
 * leads to the programs that listen on all addresses.
 */
export async function addSlotAddress(holder: ContainerInspectInfo, address: string): Promise<void> {
  const pid = processOf(holder)?.pid
  if (pid === undefined) return
  const rules = `table ip starling {
    chain coming { type nat hook prerouting priority -100; socket transparent 0 accept; dnat to ${address}; }
    chain going { type nat hook postrouting priority 100; ip saddr ${address} oifname != lo masquerade; }
  }`
  await runInNetwork(pid, 'nft', rules)
    .then(() => runInNetwork(pid, 'ip', 'address', 'add', `${address}/32`, 'dev', 'lo'))
    .catch(() => undefined)
}
