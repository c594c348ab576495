/** Isolated folders, which only an admin of the whole cluster changes, and the list of network policies. */

import { limits } from '../../../protocol/base/limits.ts'
import { boolean, type Infer, list, object } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import {
  isolationSchema,
  networkPolicySchema,
  topFolder,
  unreadablePolicy,
} from '../../../protocol/records/network-policy.ts'
import { type Caller, callerOf, covers } from '../../api/auth/caller.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, toWritten, writtenShape } from '../../api/shapes.ts'
import { copies } from '../../http/parameter.ts'
import { problemAnswers } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'

export type NetworkPolicies = Infer<typeof shape.schema>

const shape = objectShape('NetworkPolicies', {
  /** The mesh is on. Otherwise jobs under a policy do not run. */
  enforced: boolean(),
  isolated: list(object({ folder: anyText, allow: list(anyText, 64) }), limits.networkPolicies),
  /** `folder` is empty for the jobs that are in no folder. */
  policies: list(
    object({ folder: anyText, name: anyText, rules: networkPolicySchema }),
    limits.networkPolicies,
  ),
})

const written = { 200: { shape: writtenShape }, ...problemAnswers(422, 503, 507) }

export function networkPolicyRoutes(backend: Backend): Route[] {
  const set = async (folder: string, isolation: unknown, copies: number | null) =>
    toWritten(await backend.request({ type: 'set-isolation', folder, isolation, copies }))
  return [
    route({
      method: 'GET',
      path: '/v1/network-policies',
      need: { role: 'read', subject: 'own' },
      summary: 'List the isolated folders and the network policies',
      answers: { 200: { shape } },
      handle: ({ request }): NetworkPolicies => shown(backend.view(), callerOf(request)),
    }),
    route({
      method: 'PUT',
      path: '/v1/isolation/:name',
      need: { role: 'admin', subject: 'cluster' },
      summary:
        'Isolate a folder: only its own jobs, and those of the folders in `allow`, may connect to its jobs',
      query: copies,
      body: { name: 'Isolation', schema: isolationSchema },
      answers: { ...written, ...problemAnswers(400, 413, 415) },
      handle: ({ params, query, body }) => set(params.name!, body ?? {}, query.w ?? null),
    }),
    route({
      method: 'DELETE',
      path: '/v1/isolation/:name',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'End the isolation of a folder',
      query: copies,
      answers: { ...written, ...problemAnswers(404) },
      handle: ({ params, query }) => set(params.name!, null, query.w ?? null),
    }),
  ]
}

function shown(view: ClusterView, caller: Caller): NetworkPolicies {
  // The isolation of a folder further out holds for the caller's jobs, too.
  const holdsForCaller = (folder: string): boolean =>
    covers(caller, `${folder}/`) || (caller.folders ?? []).some((own) => isWithin(folder, own))
  const isolated = view.keys(kinds.isolation.prefix).map((key) => ({
    folder: kinds.isolation.idsOf(key)[0],
    allow: kinds.isolation.read(view.record(key)!.body)?.allow ?? [],
  }))
  const policies = view.keys(kinds.networkPolicy.prefix).map((key) => {
    const [folder, name] = kinds.networkPolicy.idsOf(key)
    const rules = kinds.networkPolicy.read(view.record(key)!.body) ?? unreadablePolicy
    return { folder: folder === topFolder ? '' : folder, name, rules }
  })
  return {
    enforced: view.meshSetting()?.isOn === true,
    isolated: isolated.filter(({ folder }) => holdsForCaller(folder)),
    policies: policies.filter(({ folder }) => covers(caller, `${folder}/`)),
  }
}
