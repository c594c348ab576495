/** Warns of nodes whose data is not in an answer. */
import type { Missing } from '../../api/proxy.ts'
import { printable } from '../../base/printable.ts'

const namedMax = 10

export function warnOfMissing(missing: readonly Missing[]): void {
  const names = missing.slice(0, namedMax).map(({ node, reason }) => `node ${node}: ${reason}`)
  if (missing.length > namedMax) names.push(`${missing.length - namedMax} more nodes`)
  for (const name of names) process.stderr.write(`warning: no data from ${printable(name)}\n`)
}
