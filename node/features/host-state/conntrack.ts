/** Reads and deletes entries of the kernel's connection tracking. */
import { createReadStream, existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { run } from '../../base/run.ts'
import { spawn } from '../../base/spawn.ts'

export interface Flow {
  readonly protocol: 'tcp' | 'udp'
  readonly source: string
  readonly sourcePort: number
  readonly destination: string
  readonly port: number
  /** The addresses after NAT. */
  readonly translatedDestination: string
  readonly translatedSource: string
}

const file = '/proc/net/nf_conntrack'
const entry =
  /^ipv4 +2 (tcp|udp) .*?src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+) .*?src=(\S+) dst=(\S+)/
/** Each filter takes a process, which reads the whole table. */
const filtersMax = 512

/** Ubuntu's kernels lack the file. If the program `conntrack` is missing too, no flow is found. */
export async function* trackedFlows(): AsyncIterable<Flow> {
  const input = existsSync(file)
    ? createReadStream(file)
    : spawn('conntrack', ['--dump', '--output', 'extended']).on('error', () => undefined).stdout
  for await (const line of createInterface({ input })) {
    const found = entry.exec(line)
    if (found === null) continue
    yield {
      protocol: found[1] as Flow['protocol'],
      source: found[2]!,
      destination: found[3]!,
      sourcePort: Number(found[4]),
      port: Number(found[5]),
      translatedDestination: found[6]!,
      translatedSource: found[7]!,
    }
  }
}

/** Each filter is a line of options for `conntrack`. Resolves with the number of deleted flows. */
export async function deleteUdpFlows(filters: ReadonlySet<string>): Promise<number> {
  if (filters.size === 0) return 0
  // The program fails if a filter matches nothing.
  const script = 'while read -r filter; do conntrack --delete --proto udp $filter; done | wc -l'
  return Number(
    await run(['sh', '-c', script], `${[...filters].slice(0, filtersMax).join('\n')}\n`),
  )
}
