/** Who probes a member, and what this member finds if it is one of those. */
import type { MemberId, Millis } from '../base/id.ts'
import type { WatchView } from '../contract/watch.ts'
import type { MembershipParts } from '../membership/parts.ts'

type WatchSources = Pick<MembershipParts, 'around' | 'contacts' | 'suspicions'>

export function viewWatch(
  self: MemberId,
  subject: MemberId,
  { around, contacts, suspicions }: WatchSources,
  now: Millis,
): WatchView {
  const observers = around.observers(subject)
  if (!observers.includes(self)) return { observers, finding: undefined }
  const suspicion = suspicions.get(subject)
  const heardAt = contacts.heardAt(subject)
  const silentMs = now - (heardAt ?? suspicion?.since ?? now)
  if (suspicion === undefined)
    return {
      observers,
      finding: { state: contacts.isMissing(subject) ? 'silent' : 'answers', silentMs },
    }
  const { deadAt } = suspicion
  const finding =
    deadAt === undefined ? { silentMs } : { silentMs, deadInMs: Math.max(0, deadAt - now) }
  return { observers, finding: { state: deadAt === undefined ? 'silent' : 'suspect', ...finding } }
}
