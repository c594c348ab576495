/**
 * The file of a backup is a tar archive. Its first entry is what `GET /v1/backup` has answered, and each other entry is
 * a file that jobs name. So it is written and read in one pass, and it can go through a pipe.
 */
export const listName = 'backup.json'

/** The name of an entry is this and the SHA-256 of its file. */
export const filePrefix = 'files/'

const shownKinds: { readonly [kind: string]: string } = {
  serviceRange: 'setting',
  mesh: 'setting',
  preemption: 'setting',
  shards: 'setting',
  isolation: 'isolated folder',
  networkPolicy: 'network restriction',
  secretValue: 'secret',
  documentValue: 'document',
}

export function kindOf({ kind }: { readonly kind: string }): string {
  return shownKinds[kind] ?? kind
}

/** Returns a text such as `2 secrets, 1 job`. */
export function counted(items: readonly { readonly kind: string }[]): string {
  const byKind = [...Map.groupBy(items, kindOf)]
  const counts = byKind.map(([kind, { length }]) => `${length} ${kind}${length === 1 ? '' : 's'}`)
  return counts.join(', ') || 'nothing'
}
