/** Shows which nodes have which keys of the cluster, as long as they differ: a replacement of the key is under way. */
import type { Node } from '../../api/nodes.ts'
import { table } from './table.ts'

export function showKeys(nodes: readonly Node[]): string {
  const known = nodes.filter(({ state, keys }) => state === 'alive' && keys.length > 0)
  if (new Set(known.map(({ keys }) => keys.join())).size < 2) return ''
  const names = [...new Set(known.flatMap(({ keys }) => keys))]
  const rows = names.map((key) => {
    const lacking = known.filter(({ keys }) => !keys.includes(key))
    const using = known.filter(({ keys }) => keys[0] === key)
    return [
      key,
      `${known.length - lacking.length}/${known.length}`,
      `${using.length}/${known.length}`,
      lacking.map(({ name }) => name).join(', ') || '-',
    ]
  })
  const heads = ['KEY', 'ACCEPTED', 'IN USE', 'MISSING ON']
  const advice =
    'The agents have different keys. This is expected during a rotation; see `starling keyring`:'
  return `\n${advice}\n${table(heads, rows)}`
}
