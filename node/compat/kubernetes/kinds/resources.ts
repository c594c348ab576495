/** All kinds that are served. Of two versions of a group the first is the preferred one. */

import type { KubeObject } from '../objects/object.ts'
import { autoscalers, fromFirstAutoscaler, toFirstAutoscaler } from './autoscalers.ts'
import { cronJobs, jobs } from './batches.ts'
import { budgets } from './budgets.ts'
import { claims } from './claims.ts'
import { daemonSets, deployments, replicationControllers, statefulSets } from './controllers.ts'
import { endpointSlices, endpoints } from './endpoints.ts'
import { events } from './events.ts'
import { ingresses, toFirstIngress } from './ingresses.ts'
import { namespaces } from './namespaces.ts'
import { networkPolicies } from './network-policies.ts'
import { fromNewEvent, newEventField, toNewEvent } from './new-events.ts'
import { nodes } from './nodes.ts'
import { pods } from './pods.ts'
import { priorityClasses, resourceQuotas } from './quotas.ts'
import type { Held, Resource } from './resource.ts'
import { controllerRevisions, replicaSets } from './revisions.ts'
import { rolesAndBindings } from './roles.ts'
import { serviceAccounts } from './service-accounts.ts'
import { services } from './services.ts'
import { configMaps, secrets } from './settings.ts'
import { storedOnly } from './stored-only.ts'
import { withWrittenStatus } from './written-status.ts'

/** The order is that in which `kubectl get all` prints them. Each object is in exactly one of these. */
export const currentResources: readonly Resource[] = [
  pods,
  replicationControllers,
  services,
  configMaps,
  secrets,
  claims,
  endpoints,
  events,
  namespaces,
  nodes,
  serviceAccounts,
  ...[daemonSets, deployments, replicaSets, statefulSets, controllerRevisions],
  autoscalers,
  cronJobs,
  jobs,
  budgets,
  endpointSlices,
  ingresses,
  networkPolicies,
  ...rolesAndBindings,
  priorityClasses,
  resourceQuotas,
  ...storedOnly,
].map(withWrittenStatus)

export const resources: readonly Resource[] = [
  ...currentResources,
  olderVersion(autoscalers, 'autoscaling/v1', toFirstAutoscaler, fromFirstAutoscaler),
  {
    ...olderVersion(events, 'events.k8s.io/v1', toNewEvent, fromNewEvent),
    fields: events.fields!.map(newEventField),
    columns: events.columns.map(([name, cell, ...wide]) => [
      name,
      (event, now) => cell(fromNewEvent(event), now),
      ...wide,
    ]),
  },
  // kubectl 1.20 knows no other version of these.
  olderVersion(cronJobs, 'batch/v1beta1'),
  olderVersion(budgets, 'policy/v1beta1'),
  // `kubectl apply --prune` of 1.20 lists and deletes these. Writes are refused, since their types are not known.
  { ...olderVersion(ingresses, 'extensions/v1beta1', toFirstIngress), isOutdated: true },
]

type Convert = (object: KubeObject, live?: KubeObject) => KubeObject
type Converted = Held & { readonly current: Held }

function same(object: KubeObject): KubeObject {
  return object
}

/** The same objects under another version. */
function olderVersion(
  of: Resource,
  apiVersion: string,
  to: Convert = same,
  from: Convert = same,
): Resource {
  return {
    ...{ ...of, apiVersion },
    objectsAt: (state, stem) =>
      of.objectsAt(state, stem).map(
        (current): Converted => ({
          ...current,
          current,
          object: { ...to(current.object), apiVersion },
        }),
      ),
    write(state, object, held) {
      const current = (held as Converted | undefined)?.current
      return of.write!(
        state,
        { ...from(object, current?.object), apiVersion: of.apiVersion },
        current,
      )
    },
    remove: (state, held, how) => of.remove!(state, (held as Converted).current, how),
  }
}
