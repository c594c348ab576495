/** `audit` prints who has changed what, and `authority` whom to trust for TLS. */
import type { Command } from 'commander'
import type { ApiAccess } from '../../api/cluster/access.ts'
import { printable } from '../../base/printable.ts'
import type { Audit } from '../../features/access/audit.ts'
import { type CommonOptions, print, printJson, reading, readNumber, talking } from '../command.ts'
import { table, zonedTime } from '../text/table.ts'

interface AuditOptions extends CommonOptions {
  tail?: number
  since?: string
  until?: string
  who?: string
  folder?: string
  node?: string
}

export function addAudit(program: Command): void {
  reading(program, 'audit', 'Show the audit log of all nodes')
    .option('--tail <count>', 'the number of last entries (default: 100)', readNumber)
    .option('--since <time>', 'only those since then, such as 2h')
    .option('--until <time>', 'only those before then')
    .option('--who <token>', 'only those of the token with this name or id')
    .option('--folder <folder>', 'only those about this folder')
    .option('--node <node>', 'only requests to this node')
    .act(async (client, options: AuditOptions) => {
      const { tail, since, until, who, folder, node } = options
      const query = { tail, since, until, who, folder, node }
      const audit = await client.get<Audit>('/v1/audit', query)
      if (options.json) printJson(audit)
      else show(audit)
    })
  talking(program, 'authority', "Print the cluster's CA certificate, for TLS clients").act(
    async (client) => print((await client.get<ApiAccess>('/v1/cluster/access')).authority),
  )
}

/** Paths and names come from strangers, too, so they must not be able to steer the terminal. */
function show({ items, missing }: Audit): void {
  const rows = items.map(({ at, who, id, from, node, status, method, path, names }) =>
    [
      ...[zonedTime(at), id === undefined ? who : `${who} (${id})`, from, node],
      ...[status === 0 ? 'left' : String(status), names.join(', '), `${method} ${path}`],
    ].map(printable),
  )
  const heads = ['TIME', 'WHO', 'FROM', 'NODE', 'STATUS', 'ABOUT', 'REQUEST']
  print(items.length === 0 ? 'no entries\n' : table(heads, rows))
  for (const { node, reason } of missing)
    process.stderr.write(`warning: the entries of ${node} are missing: ${reason}\n`)
}
