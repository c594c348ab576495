/** UUIDs for things that have none stored. */
import { createHash } from 'node:crypto'

/** Every agent computes the same UUID for the same identity. */
export function uidOf(identity: string): string {
  const hex = createHash('sha256').update(identity).digest('hex')
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-a$4-$5')
}
