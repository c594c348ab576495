/** Who may do what, and who has done what. */
import type { ShownCaller } from '../../features/access/tokens.ts'
import { caller, may } from '../data/caller.ts'
import { Reading } from '../parts/reading.tsx'
import { Opening } from '../parts/section.tsx'
import { AuditLog } from './audit.tsx'
import { foldersText, NewTokenForm, Tokens } from './tokens.tsx'
import '../settings/settings.css'

export function AccessPage() {
  const own = caller.value.value
  if (own === undefined) return <Reading what="your permissions" of={caller} />
  return (
    <>
      <Opening more={hintFor(own)}>
        You have the role {own.role} in {foldersText(own)}.
      </Opening>
      <div class="stack">
        {may('admin') && <Tokens />}
        {may('admin') && <NewTokenForm own={own} />}
        {may('admin everywhere') && <AuditLog />}
      </div>
    </>
  )
}

function hintFor({ name }: ShownCaller): string {
  const known = `Identity: ${name}.`
  if (may('admin everywhere')) return known
  if (may('admin')) return `${known} The audit log requires a cluster-wide admin.`
  return `${known} Managing tokens requires the admin role.`
}
