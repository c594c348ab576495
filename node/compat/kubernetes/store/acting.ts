/** Decides which agents run the Kubernetes controllers. Every agent loads this file, so it imports little. */
import { rankOf } from '../../../../protocol/base/owner.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { aliveMembers } from '../../../api/find.ts'

/** All controllers have one owner, so that their deletions share proofs. */
export const controllersKey = 'kubernetes/'
/** The owner, and one agent that is ready to take over. */
const runners = 2

/** An author runs them too, because the owner may have an earlier release, and only an author deletes its parts. */
export function mustRunControllers(view: ClusterView): boolean {
  const isRunner = rankOf(controllersKey, view.self, aliveMembers(view), runners) < runners
  return view
    .keys(kinds.document.prefix)
    .some(
      (key) =>
        (isRunner || view.record(key)?.author === view.self) &&
        isOfKubernetes(kinds.document.idsOf(key)[0]),
    )
}

function isOfKubernetes(document: string): boolean {
  return belongsToJob(document) ? !document.startsWith('mesos/') : /^k8s[:-]/.test(document)
}
