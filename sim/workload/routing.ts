/**
 * Draws the documents by which the core routes (protocol/records/service-documents.ts), as the Kubernetes API writes
 * them for Services and for the labels of pods. Some name an instance of another folder, which must get no traffic.
 */
import type { Random } from '../../protocol/base/random.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { AllocationView, ClusterView } from '../../protocol/contract/view.ts'
import { folderOf } from '../../protocol/records/job/job-id.ts'
import { serviceIn } from '../../protocol/records/job/service.ts'
import {
  type InstanceDocument,
  instancePrefix,
  type PortMapping,
  type ServiceDocument,
  servicePrefix,
} from '../../protocol/records/service-documents.ts'

/** Jobs may offer the first service themselves. Only documents define the second. */
export const routedNames: readonly [string, string] = ['routed', 'written']
const listen = 80

export function writingService(view: ClusterView, random: Random): Command | undefined {
  const instances = instancesIn(view)
  const near = random.pick(instances)
  if (near === undefined) return undefined
  const name = servicePrefix + serviceIn(near.body.job, random.pick(routedNames)!)
  if (random.chance(1, 6)) return writing(name, null)
  const listed = random.sample(instances, random.below(3)).map((each) => ({
    job: each.body.job,
    allocation: each.body.id,
    isReady: random.chance(3, 4),
    ports: portsOf(each),
  }))
  const outside = { host: '192.0.2.1', isReady: true, ports: [{ listen, port: listen }] }
  const targets = random.chance(1, 4) ? [...listed, outside] : listed
  return writing(name, { born: 0, ports: [{ listen }], targets })
}

/** The instance may be on a node that is down. */
export function relabelling(view: ClusterView, random: Random): Command | undefined {
  const instances = instancesIn(view)
  const instance = random.pick(instances)
  if (instance === undefined) return undefined
  const { id, job } = instance.body
  if (random.chance(1, 6)) return writing(instancePrefix + id, null)
  const ofService = random.chance(1, 5) ? random.pick(instances)!.body.job : job
  const joins = random
    .sample([...routedNames], random.below(3))
    .map((name) => ({ service: serviceIn(ofService, name), ports: portsOf(instance) }))
  const leaves = random.chance(1, 2) ? [serviceIn(job, routedNames[0])] : []
  const isDeleted = leaves.length + joins.length === 0
  return writing(instancePrefix + id, { job, joins, leaves, isDeleted })
}

function instancesIn(view: ClusterView): AllocationView[] {
  return view
    .allocations()
    .filter(({ body }) => body.state === 'running' && body.ports.http !== undefined)
    .filter(({ body }) => folderOf(body.job) !== '')
}

function portsOf({ body }: AllocationView): PortMapping[] {
  return [{ listen, port: body.ports.http! }]
}

function writing(name: string, content: ServiceDocument | InstanceDocument | null): Command {
  const body = content && { text: JSON.stringify(content) }
  return { type: 'write-together', documents: [{ name, body }], steps: [], copies: null }
}
