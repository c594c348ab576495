/** Selects stored events. Names are compared with the event, so deleted jobs and forgotten nodes are found. */
import { everything } from '../../api/auth/caller.ts'
import { seesEvent } from '../../api/auth/visible.ts'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { isOfJob, isOfNode } from '../../api/events.ts'
import { describeEvent } from '../../client/event-words.ts'

export interface Filter {
  readonly since: number
  readonly until: number
  readonly tail: number
  readonly job?: string | undefined
  readonly node?: string | undefined
  readonly type?: string | undefined
  readonly problems?: boolean | undefined
  /** The folders of the caller's token. Undefined means the whole cluster. */
  readonly folder?: readonly string[] | undefined
}

/** Checks everything but the time. */
export function matches(
  { job, node, type, problems, folder }: Filter,
  event: PublicEvent,
): boolean {
  return (
    (type === undefined || event.type === type) &&
    (job === undefined || isOfJob(event, job)) &&
    (node === undefined || isOfNode(event, node)) &&
    (folder === undefined || seesEvent({ ...everything, name: '', folders: [...folder] }, event)) &&
    (!problems || isProblem(event))
  )
}

export function isProblem(event: PublicEvent): boolean {
  const state = describeEvent(event, 'exact')?.state
  return state === 'failing' || state === 'waiting'
}
