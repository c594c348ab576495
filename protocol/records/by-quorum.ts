/** The mark of a record that a quorum has decided. */
import type { Value } from '../base/value.ts'

export function isByQuorum(body: Value | undefined): boolean {
  return (body as { readonly byQuorum?: unknown } | null | undefined)?.byQuorum === true
}
