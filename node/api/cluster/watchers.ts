/**
 * Who probes a node, and what each of them finds. A suspicion is the affair of these few until it becomes a death, so
 * they are asked, all at the same time.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { WatchFinding } from '../../../protocol/contract/watch.ts'

export interface Watcher extends Partial<WatchFinding> {
  readonly node: string
  readonly nodeId: MemberId
}

/** `ask` resolves with what another observer finds, or with undefined if that one does not answer in time. */
export async function listWatchers(
  view: ClusterView,
  member: MemberId,
  ask: (observer: MemberId) => Promise<WatchFinding | undefined>,
): Promise<Watcher[]> {
  const { observers, finding: own } = view.watch(member)
  const found = observers.map(async (observer) => {
    const node = view.node(observer)?.body?.name ?? observer
    const finding = observer === view.self ? own : await ask(observer)
    return { node, nodeId: observer, ...finding }
  })
  return await Promise.all(found)
}
