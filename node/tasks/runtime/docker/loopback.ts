/**
 * Connects the loopback of a network group with the cluster, for programs that expect a sidecar proxy there. The
 * kernel translates the addresses, so no process is needed, and connections survive a restart of the agent.
 */
import type { ContainerInspectInfo } from 'dockerode'
import type { DockerSpec } from '../../../../protocol/records/job/docker.ts'
import { RuntimeFailure } from '../runtime.ts'
import { processOf, runInNetwork } from './first-process.ts'

type Loopback = NonNullable<DockerSpec['loopback']>

/** `holder` has the network. Replaces the rules of the task's earlier starts. Rejects if they cannot be set. */
export async function connectLoopback(
  holder: ContainerInspectInfo | undefined,
  task: string,
  loopback: Loopback,
): Promise<void> {
  const pid = holder && processOf(holder)?.pid
  if (pid === undefined) throw failure("the container's network is not on this machine")
  const inside = (...command: string[]): Promise<unknown> =>
    runInNetwork(pid, ...command).catch((error: Error & { stderr?: string }) => {
      throw failure((error.stderr || error.message).split('\n')[0]!)
    })
  await inside('nft', rulesOf(task, loopback))
  await inside('sh', '-c', 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet')
}

/** With `route_localnet`, a neighbour could send packets to any port of the loopback. The chain `guard` drops those. */
function rulesOf(task: string, { upstreams = [], ports = [] }: Loopback): string {
  const table = `table ip starling_loopback_${task.replace(/\W/g, '_')}`
  const leaving = upstreams.map(({ port, to }) => {
    if (!/^\d+(\.\d+){3}:\d+$/.test(to)) throw failure(`${to} is no IPv4 address with a port`)
    return `ip daddr 127.0.0.1 tcp dport ${port} dnat to ${to};`
  })
  const coming = ports.map((port) => `fib daddr type local tcp dport ${port} dnat to 127.0.0.1;`)
  return `${table} {}
  delete ${table}
  ${table} {
    chain guard {
      type filter hook prerouting priority -300;
      iifname != lo ip daddr 127.0.0.0/8 drop;
      iifname != lo ip saddr 127.0.0.0/8 drop;
    }
    chain coming { type nat hook prerouting priority -110; ${coming.join(' ')} }
    chain leaving { type nat hook output priority -110; ${leaving.join(' ')} }
    chain left { type nat hook postrouting priority 90; ip saddr 127.0.0.0/8 oifname != lo masquerade; }
  }`
}

function failure(cause: string): RuntimeFailure {
  return new RuntimeFailure('network-failed', `docker.loopback cannot be set up: ${cause}`, true)
}
